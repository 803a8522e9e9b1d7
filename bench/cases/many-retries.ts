import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../src/client/index.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { fixedRate, percentiles } from '../support/load.ts';
import { target, type CaseResult } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';

const name = 'many-retries';
const retries = Number(process.env['BENCH_RETRIES'] ?? 1_000_000);
const perSecond = 200;
const fillStep = 10_000;
const fillStepMs = 120_000;
const limits = { timeoutMs: fillStepMs };

/** Compares new messages in one queue before and after its consumer has failed a large backlog. */
export const manyRetries: BenchCase = {
  name,
  title: `New messages beside ${retries.toLocaleString('en-US')} waiting retries, at ${perSecond} msg/s`,
  onDemand: true,
  skipsWarmUp: true,
  async run(rig, context) {
    return [await compare(rig, 'NORMAL', context), await compare(rig, 'FIFO', context)];
  },
};

async function compare(rig: Rig, type: 'NORMAL' | 'FIFO', { log, signal }: CaseContext): Promise<CaseResult> {
  const topic = `bench-retries-${type}`;
  await using flotilla = await connect({ addresses: rig.addresses.map(({ address }) => address) });
  await flotilla.admin.createTopic({ name: topic, type, queues: 1 });
  await flotilla.admin.updateGroup({ name: topic, retry: ['2h'] });
  const outage = new Error('the benchmark fails this message on purpose');
  const handled = new Map<string, (isOk: boolean) => void>();
  const counts = { sent: 0, failed: 0 };
  const running = flotilla.consumer(topic, { group: topic }).run(({ value }) => {
    const id = value.toString();
    if (id === 'old') {
      counts.failed += 1;
      throw outage;
    }
    handled.get(id)?.(true);
    handled.delete(id);
  });
  const send = (body: string): Promise<unknown> => {
    counts.sent += 1;
    return flotilla.send(
      topic,
      body,
      type === 'FIFO' ? { messageGroup: `order-${counts.sent}`, ...limits } : limits,
    );
  };
  const issue = (): Promise<boolean> =>
    new Promise((resolve) => {
      const id = String(counts.sent);
      handled.set(id, resolve);
      // Message groups are compared by hash, so a few new messages wait behind the retry of another group.
      setTimeout(resolve, 5000, false).unref();
      send(id).catch(() => resolve(false));
    });
  const before = await measure(rig, issue);
  const startedMs = performance.now();
  for (let filled = 0; filled < retries; filled += fillStep) {
    const length = Math.min(fillStep, retries - filled);
    await Promise.all(Array.from({ length }, () => send('old')));
    const deadlineMs = performance.now() + fillStepMs;
    while (counts.failed < 0.999 * (filled + length)) {
      if (performance.now() > deadlineMs)
        throw new Error(`only ${counts.failed} of ${filled + length} ${type} messages were delivered`);
      await sleep(20, undefined, { signal });
    }
    if (filled % (10 * fillStep) === 0) log(`${type}: ${counts.failed} messages have failed`);
  }
  const fillSeconds = (performance.now() - startedMs) / 1000;
  const after = await measure(rig, issue);
  log(`${type}: ${JSON.stringify({ before, after, fillSeconds })}`);
  await flotilla.close();
  await running;
  await using cleaner = await connect({ addresses: rig.addresses.map(({ address }) => address) });
  await cleaner.admin.deleteTopic(topic, limits);
  return {
    name: `${name}-${type.toLowerCase()}`,
    title: `${manyRetries.title}, ${type}`,
    numbers: {
      'p99 ms, no retries': before.p99,
      'p99 ms': after.p99,
      'leader us/msg, no retries': before.micros,
      'leader us/msg': after.micros,
      'failures/s': retries / fillSeconds,
      undelivered: before.failed + after.failed,
    },
    targets: [
      target('latency', 'p99 <= 100 ms', after.p99 <= 100 && after.failed <= after.messages / 100),
      target('cost', '<= 1.5 x', after.micros <= 1.5 * before.micros),
    ],
  };
}

/** Warms up for as long as it then measures. */
async function measure(
  rig: Rig,
  issue: () => Promise<boolean>,
): Promise<Record<'p99' | 'micros' | 'failed' | 'messages', number>> {
  const messages = (perSecond * rig.measureMs) / 1000;
  let result = await fixedRate(perSecond, rig.measureMs, issue);
  const costs = await rig.costs(async () => {
    result = await fixedRate(perSecond, rig.measureMs, issue);
    return messages;
  });
  return {
    p99: percentiles(result.latency).p99,
    micros: costs['leader us/msg'] ?? NaN,
    failed: result.failed,
    messages,
  };
}
