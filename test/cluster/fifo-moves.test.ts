import test from 'ava';
import type { Admin } from '../../src/client/admin/admin.ts';
import { partOfQueue } from '../../src/model/placement.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

const messageGroups = Array.from({ length: 10 }, (_, at) => `account ${at}`);
const each = 60;
const timeoutMs = 60_000;

/** What happens to the topic under load. */
const changes = [
  {
    title: 'gets a second broker group',
    brokerGroups: 1,
    change: (admin: Admin) => admin.spreadTopic({ name: 'accounts', brokerGroups: 'all' }),
    queues: 4,
  },
  {
    title: 'of two broker groups gets more queues',
    brokerGroups: 2,
    change: (admin: Admin) => admin.updateTopic({ name: 'accounts', queues: 12 }),
    queues: 12,
  },
] as const;

for (const { title, brokerGroups, change, queues } of changes)
  test.serial(
    `a FIFO topic ${title} under load, and a leader is killed: all message groups keep their order`,
    async (t) => {
      t.timeout(300_000);
      const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes: ['broker-1'] });
      const { admin } = flotilla;
      await admin.createTopic({ name: 'accounts', type: 'FIFO', queues: 4, brokerGroups });
      const received = new Map<string, number[]>(messageGroups.map((messageGroup) => [messageGroup, []]));
      // Counting deliveries is not enough, because a message may be redelivered.
      const isComplete = (): boolean => [...received.values()].every((numbers) => numbers.includes(each - 1));
      const all = new AbortController();
      await using consumer = flotilla.consumer('accounts', { group: 'booking', signal: all.signal });
      const consuming = consumer.run(({ value, messageGroup = '' }) => {
        received.get(messageGroup)?.push(Number(value.toString()));
        if (isComplete()) all.abort();
      });
      const parts = new Set<number | undefined>();
      for (let number = 0; number < each; number++) {
        const sending = messageGroups.map((messageGroup) =>
          flotilla.send('accounts', String(number), { messageGroup, timeoutMs }),
        );
        if (number === 20) {
          const topic = await change(admin);
          t.is(topic.placement?.groups.length, 2);
          t.is(topic.queues, queues);
        }
        if (number === 40) {
          const { name = '' } = cluster.brokers[1] ?? {};
          await cluster.kill(name);
          cluster.restart(name);
        }
        for (const { place } of await Promise.all(sending)) parts.add(place && partOfQueue(place.queueId));
      }
      await consuming;
      t.deepEqual([parts.size, parts.has(0), parts.has(1)], [2, true, true]);
      const inOrder = Array.from({ length: each }, (_, number) => number);
      // A message may be redelivered, but only before the next one is handled.
      for (const [messageGroup, numbers] of received)
        t.deepEqual(
          numbers.filter((number, at) => number !== numbers[at - 1]),
          inOrder,
          messageGroup,
        );
    },
  );
