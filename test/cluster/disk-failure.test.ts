import { within } from '../support/wait.ts';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { MessageStamp, messageIdOf } from '../../chaos/client/messages.ts';
import { MessagingClient } from '../../chaos/client/messaging-client.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { statusCode } from '../../src/fronts/rocketmq5/status.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';
import { makeLeader } from './leadership.ts';

test('a leader whose fsync fails exits at once, acknowledges nothing more, and recovers fully (S15)', async (t) => {
  t.timeout(300_000);
  const failDir = tempDir(t);
  const preload = new URL('fail-fsync.js', import.meta.url).href;
  const victimName = 'broker-0';
  const cluster = await startInProcess({
    brokers: 3,
    processes: [victimName],
    segmentBytes: 4 << 20,
    env: { NODE_OPTIONS: `--import=${preload}`, FLOTILLA_TEST_FAIL_DIR: failDir },
  });
  t.teardown(async () => cluster.stop());
  await cluster.createTopic({ name: 'orders', queues: 1 });
  await makeLeader(cluster, victimName);
  const broker = (name: string): LocalCluster['brokers'][number] => {
    const found = cluster.brokers.find((each) => each.name === name);
    if (found === undefined) throw new Error(`no broker ${name}`);
    return found;
  };
  const victim = broker(victimName);
  const survivors = cluster.brokers.filter(({ name }) => name !== victimName);
  const clients = survivors.map(({ clientAddress }) => new MessagingClient(clientAddress, 'disk-failure'));
  t.teardown(() => {
    for (const client of clients) client[Symbol.dispose]();
  });
  const stamp = new MessageStamp('orders', 256);
  const acked: string[] = [];
  const load = new AbortController();
  const workers = Array.from({ length: 8 }, async (_, worker) => {
    for (let n = 0; !load.signal.aborted; n++) {
      const id = messageIdOf(`w${worker}`, n);
      const end = await clients[worker % clients.length]?.send(stamp.request([id]), 5000);
      if (end !== undefined && 'response' in end && end.response.status.code === statusCode.OK)
        acked.push(id);
    }
  });
  await within(60_000, () => acked.length > 200, '200 acknowledged');

  writeFileSync(join(failDir, String(victim.pid)), '');
  await within(60_000, () => !broker(victimName).running, 'the leader exits');
  const before = acked.length;
  await within(60_000, () => acked.length > before + 200, '200 more acknowledged without it');
  load.abort();
  await Promise.all(workers);
  t.regex(readFileSync(victim.logFile, 'utf8'), /"level":60.*STORAGE_FAILED/u);

  cluster.restart(victimName);
  await cluster.waitReady({ name: victimName });
  for (const { clientAddress, name } of cluster.brokers) {
    using admin = new AdminClient({ addresses: [clientAddress] });
    const stored = async (): Promise<Set<string>> => {
      const ids = new Set<string>();
      for (let offset = 0; ;) {
        const messages = await admin.readQueue('orders', 0, { offset, maxMessages: 500 });
        for (const message of messages) ids.add(message.messageId);
        if (messages.length === 0) return ids;
        offset += messages.length;
      }
    };
    await within(
      60_000,
      async () => {
        const ids = await stored();
        return acked.every((id) => ids.has(id));
      },
      `all ${acked.length} acknowledged messages at ${name}`,
    );
  }
});
