import { filterExpiryMs } from '../workloads/tenants/careless.ts';
import { lateRequestsFault } from '../faults/late-requests.ts';
import { operatorRounds } from '../operator/table.ts';
import { balance } from '../operator/topics.ts';
import { burst, expensiveFilter, reconnectStorm } from '../overload/heavy-clients.ts';
import {
  halfOpenClient,
  halfOpenPeers,
  slowDisks,
  slowDns,
  slowSmallDisks,
} from '../overload/slow-infrastructure.ts';
import type { Profile, ProfileChoices } from '../profile.ts';
import type { DeploymentFeature, Round, RoundContext } from '../round.ts';
import { storeOutage, storeOutageAndKill, storeVanishes } from '../rounds/archive-rounds.ts';
import { damageAll } from '../rounds/damage-all.ts';
import { disasters } from '../rounds/disasters.ts';
import { faultRound } from '../rounds/fault-round.ts';
import { killAll, mixRounds } from '../rounds/mix-rounds.ts';
import { rolledBackVoter } from '../rounds/rolled-back-voter.ts';
import { providerOutage, providerOutageAndKill, rotateKey } from '../rounds/token-rounds.ts';
import { smallDiskBytes } from '../workloads/tenants/careless.ts';
import { namedFeatures, selectFeatures, type Feature } from './features.ts';
import { inspect, recordFeatures, runDisasters } from './inspection.ts';

const deploymentFeatures: readonly (Feature & { readonly name: DeploymentFeature })[] = [
  { name: 'tls', percent: 40 },
  { name: 'users', percent: 50 },
  { name: 'tokens', percent: 50, requires: ['users'] },
  { name: 'archive', percent: 50 },
  { name: 'standbys', percent: 50 },
  { name: 'two-groups', percent: 40 },
  { name: 'lanes', percent: 50 },
  { name: 'workers', percent: 50 },
  { name: 'small-disks', percent: 40 },
  { name: 'small-limits', percent: 50 },
];

const smallLimits = [
  'commitLog.retention.maxBytes=4MiB',
  'archive.maxLocalBytes=1MiB',
  'limits.leasesPerQueue=500',
  'limits.blockedPerQueue=100',
  'limits.delays=3000',
  `consumerGroups.filterExpiry=${filterExpiryMs}ms`,
];

const faults = [
  ...mixRounds,
  storeOutage,
  storeOutageAndKill,
  storeVanishes,
  rotateKey,
  providerOutage,
  providerOutageAndKill,
].filter(
  ({ name, brokersMin = 1 }) => brokersMin <= 3 && !operatorRounds.some((round) => round.name === name),
);
const restartLeader = faultRound('stop', { hits: 'leader', lasts: [0, 500] });
/** It lasts long enough to reach the rare kinds of requests. */
const lateRequests = faultRound(lateRequestsFault, { lasts: [10_000, 4000] });
/** Each of them affects every broker of a broker group, which no round of `mix` does to their disks. */
const diskRounds = [damageAll, rolledBackVoter];
/** A core kills a worker that is paused for 10 s, which about half of the pauses exceed. */
const workerRounds = [faultRound('kill-worker'), faultRound('pause-worker', { lasts: [3000, 13_000] })].map(
  (round): Round => ({ ...round, requires: ['workers'] }),
);
const overloads = [reconnectStorm, expensiveFilter, slowDisks, halfOpenClient];
const rounds = [
  ...faults,
  ...diskRounds,
  lateRequests,
  ...workerRounds,
  ...overloads,
  burst,
  slowDns,
  halfOpenPeers,
  ...operatorRounds.map(withRestart),
];

/** A drain spreads topics across broker groups, where atomic commits are refused. */
const drains = rounds.filter(({ movesEveryTopic = false }) => movesEveryTopic).map(({ name }) => name);
/** These features add a broker by its IP address, which differs from the name that it has with `slow-dns`. */
const addingBrokers = [
  'standbys',
  'lose-majority',
  ...rounds.filter(({ needs }) => needs.includes('wipe')).map(({ name }) => name),
];
const checked = ['classic', 'mqtt', 'amqp', 'lagging', 'mixed'];
const workloadFeatures: readonly Feature[] = [
  ...checked.map((name) => ({ name, percent: 35, excludes: name === 'amqp' ? drains : [] })),
  { name: 'priorities', percent: 50 },
  { name: 'selectors', percent: 50 },
  { name: 'transactions', percent: 70, excludes: drains },
  { name: 'redrives', percent: 50, excludes: drains },
  { name: 'failing-handler', percent: 40 },
  { name: 'crashing-handler', percent: 50 },
  { name: 'absent-worker', percent: 50, requires: ['small-limits'] },
  { name: 'greedy-delays', percent: 50, requires: ['small-limits'] },
  { name: 'delayed-backlog', percent: 70, requires: ['small-disks'] },
  { name: 'abandoned-group', percent: 50, requires: ['small-disks'] },
];

/** The shares give a run about as many rounds as fit into its default duration. */
export const features: readonly Feature[] = [
  ...deploymentFeatures,
  ...faults.map((round) => featureOf(round, 7)),
  ...diskRounds.map((round) => featureOf(round, 15)),
  featureOf(lateRequests, 50),
  ...workerRounds.map((round) => featureOf(round, 25)),
  // A balance changes the topics of every tenant, so it meets more features than any other command.
  ...operatorRounds.map((round) => featureOf(round, round.name === balance.name ? 35 : 20)),
  ...workloadFeatures,
  ...disasters.map(({ name, requires }) => ({ name, requires, percent: requires.length === 0 ? 20 : 40 })),
  ...overloads.map((round) => featureOf(round, 15)),
  // The tenants of small disks would exceed the throughput that a burst leaves them.
  { ...featureOf(burst, 25), excludes: ['small-disks'] },
  { ...featureOf(slowDns, 40), excludes: addingBrokers },
  featureOf(halfOpenPeers, 10),
];

