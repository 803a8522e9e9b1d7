import { setTimeout as sleep } from 'node:timers/promises';
import { LocalSecurity } from '../../chaos/live/deployment/local-security.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { mqttAddressOf } from '../mqtt/cluster.ts';
import { done } from '../overload/client.ts';
import { Fleet } from '../overload/fleet.ts';
import type { CaseContext } from '../support/case.ts';
import { highestMetric, termMetric } from '../support/metrics.ts';
import { mainThreadMicros } from '../support/proc.ts';
import { target, type Measurement } from '../support/result.ts';
import { leaderOf, startCluster, type Setup } from './setup.ts';

const devices = 10_000;
/** The load generator performs all the clients' handshakes on one thread, which takes longer than a device would wait. */
const timeoutMs = 60_000;
/** The longest election timeout, after which a stall at the end of the connects has had its effect. */
const electionMs = 2000;

export const tlsConnects = {
  key: 'tls-connects',
  title: '10,000 simultaneous MQTT connects with TLS to the leader',
} as const;

export async function measureTlsConnects(
  setup: Setup,
  dataDir: string,
  { brokerEnv, signal }: CaseContext,
): Promise<Measurement> {
  await using resources = new ResourceStack();
  const security = resources.use(await LocalSecurity.start(dataDir, { hasTls: true }));
  const { dialer, tls } = security.admin;
  const env = { ...brokerEnv, ...security.serverEnv };
  const cluster = await startCluster(setup, { dataDir, env, dialer, mqtt: true, signal }, resources);
  const leader = await leaderOf(cluster);
  const { pid = 0 } = leader;
  const fleet = resources.use(new Fleet(mqttAddressOf(leader), tls?.ca, { isWarmUp: false, timeoutMs }));
  const firstTerm = await highestMetric(cluster, termMetric);
  const [startMs, startMicros] = [performance.now(), mainThreadMicros(pid)];
  const outcomes = await Promise.all(Array.from({ length: devices }, () => fleet.request()));
  const [seconds, coreMicros] = [(performance.now() - startMs) / 1000, mainThreadMicros(pid) - startMicros];
  await sleep(electionMs);
  const elections = (await highestMetric(cluster, termMetric)) - firstTerm;
  const failed = outcomes.filter((outcome) => outcome !== done).length;
  const retried = [...fleet.failedAttempts].map(
    ([reason, count]) => [`attempts (${reason})`, count] as const,
  );
  return {
    numbers: {
      elections,
      seconds,
      failed,
      ...Object.fromEntries(retried),
      disconnects: fleet.disconnects,
      'core us/connect': coreMicros / devices,
    },
    targets:
      setup.workers === 0
        ? []
        : [target('elections', 'none', elections === 0), target('connects', 'none fails', failed === 0)],
  };
}
