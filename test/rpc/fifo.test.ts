import test, { type ExecutionContext } from 'ava';
import type { Status__Output } from '../../src/proto/gen/apache/rocketmq/v2/Status.ts';
import { message, onlyMessage } from '../support/messages.ts';
import { receiveOf, type RawClient, type Receive } from '../support/raw/client.ts';
import { places, sharedCluster, type EntryPoint } from '../support/raw/cluster.ts';
import { within } from '../support/wait.ts';

const raw = sharedCluster({ inProcess: true });

async function send(t: ExecutionContext, topic: string, ...bodies: string[]): Promise<void> {
  const client = await raw().client(t, 'follower');
  for (const body of bodies) {
    const systemProperties = { messageType: 'FIFO', messageGroup: body.slice(0, 1) };
    const sent = message(topic, { body: Buffer.from(body), systemProperties });
    t.is((await client.call('SendMessage', { messages: [sent] })).status?.code, 'OK');
  }
}

const atOnce = { longPollingTimeout: { seconds: 1 } };

for (const place of places)
  test.serial(`a message group waits for its first message at the ${place}`, async (t) => {
    const topic = await raw().topic(`ordered-${place}`, { type: 'FIFO', queues: 1 });
    await send(t, topic, 'a0', 'a1', 'b0');
    const client = await raw().client(t, place);
    const receive = async (change: object = {}): Promise<readonly string[]> =>
      (await client.receive(receiveOf(topic, 'billing', { ...atOnce, ...change })).done()).bodies;
    const poll = receiveOf(topic, 'billing', { ...atOnce, batchSize: 1, attemptId: 'x' });
    const first = await client.receive(poll).done();
    t.deepEqual(first.bodies, ['a0']);
    t.deepEqual((await client.receive(poll).done()).bodies, ['a0'], 'the same attempt');
    const again = onlyMessage(await client.receive(poll).done());
    t.is(again.system.deliveryAttempt, 1);
    t.is(again.system.messageGroup, 'a');
    t.is(again.system.messageType, 'FIFO');
    t.deepEqual(await receive(), ['b0']);
    t.deepEqual(await receive(), []);
    const { receiptHandle = '' } = again.system;
    const entries = [{ messageId: again.system.messageId, receiptHandle }];
    const acked = await client.call('AckMessage', {
      group: { name: 'billing' },
      topic: { name: topic },
      entries,
    });
    t.is(acked.status?.code, 'OK');
    t.deepEqual(await receive(), ['a1']);
  });

async function giveUp(t: ExecutionContext, place: EntryPoint, topic: string): Promise<void> {
  const client = await raw().client(t, place);
  const group = { name: `cleaners-${place}` };
  const taken = onlyMessage(
    await client.receive(receiveOf(topic, group.name, { ...atOnce, batchSize: 1 })).done(),
  );
  const request = { group, topic: { name: topic }, receiptHandle: taken.system.receiptHandle ?? '' };
  for (let i = 0; i < 2; i += 1)
    t.is((await client.call('ForwardMessageToDeadLetterQueue', request)).status?.code, 'OK');
  const next = await client.receive(receiveOf(topic, group.name, atOnce)).done();
  t.deepEqual(next.bodies, ['a1']);
  const letters = `%DLQ%${group.name}`;
  const route = await client.call('QueryRoute', { topic: { name: letters } });
  t.is(route.status?.code, 'OK');
  t.deepEqual(route.messageQueues[0]?.acceptMessageTypes, ['NORMAL']);
  const found = onlyMessage(await client.receive(receiveOf(letters, 'repairs', atOnce)).done());
  t.is(found.message.body.toString(), 'a0');
  t.is(found.message.topic?.name, letters);
  t.is(found.system.messageId, taken.system.messageId);
  t.deepEqual(found.system.deadLetterQueue, { topic, messageId: taken.system.messageId });
}

for (const place of places)
  test.serial(`a message that is rejected at the ${place} is in the dead-letter topic once`, async (t) => {
    const topic = await raw().topic(`given-up-${place}`, { type: 'FIFO', queues: 1 });
    await send(t, topic, 'a0', 'a1');
    await giveUp(t, place, topic);
  });

for (const place of places)
  test.serial(
    `new queues show in the routes of the ${place}, and hold back only the message groups with an earlier unfinished message`,
    async (t) => {
      const topic = await raw().topic(`grown-${place}`, { type: 'FIFO', queues: 1 });
      await send(t, topic, 'a0');
      t.is((await raw().admin.updateTopic({ name: topic, queues: 16 })).queues, 16);
      const client = await raw().client(t, place);
      await within(
        60_000,
        async () => {
          const { messageQueues } = await client.call('QueryRoute', { topic: { name: topic } });
          return messageQueues.length === 3 * 16 && messageQueues.some(({ id }) => id === 15);
        },
        'the route has 16 queues of each broker',
      );
      await send(t, topic, 'a1', 'b0', 'c0');
      const receive = (): Promise<Receive> => client.receive(receiveOf(topic, 'billing', atOnce)).done();
      const first = await receive();
      t.deepEqual(first.bodies, ['a0']);
      const others: string[] = [];
      for (let { bodies } = await receive(); bodies.length > 0; { bodies } = await receive())
        others.push(...bodies);
      t.deepEqual(others.toSorted(), ['b0', 'c0']);
      const { receiptHandle = '', messageId } = onlyMessage(first).system;
      const entries = [{ messageId, receiptHandle }];
      await client.call('AckMessage', { group: { name: 'billing' }, topic: { name: topic }, entries });
      t.deepEqual((await receive()).bodies, ['a1']);
    },
  );

test.serial('a quota holds at every broker and does not affect other topics', async (t) => {
  const maxSendRate = 1;
  const limited = await raw().topic('limited', { maxSendRate });
  const free = await raw().topic('free');
  const clients = await Promise.all(places.map((place) => raw().client(t, place)));
  const statusOf = async (client: RawClient, topic: string): Promise<Status__Output> => {
    const { status } = await client.call('SendMessage', { messages: [message(topic)] });
    if (!status) throw new Error('a response without a status');
    return status;
  };
  const refusals: Status__Output[] = [];
  const sent = clients.flatMap((client) => Array.from({ length: 5 }, () => statusOf(client, limited)));
  for (const client of clients) t.is((await statusOf(client, free)).code, 'OK');
  for (const status of await Promise.all(sent)) if (status.code !== 'OK') refusals.push(status);
  t.true(refusals.length > 0);
  for (const refusal of refusals)
    t.deepEqual(refusal, {
      code: 'TOO_MANY_REQUESTS',
      message: 'QUOTA_EXCEEDED: topic limited has a max-send-rate of 1 message per second',
    });
  let counted = 0;
  for (const { adminAddress } of raw().cluster.brokers) {
    const metrics = await (await fetch(`http://${adminAddress}/metrics`)).text();
    counted += Number(/^flotilla_refused_total\{reason="send-rate"\} (\d+)$/m.exec(metrics)?.[1]);
  }
  t.is(counted, refusals.length);
  await raw().admin.updateTopic({ name: limited, maxSendRate: 0 });
  for (const client of clients) t.is((await statusOf(client, limited)).code, 'OK');
});
