/** Migrates one of two clusters of a real RocketMQ, following docs/migrating-from-rocketmq.md. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { z } from 'zod';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { createGroup, createTopic, getTopicConfig } from '../../../src/classic-client/requests/admin.ts';
import {
  getMaxOffset,
  queryOffset,
  sendBack,
  updateOffset,
} from '../../../src/classic-client/requests/consume.ts';
import { heartbeat, unregisterClient } from '../../../src/classic-client/requests/membership.ts';
import { endTransaction, sendHalfMessage } from '../../../src/classic-client/requests/produce.ts';
import { getClusterInfo } from '../../../src/classic-client/requests/routes.ts';
import { connect, type Flotilla } from '../../../src/client/index.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { smallSegmentBytes } from '../../../src/local-cluster/options.ts';
import { flotilla as run, startFlotilla, type Run } from '../../cli/flotilla.ts';
import { within } from '../../support/wait.ts';
import { print } from '../classic/program.ts';
import { startRocketMq } from './rocketmq.ts';
import { essence, queueIds, Traffic } from './traffic.ts';

const waitMs = 120_000;
const topic = 'ORDER_REPLY_TOPIC';
const [billing, audit, retired] = ['billing', 'audit', 'retired'];
const offsets = new Map([
  [billing, 1500],
  [audit, 100],
]);

interface Stage {
  readonly old: Traffic;
  /** The cluster that stays in RocketMQ. */
  readonly other: Traffic;
  readonly here: Traffic;
  readonly sdk: Flotilla;
  readonly argsOf: (...words: string[]) => string[];
}

export async function migrationTour(): Promise<void> {
  print('migrate: flotilla migrate from RocketMQ');
  await using started = await startRocketMq();
  const from = started.namesrv;
  await using cluster = await LocalCluster.start({ brokers: 1, segmentBytes: smallSegmentBytes });
  const address = cluster.brokers[0]?.clientAddress ?? '';
  using client = new ClassicClient({ nameServers: [from], timeoutMs: waitMs });
  const { brokerAddrTable } = await client.callNameServer(getClusterInfo());
  using old = new Traffic(brokerAddrTable.get('broker-a')?.brokerAddrs.get(0) ?? '', topic);
  using other = new Traffic(brokerAddrTable.get('broker-b')?.brokerAddrs.get(0) ?? '', 'invoices');
  using here = new Traffic(address, topic);
  await using sdk = await connect({ addresses: address, timeoutMs: waitMs });
  const target = ['--namesrv', cluster.namesrvAddresses.join(), '--timeout', '60s'];
  const argsOf = (...words: string[]): string[] => [
    'migrate',
    ...words,
    '--from',
    from,
    '--from-cluster',
    'Shop',
    ...target,
  ];
  assert.match((await expectExit(2, ['migrate', 'plan', '--from', from, ...target])).stderr, /Ledger, Shop/);
  for (const step of [seed, copyWithCrash, switchAndFollow, verify, compare]) {
    await step({ old, other, here, sdk, argsOf });
    print(`  ok ${step.name}`);
  }
}

async function expectExit(code: number, args: string[]): Promise<Run> {
  const result = await run(args);
  process.stderr.write(`$ flotilla ${args.join(' ')}\n${result.stdout}${result.stderr}`);
  assert.equal(result.code, code);
  return result;
}

async function seed({ old, other, argsOf }: Stage): Promise<void> {
  await other.call(createTopic({ topicName: 'invoices', readQueueNums: 1, writeQueueNums: 1 }));
  await other.send('not for Flotilla', { TIMER_DELAY_SEC: '3600' });
  await old.call(createTopic({ topicName: topic, readQueueNums: 4, writeQueueNums: 4 }));
  await old.call(
    heartbeat('old-consumer', {
      consumers: [billing, audit].map((groupName) => ({ groupName, subscriptions: [{ topic }] })),
    }),
  );
  await old.call(unregisterClient('old-consumer', { consumerGroup: audit }));
  for (let round = 0; round < 4; round++) await old.fill(500);
  for (const [group, offset] of offsets)
    for (const queueId of queueIds) await old.call(updateOffset(group, { topic, queueId }, offset + queueId));
  for (const [index, message] of (await old.read(topic, 1)).slice(0, 5).entries())
    await old.call(sendBack(billing, message, { delayLevel: index < 3 ? 1 : -1 }));
  await within(
    waitMs,
    async () => (await old.read(`%RETRY%${billing}`, 0)).length === 3,
    'three retries are due',
  );
  await old.call(updateOffset(billing, { topic: `%RETRY%${billing}`, queueId: 0 }, 1));
  await old.call(createGroup(retired));
  for (const message of await old.read(topic, 3, 2000))
    await old.call(sendBack(retired, message, { delayLevel: -1 }));
  for (const group of [billing, retired])
    await old.call(createTopic({ topicName: `%DLQ%${group}`, readQueueNums: 1, writeQueueNums: 1, perm: 2 }));
  for (const outcome of ['commit', 'rollback'] as const)
    await old.call(
      endTransaction(await old.call(sendHalfMessage(old.target(), { body: Buffer.from(outcome) })), outcome),
    );
  assert.match((await expectExit(0, argsOf('plan'))).stderr, /%DLQ%billing is not readable/);
  await expectExit(4, argsOf('switch', '--yes'));
}

