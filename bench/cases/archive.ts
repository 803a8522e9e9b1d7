import { join } from 'node:path';
import { requestMs } from '../archive/archive-rig.ts';
import { measureBacklog } from '../archive/backlog.ts';
import { measureLoss, measureRestore } from '../archive/restores.ts';
import { measureSends } from '../archive/sends.ts';
import type { BenchCase } from '../support/case.ts';
import { formatNumbers, type CaseResult } from '../support/result.ts';

const steps = { loss: measureLoss, backlog: measureBacklog, restore: measureRestore, sends: measureSends };

/** Each step starts its own brokers and its own S3 server, which shares the host's cores. */
export const archive: BenchCase = {
  name: 'archive',
  title: `loss, archived backlogs, restores and sends with an S3 archive at ${requestMs} ms per request`,
  onDemand: true,
  skipsWarmUp: true,
  async run({ cluster, measureMs }, { log, signal, brokerEnv: env }) {
    const results: CaseResult[] = [];
    for (const [step, measure] of Object.entries(steps)) {
      const name = `${this.name}-${step}`;
      const startedAt = performance.now();
      const measurement = await measure({
        dataDir: join(cluster.dataDir, name),
        measureMs,
        env,
        signal,
        log,
      });
      const seconds = Math.round((performance.now() - startedAt) / 1000);
      log(`    ${step}, after ${seconds} s: ${formatNumbers(measurement.numbers)}`);
      results.push({ name, title: `archive: ${step}`, ...measurement });
    }
    return results;
  },
};
