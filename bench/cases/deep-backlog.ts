import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { fileSystemSpace } from '../../src/runtime/file-system-space.ts';
import { Backlog, backlogTopic, bodyBytes } from '../deep-backlog/backlog.ts';
import { liveTopic, measureColdReads } from '../deep-backlog/cold-reads.ts';
import { evict } from '../deep-backlog/page-cache.ts';
import { backlogSizes, cleanupLimitPercent, minMessages, requireSpace } from '../deep-backlog/plan.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { killOnAbort } from '../support/child.ts';
import { median } from '../support/median.ts';
import { diskReadBytes, processUse } from '../support/proc.ts';
import { formatNumbers, type CaseResult, type Numbers } from '../support/result.ts';
import { queueCount, type Rig } from '../support/rig.ts';

const mib = 2 ** 20;

/** Uses a single broker, because every replica stores the same backlog. */
export const deepBacklog: BenchCase = {
  name: 'deep-backlog',
  title: `one broker with a backlog of ${bodyBytes} B messages that fills a tenth of --disk, and then all of it`,
  onDemand: true,
  skipsWarmUp: true,
  async run(rig, context) {
    requireSpace(context.diskBytes, fileSystemSpace(rig.cluster.dataDir));
    const dataDir = join(rig.cluster.dataDir, this.name);
    const sets = [`commitLog.disk.cleanupLimit=${cleanupLimitPercent}%`];
    try {
      await using cluster = await LocalCluster.start({ brokers: 1, dataDir, sets, logLevel: 'warn' });
      using _ = killOnAbort(cluster, context.signal);
      for (const name of [backlogTopic, liveTopic]) await cluster.createTopic({ name, queues: queueCount });
      return await measureBothSizes(new Backlog(cluster, context.log), rig, context);
    } finally {
      await rm(dataDir, { recursive: true, force: true });
    }
  },
};

async function measureBothSizes(
  backlog: Backlog,
  rig: Rig,
  { log, diskBytes }: CaseContext,
): Promise<CaseResult[]> {
  await backlog.fillTo(minMessages / 2);
  const [small, large] = backlogSizes(diskBytes, (await backlog.logBytes()) / backlog.messages);
  const results: CaseResult[] = [];
  for (const [size, total] of Object.entries({ small, large })) {
    const report = (step: string, numbers: Numbers, targets: CaseResult['targets'] = []): void => {
      log(`  ${step} at ${total.toLocaleString('en-US')} messages: ${formatNumbers(numbers)}`);
      results.push({ name: `${size}-${step}`, title: `${step}, ${total} messages`, numbers, targets });
    };
    // At both sizes, the same number of messages is timed.
    await backlog.fillTo(total - Math.floor(small / 2));
    report('fill', await measureFill(backlog, total));
    report('lookup', await measureLookups(backlog));
    const { numbers, targets } = await measureColdReads(backlog, rig);
    report('read', numbers, targets);
    report('restart', await measureRestarts(backlog));
  }
  return results;
}

async function measureFill(backlog: Backlog, total: number): Promise<Numbers> {
  const { pid } = backlog.broker;
  const first = backlog.messages;
  const before = processUse(pid);
  const startedAt = performance.now();
  await backlog.fillTo(total);
  const seconds = (performance.now() - startedAt) / 1000;
  const after = processUse(pid);
  const sent = backlog.messages - first;
  await backlog.settle();
  return {
    messages: backlog.messages,
    'log MiB': (await backlog.logBytes()) / mib,
    'msg/s': sent / seconds,
    'broker us/msg': (after.cpuMicros - before.cpuMicros) / sent,
    'RSS MiB': after.rssBytes / mib,
  };
}

async function measureLookups(backlog: Backlog): Promise<Numbers> {
  const { pid } = backlog.broker;
  const warm: number[] = [];
  for (const share of [0, 0.2, 0.4, 0.6, 0.8]) warm.push(await backlog.lookUp(share));
  await backlog.evictOld();
  const before = diskReadBytes(pid);
  return {
    'warm ms': median(warm),
    'cold ms': await backlog.lookUp(0.5),
    'cold disk MiB': (diskReadBytes(pid) - before) / mib,
    'open files': readdirSync(`/proc/${pid}/fd`).length,
  };
}

async function measureRestarts(backlog: Backlog): Promise<Numbers> {
  const coldMs = await backlog.restart(() => evict(backlog.broker.dataDir));
  const coldBytes = diskReadBytes(backlog.broker.pid);
  await backlog.settle();
  const warmMs = await backlog.restart();
  await backlog.settle();
  return {
    'warm ms': warmMs,
    'cold ms': coldMs,
    'cold disk MiB': coldBytes / mib,
    'RSS MiB': processUse(backlog.broker.pid).rssBytes / mib,
  };
}
