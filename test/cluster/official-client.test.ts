import { startInProcess, threeBrokers } from '../support/in-process-cluster.ts';
import { within } from '../support/wait.ts';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { runProgram } from '../support/official/program.ts';
import type { ClientRunReport, ClientRun } from './official-run.ts';
import { RawClient } from '../support/raw/client.ts';

type Sent = Extract<ClientRunReport, { kind: 'sent' }>;
type Received = Extract<ClientRunReport, { kind: 'received' }>;

/** Runs the client to completion. Calls `onProgress` while it sends, and `beforeReceive` before it starts receiving. */
async function runClient(
  t: ExecutionContext,
  run: ClientRun,
  hooks: { onProgress?: (acknowledged: number) => void; beforeReceive?: () => Promise<void> } = {},
): Promise<{ sent: Sent; received: Received }> {
  const program = new URL('official-run.js', import.meta.url);
  let sent: ClientRunReport | undefined;
  const received = await runProgram(t, { program, task: run }, (report: ClientRunReport, child) => {
    if (report.kind === 'progress') hooks.onProgress?.(report.acknowledged);
    if (report.kind === 'sent') {
      sent = report;
      void (hooks.beforeReceive?.() ?? Promise.resolve()).then(() => child.send('receive'));
    }
    return report.kind === 'received';
  });
  if (sent?.kind !== 'sent' || received.kind !== 'received') throw new Error('the client skipped a step');
  return { sent, received };
}

async function start(t: ExecutionContext, processes: readonly string[] = []): Promise<LocalCluster> {
  const cluster = await startInProcess({ brokers: 3, segmentBytes: 16 << 20, processes });
  t.teardown(async () => cluster.stop());
  return cluster;
}

test.serial(
  'the unmodified client sees no error and loses no message when the leader is killed while it sends',
  async (t) => {
    t.timeout(300_000);
    const total = Number(process.env['FLOTILLA_TEST_MESSAGES'] ?? 4000);
    const cluster = await start(t, threeBrokers);
    await cluster.createTopic({ name: 'orders', queues: 8 });
    const leader = await cluster.leader();
    const follower = cluster.brokers.find((broker) => broker.name !== leader);
    let killed: Promise<void> | undefined;
    const { sent, received } = await runClient(
      t,
      {
        topic: 'orders',
        sendTo: follower?.clientAddress ?? '',
        receiveFrom: cluster.namesrvAddresses[0] ?? '',
        consumer: 'simple',
        total,
        filter: { kind: 'tag', expression: '*' },
        wanted: '',
      },
      {
        onProgress: (acknowledged) => {
          if (acknowledged >= total / 2) killed ??= cluster.kill(leader);
        },
        beforeReceive: async () => {
          await killed;
          cluster.restart(leader);
          await cluster.waitReady();
        },
      },
    );
    t.log(
      `acknowledged ${sent.acknowledged}, slowest send ${Math.round(sent.slowestMs)} ms, errors ${sent.errors.length}`,
    );
    t.log(`lost ${received.lost}, duplicates ${received.duplicates}`);
    t.not(killed, undefined, 'the leader was killed');
    t.deepEqual(sent.errors, [], 'the client saw no error: its retries and ours covered the failover');
    t.is(sent.acknowledged, total);
    t.is(received.lost, 0);
  },
);

test.serial('a producer and a push consumer with a tag filter work through the NameServer', async (t) => {
  t.timeout(300_000);
  const cluster = await start(t);
  await cluster.createTopic({ name: 'news', queues: 4 });
  const endpoint = cluster.namesrvAddresses[0] ?? '';
  const { sent, received } = await runClient(t, {
    topic: 'news',
    sendTo: endpoint,
    receiveFrom: endpoint,
    consumer: 'push',
    total: 600,
    filter: { kind: 'tag', expression: 'a || b' },
    wanted: '^[ab] ',
  });
  t.is(sent.acknowledged, 600);
  t.deepEqual(received, { kind: 'received', lost: 0, duplicates: 0, foreign: 0 });
});

test.serial('an SQL filter works through a follower', async (t) => {
  t.timeout(300_000);
  const cluster = await start(t);
  await cluster.createTopic({ name: 'numbers', queues: 4 });
  const leader = await cluster.leader();
  const follower = cluster.brokers.find((broker) => broker.name !== leader)?.clientAddress ?? '';
  const { sent, received } = await runClient(t, {
    topic: 'numbers',
    sendTo: follower,
    receiveFrom: follower,
    consumer: 'simple',
    total: 600,
    filter: { kind: 'sql', expression: "n BETWEEN 100 AND 299 AND TAGS <> 'c'" },
    wanted: '^[ab] [12][0-9][0-9]$',
  });
  t.is(sent.acknowledged, 600);
  t.deepEqual(received, { kind: 'received', lost: 0, duplicates: 0, foreign: 0 });
  const other = new RawClient(follower, 'other-filter');
  t.teardown(() => other[Symbol.dispose]());
  await other
    .receive({
      group: { name: 'simple-readers' },
      messageQueue: { topic: { name: 'numbers' } },
      filterExpression: { type: 'TAG', expression: 'c' },
      batchSize: 1,
      invisibleDuration: { seconds: 10 },
      longPollingTimeout: { seconds: 0 },
    })
    .done();
  const { adminAddress = '', logFile = '' } = cluster.brokers.find((broker) => broker.name === leader) ?? {};
  const metrics = await (await fetch(`http://${adminAddress}/metrics`)).text();
  t.regex(metrics, /^flotilla_subscription_conflicts 1$/m);
  const warned = (): boolean => {
    const line = readFileSync(logFile, 'utf8')
      .split('\n')
      .find((each) => each.includes('different filters'));
    return (
      line?.includes('sql n BETWEEN') === true && line.includes('tag c') && line.includes('simple-readers')
    );
  };
  await within(60_000, warned, 'the leader warns of both filters');
});
