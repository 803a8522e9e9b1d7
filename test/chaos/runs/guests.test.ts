import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { explainedRedeliveries } from '../../../chaos/checks/c21-explained-redeliveries.ts';
import { tailReachable } from '../../../chaos/checks/c14-tail-reachable.ts';
import { Facts } from '../../../chaos/checks/facts.ts';
import { MessagingClient } from '../../../chaos/client/messaging-client.ts';
import { MessageStamp, messageIdOf } from '../../../chaos/client/messages.ts';
import { UnaryPath } from '../../../chaos/client/unary-path.ts';
import { RunRandom } from '../../../chaos/history/random.ts';
import { readHistory } from '../../../chaos/history/reader.ts';
import { HistoryRecorder } from '../../../chaos/history/recorder.ts';
import { consume } from '../../../chaos/live/workloads/common/consumer.ts';
import { RunLedger } from '../../../chaos/live/watch/ledger.ts';
import { OpenLoop } from '../../../chaos/live/workloads/common/open-loop.ts';
import { Operations } from '../../../chaos/live/workloads/common/operations.ts';
import { sendOnce } from '../../../chaos/live/workloads/common/send-once.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { guests } from '../../../chaos/live/workloads/mixed/guests.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { tempDir } from '../../support/temp-dir.ts';

const limits = { maxUnavailableMs: Infinity };
const topic = { name: 'orders', type: 'NORMAL', queues: 2, firstQueue: 0 } as const;
/** With this seed the first consumer that joins breaks its connection. */
const seed = 3;

test('messages of a disconnected consumer are redelivered after their lease, and none is skipped', async (t) => {
  t.timeout(120_000);
  await using cluster = await LocalCluster.start({ brokers: 1 });
  await cluster.createTopic(topic);
  const [broker] = cluster.brokers;
  if (broker === undefined) throw new Error('no broker');
  const folder = tempDir(t);
  const file = join(folder, 'history.ndjson');
  const ledger = new RunLedger();
  ledger.addGroup('billing');
  {
    await using recorder = await HistoryRecorder.create(file);
    const stamp = new MessageStamp(topic.name, 100);
    await using path = new UnaryPath({ name: broker.name, address: broker.clientAddress }, 'sender', stamp);
    const operations = new Operations(recorder, ledger);
    let sent = 0;
    const loop = new OpenLoop(100, () =>
      operations.begin(async (process) => {
        await sendOnce(ledger, process, { values: [messageIdOf(process.id, sent++)], routes: [path] });
      }),
    );
    const leave = new AbortController();
    const group = { name: 'billing', kinds: [] };
    const guestsDone = guests(
      { run: '', recorder, ledger, brokers: cluster.brokers },
      { topic, group, random: new RunRandom(seed), signal: leave.signal },
    );
    await sleep(9_000);
    loop[Symbol.dispose]();
    leave.abort();
    await Promise.all([guestsDone, operations.ended()]);

    using client = new MessagingClient(broker.clientAddress, 'resident');
    const end = new AbortController();
    const clients = [{ broker: broker.name, client }];
    const rest = consume(recorder, ledger, { group: group.name, topic, clients, signal: end.signal });
    await waitFor('the rest', async () => ledger.missing() === 0, { timeoutMs: 30_000 });
    // This includes the messages that were leased.
    await sleep(11_000);
    end.abort();
    await rest;
  }
  const facts = new Facts(await readHistory(file));
  t.is(tailReachable.run(facts, limits).found, 0);
  const redeliveries = explainedRedeliveries.run(facts, limits);
  t.is(redeliveries.found, 0, JSON.stringify(redeliveries.violations));
  t.true((redeliveries.counts['unanswered'] ?? 0) > 0, JSON.stringify(redeliveries.counts));
});
