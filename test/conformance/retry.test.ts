import test, { type ExecutionContext } from 'ava';
import type { Message__Output } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { receiveOf, type RawClient } from '../support/raw/client.ts';
import { sharedCluster, type EntryPoint } from '../support/raw/cluster.ts';
import { within } from '../support/wait.ts';
import { sharedOfficial } from '../support/official/client.ts';
import { message, onlyMessage } from '../support/messages.ts';
import { defaultGroupSettings, type GroupSettings } from '../../src/model/groups.ts';

/** The "abnormal/retry" cases of rocketmq-e2e, extended to cover a failover. */

const raw = sharedCluster();
const official = sharedOfficial();

/** The receive parameters of a push consumer. */
const push = { autoRenew: true, invisibleDuration: null, longPollingTimeout: { seconds: 10 } };
const short = { ...push, longPollingTimeout: { seconds: 1 } };

/** One consumer of a group on a topic, at an address that outlives the leader. */
class Consumer {
  readonly group: string;
  readonly topic: string;
  readonly #client: RawClient;

  constructor(client: RawClient, topic: string, group: string) {
    this.#client = client;
    this.topic = topic;
    this.group = group;
  }

  static async at(t: ExecutionContext, place: EntryPoint, topic: string, group: string): Promise<Consumer> {
    return new Consumer(await raw().client(t, place), topic, group);
  }

  async receive(change: object = {}): Promise<readonly Message__Output[]> {
    return (await this.#client.receive(receiveOf(this.topic, this.group, { ...push, ...change })).done())
      .messages;
  }

  async one(change: object = {}): Promise<ReturnType<typeof onlyMessage>> {
    return onlyMessage({ messages: await this.receive({ batchSize: 1, ...change }) });
  }

  #about({ systemProperties }: Message__Output): {
    group: object;
    topic: object;
    messageId: string;
    receiptHandle: string;
  } {
    const { messageId = '', receiptHandle = '' } = systemProperties ?? {};
    return { group: { name: this.group }, topic: { name: this.topic }, messageId, receiptHandle };
  }

  async ack(received: Message__Output): Promise<string | undefined> {
    const { group, topic, ...entry } = this.#about(received);
    const response = await this.#client.call('AckMessage', { group, topic, entries: [entry] });
    return response.status?.code;
  }

  /** Returns the code and the new handle. */
  async nack(received: Message__Output, ms: number): Promise<{ code: string | undefined; handle: string }> {
    const invisibleDuration = { seconds: Math.floor(ms / 1000), nanos: (ms % 1000) * 1_000_000 };
    const response = await this.#client.call('ChangeInvisibleDuration', {
      ...this.#about(received),
      invisibleDuration,
    });
    return { code: response.status?.code, handle: response.receiptHandle };
  }

  async settings(): Promise<{ maxAttempts: number; delaysS: number[] }> {
    const stream = this.#client.telemetry();
    stream.send({
      settings: {
        clientType: 'PUSH_CONSUMER',
        subscription: {
          group: { name: this.group },
          subscriptions: [{ topic: { name: this.topic }, expression: { type: 'TAG', expression: '*' } }],
        },
      },
    });
    const policy = (await stream.next()).settings?.backoffPolicy;
    stream.end();
    const delays = policy?.customizedBackoff?.next ?? [];
    return {
      maxAttempts: policy?.maxAttempts ?? 0,
      delaysS: delays.map(({ seconds, nanos }) => seconds + nanos / 1e9),
    };
  }
}

async function send(
  t: ExecutionContext,
  topic: string,
  bodies: readonly string[],
  fifo = false,
): Promise<void> {
  const client = await raw().client(t, 'follower');
  for (const body of bodies) {
    const systemProperties = fifo ? { messageType: 'FIFO', messageGroup: body.slice(0, 1) } : {};
    const sent = message(topic, { body: Buffer.from(body), systemProperties });
    t.is((await client.call('SendMessage', { messages: [sent] })).status?.code, 'OK');
  }
}

const bodyOf = ({ body }: Message__Output): string => body.toString();

async function configure(group: string, settings: Partial<GroupSettings>): Promise<void> {
  await raw().admin.setGroup(group, { ...defaultGroupSettings, ...settings });
}

