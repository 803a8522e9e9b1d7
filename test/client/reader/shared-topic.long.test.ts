import test from 'ava';
import type { Reader } from '../../../src/client/index.ts';
import { startTwoBrokerGroups } from '../../cluster/two-broker-groups.ts';
import { soon } from '../../support/wait.ts';

const timeoutMs = 60_000;

/** Reads until the given number of queues have delivered a message. */
async function readQueues(reader: Reader, queues: number): Promise<void> {
  const seen = new Set<number>();
  for await (const { queueId } of reader) if (seen.add(queueId).size === queues) return;
  throw new Error(`the reader ended after ${seen.size} queues`);
}

test.serial('a reader reads more queues than one broker group may have', async (t) => {
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  await cluster.createTopic({ name: 'wide', queues: 520 }, ['all']);
  const filled = new Set<number | undefined>();
  while (filled.size < 1040) filled.add((await flotilla.send('wide', 'a', { timeoutMs })).place?.queueId);
  for (const follow of [false, true])
    await t.notThrowsAsync(
      soon(readQueues(flotilla.reader('wide', { follow }), 1040), timeoutMs, 'all is read'),
    );
});

test.serial('a reader follows a topic that gets more queues while messages come', async (t) => {
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  await cluster.createTopic({ name: 'growing', queues: 1 }, ['all']);
  const over = new AbortController();
  const read = readQueues(flotilla.reader('growing', { follow: true }), 80).finally(() => over.abort());
  const send = async (): Promise<void> => {
    while (!over.signal.aborted) await flotilla.send('growing', 'a', { timeoutMs });
  };
  const grow = async (): Promise<void> => {
    for (let queues = 2; queues <= 40; queues += 1)
      await flotilla.admin.updateTopic({ name: 'growing', queues }, { timeoutMs });
  };
  await t.notThrowsAsync(soon(Promise.all([read, send(), grow()]), timeoutMs, 'all queues are read'));
});

test.serial('a reader follows a topic to a new broker group, and continues while one is down', async (t) => {
  const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes: ['broker-0', 'broker-1'] });
  await cluster.createTopic({ name: 'clicks', queues: 1 }, ['g0']);
  const loop = flotilla.reader('clicks', { follow: true })[Symbol.asyncIterator]();
  /** Sends until the queue gets a message; each one is read once. */
  const passThrough = async (queueId: number): Promise<void> => {
    for (;;) {
      const { messageId, place } = await flotilla.send('clicks', 'a', { timeoutMs });
      t.like(await soon(loop.next(), timeoutMs, 'the message is read'), { value: { id: messageId } });
      if (place?.queueId === queueId) return;
    }
  };
  await passThrough(0);
  await flotilla.admin.spreadTopic({ name: 'clicks', brokerGroups: 'all' });
  await passThrough(1024);
  const leader = await cluster.leader({ group: 'g1' });
  await cluster.kill(leader);
  await passThrough(0);
  cluster.restart(leader);
  await passThrough(1024);
});