/** Swarm testing: each run has a different subset of all features, so that no feature always hides the faults of another. */
export const everything: Profile = {
  name: 'everything',
  summary: "a subset of all deployments, workloads, faults and operator's commands, selected by the seed",
  workload: 'mixed',
  rate: 20,
  duration: 180,
  rounds,
  maxUnavailableMs: 30_000,
  pauseMs: [200, 800],
  skipsUnsupported: true,
  select,
  proofs: [
    {
      sabotage: 'redrive-to-all',
      check: 'C56',
      profile: 'everything',
      options: { features: 'redrives,transfer-leader' },
    },
    {
      sabotage: 'no-change-ids',
      check: 'C60',
      profile: 'everything',
      options: { features: 'late-requests' },
    },
  ],
};

/** A round that needs an optional part of the deployment is possible in fewer runs, so more of those select it. */
function featureOf(
  { name, requires = [], groupsMin = 1, movesEveryTopic, removesHost }: Round,
  percent: number,
): Feature {
  const all = [...requires, ...(groupsMin > 1 ? ['two-groups'] : [])];
  const isSlow = movesEveryTopic ?? removesHost ?? false;
  return { name, requires: all, percent: all.length === 0 || isSlow ? percent : percent * 2.5 };
}

/** Some faults appear only when a broker rebuilds the state that a command has changed. */
function withRestart(round: Round): Round {
  if (round.removesHost === true) return round;
  return {
    ...round,
    needs: [...round.needs, 'kill', 'stop'],
    async run(context) {
      await round.run(context);
      if (context.random.chance(35))
        await context.random.pick([restartLeader, restartLeader, killAll]).run(context);
    },
  };
}

/** An operator's command may list all topics and then act on each, so no tenant deletes one meanwhile. */
async function runBesideTenants(round: Round, context: RoundContext): Promise<void> {
  const isOperator = operatorRounds.some(({ name }) => name === round.name) || round.family === 'members';
  using _ = isOperator ? await context.load.keepTopics?.() : undefined;
  await round.run(context);
}

function selectionOf({ seed, features: names, groups, without }: ProfileChoices): ReadonlySet<string> {
  // The fault disk-full makes the run use disk images, without which the disks cannot be small.
  const hasImages = !without.includes('disk-full');
  const named = names && namedFeatures(features, names);
  const forced = {
    ...(named && Object.fromEntries(features.map(({ name }) => [name, named.has(name)]))),
    ...(groups !== undefined && { 'two-groups': groups > 1 }),
  };
  const selected = new Set(
    selectFeatures(features, seed, { ...forced, ...(!hasImages && { 'small-disks': false }) }),
  );
  if (selectFeatures(features, seed, forced).has('small-disks')) selected.add('disk-full');
  if (!checked.some((name) => selected.has(name))) selected.add('mixed');
  if (!rounds.some(({ name, removesHost = false }) => selected.has(name) && !removesHost))
    selected.add('kill');
  return selected;
}

function select(choices: ProfileChoices): Profile {
  const selected = selectionOf(choices);
  const isSelected = ({ name }: { readonly name: string }): boolean => selected.has(name);
  const has = (feature: DeploymentFeature): boolean => selected.has(feature);
  const namesOf = (list: readonly Feature[]): string[] => list.filter(isSelected).map(({ name }) => name);
  const inspected = (round: Round): Round => ({
    ...round,
    weight: 1,
    async run(context) {
      // After a decommission, only one broker group is left.
      if (context.groups.length < (round.groupsMin ?? 1)) return restartLeader.run(context);
      await runBesideTenants(round, context);
      recordFeatures(context, [...namesOf(deploymentFeatures), ...namesOf(workloadFeatures), round.name]);
      await inspect(context, round.name);
    },
  });
  return {
    ...everything,
    features: namesOf(features),
    workload: [...namesOf(workloadFeatures), 'over-quota', 'accounting', 'bystanders'].join(),
    rounds: rounds
      .filter(isSelected)
      .map((round) => inspected(round === slowDisks && has('small-disks') ? slowSmallDisks : round)),
    afterShutdown: async (context) =>
      runDisasters(
        context,
        disasters.filter(isSelected).filter(({ brokersMin = 1 }) => brokersMin <= (choices.brokers ?? 3)),
      ),
    groups: has('two-groups') ? 2 : 1,
    ...(has('small-disks') && { diskBytes: smallDiskBytes }),
    ...(isSelected(halfOpenPeers) && { usesRelays: true }),
    cluster: {
      sets: [...(has('lanes') ? ['raft.transport=lane'] : []), ...(has('small-limits') ? smallLimits : [])],
      ...(has('small-limits') && { segmentBytes: 2 << 20 }),
      ...(has('workers') && { workers: 2 }),
      hasTls: has('tls'),
      hasUsers: has('users'),
      hasIssuer: has('tokens'),
      hasStandbys: has('standbys'),
      standbysPerGroup: 1,
      ...(has('archive') && { restoreWindowMs: 120_000 }),
    },
  };
}
