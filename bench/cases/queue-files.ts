import { join } from 'node:path';
import { CappedCluster, mib } from '../queue-files/capped-cluster.ts';
import { measureConsuming } from '../queue-files/consume.ts';
import { measureDisk } from '../queue-files/disk.ts';
import { measureRestart } from '../queue-files/restart.ts';
import { measureSendsWhileCopying } from '../queue-files/sends.ts';
import type { BenchCase } from '../support/case.ts';
import { formatNumbers, type CaseResult } from '../support/result.ts';

const steps = [
  { step: 'disk', brokers: 1, maxBytes: 512 * mib, measure: measureDisk },
  { step: 'sends', brokers: 3, maxBytes: 256 * mib, measure: measureSendsWhileCopying },
  { step: 'consume', brokers: 1, maxBytes: 512 * mib, measure: measureConsuming },
  { step: 'restart', brokers: 1, maxBytes: 64 * mib, measure: measureRestart },
] as const;

/** Each step starts its own brokers. */
export const queueFiles: BenchCase = {
  name: 'queue-files',
  title: 'disk usage, sends, consuming and restarts with backlogs in queue files',
  onDemand: true,
  skipsWarmUp: true,
  async run({ cluster, measureMs }, { log, signal, brokerEnv: env }) {
    const results: CaseResult[] = [];
    for (const { step, brokers, maxBytes, measure } of steps) {
      const name = `${this.name}-${step}`;
      const dataDir = join(cluster.dataDir, name);
      await using capped = await CappedCluster.start({ dataDir, brokers, maxBytes, measureMs, env, signal });
      const measurement = await measure(capped);
      log(`    ${step}: ${formatNumbers(measurement.numbers)}`);
      results.push({ name, title: `queue files: ${step}`, ...measurement });
    }
    return results;
  },
};