async function copyWithCrash({ old, sdk, argsOf }: Stage): Promise<void> {
  const copied = async (): Promise<number> => {
    const status = await sdk.admin.topic(topic).catch(() => undefined);
    return status?.queues.reduce((sum, { minOffset, maxOffset }) => sum + maxOffset - minOffset, 0) ?? 0;
  };
  const child = startFlotilla(argsOf('copy'));
  child.stderr.pipe(process.stderr, { end: false });
  await within(waitMs, async () => (await copied()) > 0, 'the copy has begun');
  child.kill('SIGKILL');
  await once(child, 'exit');
  print(`  killed the copy after ${await copied()} messages`);
  await Promise.all([old.fill(300), expectExit(0, argsOf('copy', '--once'))]);
}

async function switchAndFollow({ old, here, argsOf }: Stage): Promise<void> {
  await expectExit(3, argsOf('switch', '--yes', '--wait', '1s', '--settle', '1s'));
  assert.equal((await old.call(getTopicConfig(topic)))?.perm, 4);
  await old.send('from a producer with an outdated route');
  await expectExit(0, argsOf('switch', '--undo', '--yes'));
  assert.equal((await old.call(getTopicConfig(topic)))?.perm, 6);
  await old.fill(10);
  const end = await old.call(getMaxOffset({ topic, queueId: 0 }));
  // These messages reach their queues only after the topic has become read-only.
  const half = await old.call(sendHalfMessage(old.target(), { body: Buffer.from('late commit') }));
  const [failed] = await old.read(topic, 2, 2000);
  assert.ok(failed !== undefined);
  await old.call(sendBack(billing, failed, { delayLevel: 5 }));
  await old.send('late level', { DELAY: '5' });
  await old.send('late timer', { TIMER_DELAY_SEC: '60' });
  await old.call(unregisterClient('old-consumer', { consumerGroup: billing }));
  const switched = await expectExit(0, argsOf('switch', '--yes', '--settle', '1s'));
  assert.match(switched.stderr, /pending in RocketMQ: 3 delayed messages and retries, 1 open transaction\n/);
  await here.send('new');
  await expectExit(3, argsOf('follow', '--for', '1s'));
  await expectExit(3, argsOf('verify'));
  await expectExit(1, argsOf('switch', '--undo', '--yes'));
  await old.call(endTransaction(half, 'commit'));
  await expectExit(0, argsOf('follow', '--until-empty'));
  await expectExit(0, argsOf('follow', '--for', '1s'));
  const late = (await here.read(topic, 0, end)).map(({ body }) => body.toString());
  assert.deepEqual(late.toSorted(), ['late commit', 'late level', 'late timer', 'new']);
}

/** Checks the report of `verify` against what a client can read from each cluster. */
async function verify({ old, other, here, sdk, argsOf }: Stage): Promise<void> {
  const countIn = async (side: Traffic, name: string): Promise<number> => {
    const queues = await Promise.all((name === topic ? queueIds : [0]).map((id) => side.read(name, id)));
    return queues.flat().filter(isMigrated).length;
  };
  const counted = [];
  for (const name of [topic, `%RETRY%${billing}`, `%DLQ%${billing}`, `%DLQ%${retired}`])
    counted.push({ topic: name, rocketmq: await countIn(old, name), equal: await countIn(here, name) });
  const { stdout } = await expectExit(0, argsOf('verify', '--json'));
  const report = z.array(z.object({ topic: z.string(), rocketmq: z.int(), equal: z.int() }));
  assert.deepEqual(report.parse(JSON.parse(stdout)), counted);
  assert.equal((await other.call(getTopicConfig('invoices')))?.perm, 6);
  await assert.rejects(sdk.admin.topic('invoices'), { code: 'TOPIC_NOT_FOUND' });
  await old.call(heartbeat('old-producer', { producerGroups: ['shop'] }));
  assert.match(
    (await expectExit(3, argsOf('verify'))).stderr,
    /producer groups are connected to RocketMQ: shop/,
  );
}

function isMigrated({ body }: { readonly body: Buffer }): boolean {
  return body.toString() !== 'new';
}

async function compare({ old, here, sdk }: Stage): Promise<void> {
  for (const queueId of queueIds) {
    const [theirs, ours] = [
      await old.read(topic, queueId, 100 + queueId),
      (await here.read(topic, queueId)).filter(isMigrated),
    ];
    // The three forwarded messages follow the one that was sent to Flotilla.
    if (queueId === 0)
      for (const late of theirs.slice(-3)) Object.assign(late, { queueOffset: late.queueOffset + 1 });
    assert.deepEqual(await Promise.all(ours.map(essence)), await Promise.all(theirs.map(essence)));
    print(`  queue ${queueId}: ${ours.length} equal messages`);
    for (const [group, offset] of offsets)
      assert.equal(await here.call(queryOffset(group, { topic, queueId })), offset + queueId);
  }
  const retriesOf = async (side: Traffic, from: number): Promise<unknown> =>
    (await side.read(`%RETRY%${billing}`, 0, from))
      .map(({ body, reconsumeTimes }) => `${reconsumeTimes} ${body.toString()}`)
      .toSorted();
  assert.deepEqual(await retriesOf(here, 0), await retriesOf(old, 1));
  assert.equal(await here.call(queryOffset(billing, { topic: `%RETRY%${billing}`, queueId: 0 })), 0);
  const { moved, skipped } = await sdk.admin.redrive({ group: billing });
  assert.deepEqual({ moved, skipped }, { moved: 2, skipped: 0 });
}
