import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { startTwoBrokerGroups } from '../../cluster/two-broker-groups.ts';
import { within } from '../../support/wait.ts';

test('on two broker groups, handlers get each selected queue and each message group in order', async (t) => {
  t.timeout(120_000);
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  using client = new ClassicClient({ timeoutMs: 30_000 });
  for (const type of ['FIFO', 'MIXED_FIFO'] as const) {
    const { name: topic } = await flotilla.admin.createTopic({ name: type, type, queues: 2 });
    const sent: string[] = [];
    const record = (key: string, step: number): Buffer => {
      sent.push(`${key}:${step}`);
      return Buffer.from(`${key}:${step}`);
    };
    for (const step of [0, 1, 2]) {
      for (const { group, clientAddress } of cluster.brokers)
        for (const queueId of [0, 1]) {
          const body = record(`${group}/${queueId}`, step);
          await client.call(clientAddress, sendMessage({ topic, queueId, producerGroup: 'p' }, { body }));
        }
      for (const messageGroup of ['a', 'b'])
        await flotilla.send(topic, record(messageGroup, step), { messageGroup });
      if (type === 'FIFO') continue;
      await flotilla.send(topic, record(`normal ${step}`, 0));
      await flotilla.send(topic, record(`delayed ${step}`, 0), { delayMs: 1 });
    }

    const handled: string[] = [];
    await using consumer = flotilla.consumer(topic, { group: 'g', concurrency: 8 });
    void consumer.run(async (message) => {
      const text = message.value.toString();
      await setImmediate();
      if (text.endsWith(':1') && message.attempt === 1) await message.nack({ delayMs: 10 });
      else handled.push(text);
    });
    await within(30_000, () => handled.length >= sent.length, `all messages of ${topic}`);
    t.deepEqual(byKey(handled), byKey(sent));
  }
});

/** Sorts by the text before the step. The sort is stable, so the steps of each key keep their order. */
function byKey(texts: readonly string[]): readonly string[] {
  return texts.toSorted((a, b) => a.slice(0, -2).localeCompare(b.slice(0, -2)));
}
