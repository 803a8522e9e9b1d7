import type { ExecutionContext } from 'ava';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { within } from '../support/wait.ts';
import { hasWorkers, inheritedWorkers } from '../support/workers.ts';
import { buildRelease } from './first-release.ts';
import { ProtocolLoad } from './protocol-load.ts';

interface Upgrade {
  readonly release: string;
  readonly sets?: readonly string[];
  readonly segmentBytes?: number;
  /** The consumer groups that need not make progress during the upgrade. */
  readonly stalledGroups?: readonly string[];
  /** Whether to roll every process back before the upgrade is finalized, and then upgrade again. */
  readonly rollsBack?: boolean;
  /** Runs while all processes use the old release. */
  readonly before: (client: Flotilla) => Promise<void>;
  /** Runs once the upgrade is finalized. */
  readonly after: (client: Flotilla) => Promise<void>;
}

/** Waits until every consumer group has committed its current backlog, and returns the number of consumer groups. */
async function committed({ admin }: Flotilla, phase: string, stalled: readonly string[]): Promise<number> {
  const groups = await Promise.all(
    (await admin.groups())
      .filter(({ group }) => !stalled.includes(group))
      .map(async ({ group: name }) => ({ name, before: await admin.group(name) })),
  );
  for (const { name, before } of groups) {
    const hasCommitted = async (): Promise<boolean> => {
      const { queues } = await admin.group(name);
      return before.queues.every(
        ({ committedOffset, lag }, at) => (queues[at]?.committedOffset ?? -1) >= committedOffset + lag,
      );
    };
    await within(90_000, hasCommitted, `${name} commits its backlog with ${phase}`);
  }
  return groups.length;
}

/** Upgrades a cluster broker by broker under load from every protocol, and checks that it loses no message. */
export async function rollingUpgrade(
  t: ExecutionContext,
  {
    release,
    sets = [],
    segmentBytes = 4 << 20,
    stalledGroups = [],
    rollsBack = false,
    before,
    after,
  }: Upgrade,
): Promise<void> {
  t.timeout(600_000);
  const program = buildRelease(release);
  // The old release ignores FLOTILLA_GATEWAY_WORKERS.
  const workers = inheritedWorkers();
  const fronts = { mqtt: true, amqp: true, stomp: true };
  // The classic clients of this test ignore routes, so a stopping broker waits for its whole drain timeout.
  const env = { FLOTILLA_DRAIN_TIMEOUT: '2s' };
  const cluster = await LocalCluster.start({
    brokers: 3,
    segmentBytes,
    program,
    sets,
    env,
    ...fronts,
  });
  t.teardown(async () => cluster.stop());
  await using client = await connect({
    addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
  });
  await using load = await ProtocolLoad.start(t, cluster);
  const { members } = client.admin;

  /** Restarts a process with the given build, or with the current one. */
  const restart = async (name: string, build?: string): Promise<void> => {
    await cluster.kill(name, 'SIGTERM');
    cluster.restart(name, build);
    await cluster.waitReady({ name });
    const broker = cluster.brokers.find((each) => each.name === name);
    if (workers === 0 || broker === undefined || build !== undefined) return;
    await hasWorkers(broker, workers);
    t.log(`${name} runs ${workers} gateway workers`);
  };
  const verify = async (phase: string, leader: string): Promise<void> => {
    const hasProgressedUnderLeader = async (): Promise<boolean> => {
      if ((await cluster.leader()) !== leader)
        await members.transferLeader({ to: leader, timeoutMs: 60_000 });
      await load.progress(phase);
      // Sessions and unacknowledged messages move between brokers of both releases.
      load.rotate();
      await load.progress(phase);
      // After an unplanned election, the progress does not prove that this combination of releases works.
      return (await cluster.leader()) === leader;
    };
    await within(120_000, hasProgressedUnderLeader, `${leader} remains the leader`);
    t.log(`${phase}: all ${await load.delivered(phase)} acknowledged messages are delivered`);
    t.is(
      await committed(client, phase, stalledGroups),
      6,
      'every workload but the MQTT session has a consumer group',
    );
  };

  await verify('only old brokers', 'broker-2');
  await before(client);
  for (const { name } of cluster.namesrvs) await restart(name);
  await restart('broker-0');
  await verify('a new leader behind old gateways', 'broker-0');
  await restart('broker-1');
  await verify('an old leader behind new gateways', 'broker-2');
  await restart('broker-2');
  if (rollsBack) {
    const processes = [...cluster.namesrvs, ...cluster.brokers];
    await verify('only new brokers in the old data format', 'broker-2');
    for (const { name } of processes) await restart(name, program);
    await verify('only old brokers after a rollback', 'broker-2');
    for (const { name } of processes) await restart(name);
  }
  await members.finalizeUpgrade(dataFormats.newest, { timeoutMs: 60_000 });
  await after(client);
  await verify('only new brokers', 'broker-2');
}