async function metricsInclude(line: string): Promise<boolean> {
  const [broker] = raw().cluster.brokers;
  const text = await (await fetch(`http://${broker?.adminAddress ?? ''}/metrics`)).text();
  return text.includes(`\nflotilla_${line}\n`);
}

async function killLeader(): Promise<string> {
  const { cluster } = raw();
  const leader = await cluster.leader();
  await cluster.kill(leader);
  return leader;
}

async function restartBroker(broker: string): Promise<void> {
  raw().cluster.restart(broker);
  await raw().cluster.waitReady();
}

test.serial('a failed message is redelivered as attempt 2', async (t) => {
  const topic = await raw().topic('retry-normal');
  const consumer = await Consumer.at(t, 'follower', topic, 'retry-normal');
  const { maxAttempts, delaysS } = await consumer.settings();
  t.is(maxAttempts, 17);
  t.is(delaysS[0], 1);
  await send(t, topic, ['a']);
  const first = await consumer.one();
  t.is(first.system.deliveryAttempt, 1);
  const startMs = performance.now();
  const { code, handle } = await consumer.nack(first.message, (delaysS[0] ?? 0) * 1000);
  t.is(code, 'OK');
  t.not(handle, first.system.receiptHandle);
  t.is(await consumer.ack(first.message), 'INVALID_RECEIPT_HANDLE');
  const second = await consumer.one();
  t.true(performance.now() - startMs >= 990, 'hidden for as long as the nack says');
  t.is(second.system.deliveryAttempt, 2);
  t.is(second.system.messageId, first.system.messageId);
  t.is(second.message.topic?.name, topic);
  t.is(await consumer.ack(second.message), 'OK');
  t.deepEqual(await consumer.receive(short), []);
});

for (const groups of ['a', 'abc'])
  test.serial(`FIFO: ${groups.length} message groups keep their order over retries`, async (t) => {
    const topic = await raw().topic(`retry-fifo-${groups.length}`, { type: 'FIFO', queues: 2 });
    const bodies = [0, 1, 2, 3].flatMap((number) => groups.split('').map((group) => `${group}${number}`));
    await send(t, topic, bodies, true);
    const consumer = await Consumer.at(t, 'follower', topic, topic);
    const seen = new Map<string, string[]>();
    const failed = new Set<string>();
    for (let left = bodies.length; left > 0;) {
      for (const received of await consumer.receive({ batchSize: 8 })) {
        const body = bodyOf(received);
        const list = seen.get(body.slice(0, 1)) ?? [];
        seen.set(body.slice(0, 1), list);
        // Every first delivery fails, along with the later messages of its message group in that receive.
        const isFirst = !failed.has(body);
        failed.add(body);
        if (isFirst) t.is((await consumer.nack(received, 0)).code, 'OK');
        else if (list.length === Number(body.slice(1)) && (await consumer.ack(received)) === 'OK') {
          list.push(body);
          left -= 1;
        }
      }
    }
    for (const [group, list] of seen)
      t.deepEqual(
        list,
        [0, 1, 2, 3].map((number) => `${group}${number}`),
      );
    t.is(seen.size, groups.length);
  });

