import test from 'ava';
import { defaultImmediateRedeliveries, redeliveryDelayMs } from '../../../src/model/jms.ts';
import { startFront, startGroups } from './cluster.ts';
import { named, valueOf, type Connection, type Receiver } from './support.ts';

const consumers = {
  'a queue': ['/queue/jobs', {}],
  'a topic subscriber': ['/topic/jobs', {}],
  'a durable subscription': ['/topic/jobs', named('workers', 'durable')],
  'a shared subscription': ['/topic/jobs', named('workers', 'shared')],
  'a temporary queue': [undefined, {}],
} as const;

/** Each function fails the older of the two newest deliveries, and releases the other as an unused prefetched message. */
const failures: Record<string, (app: Connection, receiver: Receiver) => Promise<unknown>> = {
  failure(_app, receiver) {
    receiver.settle(1, 'released');
    receiver.settle(2, 'failed');
    return receiver.consumer.flush();
  },
  rollback({ client }, receiver) {
    const transaction = valueOf(client.begin());
    receiver.settle(1, 'released');
    receiver.settle(2, 'accepted', transaction);
    return transaction.rollBack();
  },
};

const member = (text: string) => ({ body: Buffer.from(text), messageGroup: text.charAt(0) });

for (const [kind, [permanent, options]] of Object.entries(consumers))
  for (const [failure, fail] of Object.entries(failures))
    test(`on ${kind}, the fourth ${failure} delays only the message and its message group`, async (t) => {
      const app = await startFront(t, await startGroups(t, 'g0')).front.connect();
      const address = permanent ?? valueOf(await app.client.createTemporary('queue')).name;
      const receiver = await app.open(address, options);
      await app.send(address, member('a1'), member('b1'), member('a2'));
      let failedMs = 0;
      for (const expected of ['a1', 'a1#2', 'a1#3', 'a1#4']) {
        t.deepEqual(await receiver.drain(2), [expected, 'b1']);
        failedMs = performance.now();
        await fail(app, receiver);
      }
      t.deepEqual(await receiver.take(3), ['b1', 'a1#5', 'a2']);
      t.true(performance.now() - failedMs >= 900);
    });

test('the default delays follow three immediate redeliveries, and last 46 minutes', (t) => {
  const delays = Array.from({ length: 16 }, (_, at) =>
    redeliveryDelayMs(at + 1, defaultImmediateRedeliveries),
  );
  t.deepEqual(delays.slice(0, 6), [0, 0, 0, 1000, 5000, 10_000]);
  t.is(Math.round(delays.reduce((sum, delay) => sum + delay) / 60_000), 46);
});
