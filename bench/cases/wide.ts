import { join } from 'node:path';
import { connect } from '../../src/client/index.ts';
import { CappedCluster, mib } from '../queue-files/capped-cluster.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { formatNumbers, target, type CaseResult } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';
import { phases } from '../wide/phases.ts';
import { Stalls } from '../wide/stalls.ts';
import { Traffic } from '../wide/traffic.ts';

/** Runs the same phases with more and more topics, to show how each cost grows. */
export const wide: BenchCase = {
  name: 'wide',
  title: '1, 1,000 and 10,000 topics of 8 queues, with a consumer each and 2,000 msg/s in total',
  onDemand: true,
  skipsWarmUp: true,
  async run(rig, context) {
    const results: CaseResult[] = [];
    for (const topics of [1, 1000, 10_000]) results.push(...(await measure(topics, rig, context)));
    const cost = (topics: number): number =>
      results.find(({ name }) => name === `wide-${topics}-send`)?.numbers['servers us/msg'] ?? Number.NaN;
    const ratio = cost(10_000) / cost(1);
    const targets = [target('CPU per send', '<= 1.3 x that of 8 queues', ratio <= 1.3)];
    return [...results, { name: 'wide-send', title: '80,000 and 8 queues', numbers: { ratio }, targets }];
  },
};

async function measure(
  topics: number,
  { cluster, measureMs }: Rig,
  { log, signal, brokerEnv }: CaseContext,
): Promise<CaseResult[]> {
  const stalls = new Stalls(join(cluster.dataDir, 'stalls'), brokerEnv);
  const dataDir = join(cluster.dataDir, `wide-${topics}`);
  const { env } = stalls;
  await using rig = await CappedCluster.start({
    dataDir,
    brokers: 3,
    maxBytes: 256 * mib,
    measureMs,
    signal,
    env,
  });
  await using client = await connect({ addresses: rig.addresses.map(({ address }) => address) });
  const traffic = new Traffic(
    client,
    Array.from({ length: topics }, (_, at) => `team-${at}`),
  );
  const results: CaseResult[] = [];
  for (const [phase, run] of Object.entries(phases)) {
    const title = `${topics} topics, ${phase}`;
    const leader = await rig.leaderName();
    const measurement = await stalls.during(rig.cluster, () => run({ rig, client, traffic }));
    log(`  ${title}: ${formatNumbers(measurement.numbers)}`);
    if ((await rig.leaderName()) !== leader) log(`  ${title}: the leader changed`);
    results.push({ name: `wide-${topics}-${phase}`, title, ...measurement });
  }
  return results;
}