test.serial(
  'a message is a dead letter after its last attempt, can be read, and is redriven on request',
  async (t) => {
    const topic = await raw().topic('retry-limit', { queues: 1 });
    await configure('limited', { maxAttempts: 2, retry: { kind: 'list', delaysMs: [1000] } });
    const consumer = await Consumer.at(t, 'follower', topic, 'limited');
    t.deepEqual(await consumer.settings(), { maxAttempts: 2, delaysS: [1] });
    await send(t, topic, ['a', 'b']);
    for (const attempt of [1, 2]) {
      const received = await consumer.one();
      t.like(received.system, { deliveryAttempt: attempt });
      t.is(bodyOf(received.message), 'a');
      await consumer.nack(received.message, 0);
    }
    const b = await consumer.one();
    t.is(bodyOf(b.message), 'b', 'later messages are not blocked');
    t.is(await consumer.ack(b.message), 'OK');
    t.deepEqual(await consumer.receive(short), []);
    const letters = '%DLQ%limited';
    const repairs = await Consumer.at(t, 'namesrv', letters, 'repairs');
    const letter = await repairs.one();
    t.is(bodyOf(letter.message), 'a');
    t.like(letter.system.deadLetterQueue, { topic, messageId: letter.system.messageId });
    t.deepEqual(letter.message.userProperties, {
      DLQ_GROUP: 'limited',
      DLQ_ATTEMPTS: '2',
      DLQ_REASON: 'attempts exhausted',
    });
    await within(60_000, () => metricsInclude('dead_letters 1'), 'the dead letter in the metrics');
    const [queue] = await raw().admin.listDeadLetters();
    t.like(queue, { group: 'limited', topic: letters, left: 1, end: 1 });
    if (queue === undefined) return t.fail('no dead letters');
    const { brokerGroup } = queue;
    const step = {
      topic: letters,
      brokerGroup,
      queueId: 0,
      from: 0,
      until: 1,
      max: 9,
      to: '',
      dryRun: false,
    };
    t.like(await raw().admin.redrive(step), { moved: 1, skipped: 0, next: 1 });
    const back = await consumer.one();
    t.like(back.system, { deliveryAttempt: 1, messageId: letter.system.messageId });
    t.is(back.system.deadLetterQueue, undefined);
    t.deepEqual(back.message.userProperties, {});
    t.is(await consumer.ack(back.message), 'OK');
    return t.is((await raw().admin.listDeadLetters())[0]?.left, 0);
  },
);

test.serial(
  'the official push consumer retries after the delays of its group, up to its last attempt',
  async (t) => {
    const topic = await raw().topic('retry-official', { queues: 1 });
    const retry = { kind: 'exponential', initialMs: 1000, maxMs: 2000, multiplier: 2 } as const;
    await configure('official', { maxAttempts: 3, retry });
    await send(t, topic, ['a']);
    const client = await official().call('push', {
      endpoints: await raw().address('follower'),
      group: 'official',
      subscriptions: [{ topic }],
      fails: true,
    });
    const letters = async (): Promise<number> => {
      const queues = await raw().admin.listDeadLetters();
      return queues.find(({ group }) => group === 'official')?.left ?? 0;
    };
    await within(60_000, async () => (await letters()) === 1, 'the dead letter');
    const attempts = official().consumed(client);
    t.deepEqual(
      attempts.map(({ attempt }) => attempt),
      [1, 2, 3],
    );
    const [first, second, third] = attempts.map(({ atMs }) => atMs);
    const gaps = [(second ?? 0) - (first ?? 0), (third ?? 0) - (second ?? 0)];
    t.true((gaps[0] ?? 0) > 900, `first retry after ${gaps[0]} ms`);
    t.true((gaps[1] ?? 0) > 1900, `second retry after ${gaps[1]} ms`);
  },
);

test.serial('attempt counts and leases survive when the leader is killed between attempts', async (t) => {
  t.timeout(300_000);
  const topic = await raw().topic('retry-failover', { queues: 1 });
  await configure('survivors', { maxAttempts: 3 });
  const consumer = await Consumer.at(t, 'namesrv', topic, 'survivors');
  await send(t, topic, ['held', 'a']);
  const held = await consumer.one();
  const first = await consumer.one();
  await consumer.nack(first.message, 0);
  const killed = await killLeader();
  const second = await consumer.one();
  t.like(second.system, { deliveryAttempt: 2, messageId: first.system.messageId });
  await restartBroker(killed);
  await consumer.nack(second.message, 0);
  const third = await consumer.one();
  t.is(third.system.deliveryAttempt, 3);
  await consumer.nack(third.message, 0);
  const again = await killLeader();
  t.deepEqual(await consumer.receive(short), []);
  const repairs = await Consumer.at(t, 'namesrv', '%DLQ%survivors', 'repairs');
  const letter = await repairs.one();
  t.is(letter.message.userProperties['DLQ_ATTEMPTS'], '3');
  t.is(letter.system.messageId, first.system.messageId);
  t.is(await consumer.ack(held.message), 'OK', 'the first handle is valid at the third leader');
  await restartBroker(again);
  t.like(await raw().admin.describeGroup('survivors'), { settings: { maxAttempts: 3 } });
});
