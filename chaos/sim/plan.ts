import { drawArchive, type ArchivePlan } from './archive/plan.ts';
import { Choices, type Stream } from './choices.ts';
import { churnKinds, drawAmount, faultKinds, type FaultKind } from './fault-kinds.ts';
import { drawGroupFaults, groupFaultKinds } from './group-faults.ts';
import { drawSlowDisks, type SlowDisksPlan } from './slow-disks-plan.ts';
import { drawTimedFault, timedFaultKinds } from './timed-faults.ts';
import type { RaftSettings, RetentionSettings } from '../../src/config/types.ts';
import { rareChoices, type RareChoice } from '../../src/marks/buggify.ts';
import type { NetworkConditions } from './platform/sim-network.ts';

/** The optional workloads, in the order in which they start. */
export const workloadNames = [
  'redrives',
  'waiting-retries',
  'message-groups',
  'growing-topic',
  'held-messages',
  'crashing-workers',
  'mixed-filters',
  'limited-workers',
  'transfers',
  'mqtt-sessions',
] as const;

export type WorkloadName = (typeof workloadNames)[number];

const plannedSeparately = [
  'absent',
  'seedTrouble',
  'rollBack',
  'drain',
  'wrongClocks',
  'lateRequests',
] as const;
const drawnElsewhere = new Set<FaultKind>([
  ...plannedSeparately,
  ...churnKinds,
  ...groupFaultKinds,
  ...timedFaultKinds,
]);

export interface PlannedFault {
  readonly atMs: number;
  readonly kind: FaultKind;
  /** The victim: the current leader, or a node by number. */
  readonly target: 'leader' | number;
  readonly amount: number;
}

export const defaultForgottenAcks = 0.1;

/** Everything that a run depends on besides its seed. A failed run prints it in full. */
export interface SimOptions {
  readonly nodes: number;
  readonly producers: number;
  readonly consumers: number;
  /** Share of the deliveries that a consumer does not acknowledge. Retention waits for their redelivery. */
  readonly forgottenAcks: number;
  readonly queues: number;
  readonly batchMax: number;
  readonly bodyBytes: number;
  readonly pauseMs: number;
  readonly segmentBytes: number;
  readonly cacheBytes: number;
  readonly retention: RetentionSettings;
  readonly checkpointMs: number;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly readMode: RaftSettings['readMode'];
  readonly syncUs: number;
  readonly network: NetworkConditions;
  /** For each node, the fraction by which its clock runs fast. */
  readonly drift: readonly number[];
  readonly loadMs: number;
  /** The enabled rare code paths (buggify). Each is taken with a probability of 25%. */
  readonly rareChoices: readonly RareChoice[];
  /** The number of the preferred leader, or null for none. */
  readonly preferredLeader: number | null;
  /** If true, clients call any broker and its gateway forwards to the leader. Otherwise, the simulation models that hop itself. */
  readonly forwarding: boolean;
  /** If set, groups of several brokers use data format 6 until the operator upgrades them at this time, which may never come. */
  readonly upgradeAtMs?: number | undefined;
  /** @default as in production */
  readonly dedupWindow?: number;
  /** Lowers `limits.blockedPerQueue` for the workload `held-messages`. */
  readonly blockedPerQueue?: number | undefined;
}

/** An additional broker group with its own topic, clients and operator. */
export interface ExtraGroup {
  readonly nodes: number;
  readonly faults: readonly PlannedFault[];
}

export interface SimPlan {
  readonly seed: number;
  readonly options: SimOptions;
  /** The faults of the first broker group. */
  readonly faults: readonly PlannedFault[];
  /** Additional broker groups, which share the first group's other options. @default none */
  readonly further?: readonly ExtraGroup[] | undefined;
  /** The optional workloads that the first broker group runs. @default none */
  readonly workloads?: readonly WorkloadName[] | undefined;
  /** Whether clients keep requesting read indexes and queue statuses. @default true */
  readonly readers?: boolean | undefined;
  /** Whether the run includes the workload of C60. @default false */
  readonly accounting?: boolean | undefined;
  /** Whether the run ends with a forced recovery of the first broker group. @default false */
  readonly recovery?: boolean | undefined;
  /** Whether the run ends with a failover of the first broker group to a second site. @default false */
  readonly failover?: boolean | undefined;
  /** A period of slow disks in the first broker group, after the other faults have ended. @default none */
  readonly slowDisks?: SlowDisksPlan | undefined;
  /** @default no archive */
  readonly archive?: ArchivePlan | undefined;
}

/** Returns a broker group's random source. Each group has its own, so removing one group barely affects the others. */
export function choicesOf({ seed }: Pick<SimPlan, 'seed'>, group: number): Choices {
  return new Choices(seed + group * 0x1_0001);
}

/** Generates a seed's plan. Archives are common in runs with retention, because only those move the floor. */
export function drawPlan(seed: number): SimPlan {
  const plan = drawCluster(seed);
  const share = plan.options.retention === keepAll ? 0.1 : 0.6;
  return new Choices(seed).stream('plan archive share').chance(share) ? withArchive(plan) : plan;
}

/** Adds the archive that the plan's seed determines. */
export function withArchive(plan: SimPlan): SimPlan {
  return {
    ...plan,
    archive: drawArchive(new Choices(plan.seed).stream('plan archive'), plan.options.loadMs),
  };
}

/** First selects which fault kinds occur at all (often few), and then how often each occurs. */
function drawCluster(seed: number): SimPlan {
  const choices = new Choices(seed);
  const rare = choices.stream('rare choices');
  const drawn = drawOptions(choices.stream('options'));
  const churn = drawChurn(choices.stream('plan churn'), drawn);
  const preference = choices.stream('plan preference');
  const options = {
    ...withReads(choices.stream('reads'), drawn),
    bodyBytes: drawBodyBytes(choices.stream('bodies'), drawn),
    rareChoices: rareChoices.filter(() => rare.chance(0.25)),
    forwarding: choices.stream('plan forwarding').chance(0.5),
    ...drawUpgrade(choices.stream('plan upgrade'), drawn),
    preferredLeader: churn.length > 0 && preference.chance(0.5) ? preference.below(drawn.nodes) : null,
  };
  const absence = drawAbsence(choices, options);
  // While a node is absent, the others must advance their floor, so use a lossless network and few other faults.
  const network = { ...options.network, loss: absence.length > 0 ? 0 : options.network.loss };
  const share = absence.length > 0 ? calmShare : choices.stream('plan share').pick(familyShares);
  const faults = [...drawFaults(choices, options, { share, churn: churn.length > 0 }), ...churn];
  // Bit rot may leave only one copy of an entry, so it excludes rollbacks.
  const sound = faults.every(({ kind }) => kind !== 'rot');
  if (sound) faults.push(...drawRollBacks(choices.stream('plan roll back'), options));
  faults.push(...drawDrains(choices.stream('plan drain'), options));
  faults.push(...drawWrongClocks(choices.stream('plan wrong clocks'), options));
  faults.push(...drawLateRequests(choices.stream('plan late requests'), options));
  const timed = drawTimedFault(choices, { nodes: options.nodes, seeds: absence.length > 0, rots: !sound });
  const further = drawExtraGroups(seed, { ...options, network });
  const losesGroup = further.some((group) => group.faults.some(({ kind }) => kind === 'loseGroup'));
  const retaining = timed !== undefined && absence.length > 0 ? promptRetention : {};
  return {
    seed,
    options: { ...options, network, ...retaining, ...(losesGroup ? longLoad(options) : {}) },
    // A timed fault replaces the absence, because it keeps a broker down itself.
    faults: inTime([...(timed === undefined ? absence : [timed]), ...faults]),
    further,
    ...drawDisaster(choices, sound),
    ...drawSlowDisks(choices),
  };
}

/** A recovery or a failover needs an undamaged log, so runs with bit rot have neither. */
function drawDisaster(choices: Choices, isSound: boolean): Pick<SimPlan, 'recovery' | 'failover'> {
  const recovery = isSound && choices.stream('plan recovery').chance(0.3);
  return { recovery, failover: isSound && !recovery && choices.stream('plan failover').chance(0.25) };
}

/** A third of the runs start in data format 6, and about half of those are upgraded under load. */
function drawUpgrade(random: Stream, { loadMs }: Drawn): Pick<SimOptions, 'upgradeAtMs'> {
  return random.chance(1 / 3) ? { upgradeAtMs: random.between(1000, 2 * loadMs) } : {};
}

/** A timed seeding fault needs the floor to advance early, so neither consumers nor checkpoints may delay retention. */
const promptRetention: Partial<SimOptions> = { forgottenAcks: 0, checkpointMs: 200 };

/** Extends the load until a lost group has returned, and lowers the send rate to keep the run short. */
function longLoad({ pauseMs }: SimOptions): Pick<SimOptions, 'loadMs' | 'pauseMs'> {
  return { loadMs: 20_000, pauseMs: Math.max(pauseMs, 150) };
}

const inTime = (faults: readonly PlannedFault[]): PlannedFault[] =>
  faults.toSorted((x, y) => x.atMs - y.atMs);

/** Half of the runs have one or two more broker groups. */
function drawExtraGroups(seed: number, options: SimOptions): ExtraGroup[] {
  const count = choicesOf({ seed }, 0).stream('plan further groups').pick([0, 0, 1, 2]);
  return Array.from({ length: count }, (_, i) => {
    const choices = choicesOf({ seed }, i + 1);
    const nodes = choices.stream('plan size').pick([1, 3]);
    const own = drawFaults(choices, { ...options, nodes }, { share: calmShare, churn: false });
    const faults =
      options.forwarding && i === 0 ? [...own, ...drawGroupFaults(choices, options.loadMs)] : own;
    return { nodes, faults: inTime(faults) };
  });
}

/** In some runs, one or two disks are rolled back to older copies. */
function drawRollBacks(random: Stream, { nodes, loadMs }: Drawn): PlannedFault[] {
  if (nodes < 3 || !random.chance(0.2)) return [];
  return Array.from({ length: random.between(1, 2) }, () => ({
    atMs: random.between(300, loadMs - 1000),
    kind: 'rollBack',
    target: random.below(nodes),
    amount: random.pick([100, 600, 2000]),
  }));
}

/** In some runs, brokers are drained and possibly undrained. */
function drawDrains(random: Stream, { nodes, loadMs }: Drawn): PlannedFault[] {
  return Array.from({ length: random.chance(0.2) ? random.between(1, 4) : 0 }, () => ({
    atMs: random.between(300, loadMs),
    kind: 'drain',
    target: random.chance(0.5) ? 'leader' : random.below(nodes),
    amount: 0,
  }));
}

/** In some runs, brokers start with wrong clocks once or twice. */
function drawWrongClocks(random: Stream, { nodes, loadMs }: Drawn): PlannedFault[] {
  return Array.from({ length: random.chance(0.15) ? random.between(1, 2) : 0 }, () => ({
    atMs: random.between(300, loadMs - 1000),
    kind: 'wrongClocks',
    target: random.below(nodes),
    amount: drawAmount('wrongClocks', random),
  }));
}

/** Most runs with gateways delay forwarded requests. */
function drawLateRequests(random: Stream, { forwarding, loadMs }: SimOptions): PlannedFault[] {
  return Array.from({ length: forwarding && random.chance(0.75) ? random.between(1, 2) : 0 }, (_, at) => ({
    atMs: random.between(300, at === 0 ? 1500 : loadMs),
    kind: 'lateRequests',
    target: 0,
    amount: drawAmount('lateRequests', random),
  }));
}

type Late = 'readMode' | 'rareChoices' | 'forwarding' | 'preferredLeader';
type Drawn = Omit<SimOptions, Late>;

/** A third of the runs use lease reads (R45), with little clock drift. */
function withReads(random: Stream, options: Drawn): Drawn & Pick<SimOptions, 'readMode'> {
  if (random.chance(1 / 3)) return { ...options, readMode: 'lease' };
  const faster = random.chance(0.5) ? 5 : 1;
  return { ...options, readMode: 'readIndex', drift: options.drift.map((share) => share * faster) };
}

function drawOptions(random: Stream): Drawn {
  const deleting = random.chance(0.4);
  const nodes = random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5]);
  const heartbeatIntervalMs = random.pick([20, 50, 100]);
  const drifting = random.chance(0.2);
  return {
    nodes,
    producers: random.between(1, 6),
    consumers: random.between(1, 3),
    forgottenAcks: defaultForgottenAcks,
    queues: random.between(1, 4),
    batchMax: random.pick([1, 4, 16]),
    bodyBytes: deleting ? 700 : random.pick([16, 64, 700]),
    pauseMs: deleting ? 40 : random.pick([10, 40, 150]),
    segmentBytes: (deleting ? 64 : random.pick([64, 64, 128, 1024])) * 1024,
    checkpointMs: random.pick([200, 1000, 5000]),
    retention: deleting ? drawRetention(random) : keepAll,
    cacheBytes: random.pick([16, 64, 1024]) * 1024,
    electionTimeoutMs: heartbeatIntervalMs * random.pick([10, 12, 20]),
    heartbeatIntervalMs,
    syncUs: random.pick([100, 1000, 8000]),
    network: drawNetwork(random),
    drift: Array.from({ length: nodes }, () => (drifting ? (random.below(200) - 100) / 10_000 : 0)),
    loadMs: deleting ? random.between(8000, 16_000) : random.between(3000, 8000),
  };
}

/** Retention needs full segments, so runs with retention use batches that fill a large part of a segment. */
function drawBodyBytes(random: Stream, { retention, bodyBytes, batchMax }: Drawn): number {
  return retention === keepAll ? bodyBytes : Math.floor(random.pick([1000, 6000, 20_000]) / batchMax);
}

const keepAll: RetentionSettings = { maxAgeMs: 1e12, maxBytes: Number.MAX_SAFE_INTEGER, minSegments: 2 };

export function deletesByAge({ retention }: SimOptions): boolean {
  return retention.maxAgeMs < keepAll.maxAgeMs;
}

function drawRetention(random: Stream): RetentionSettings {
  const byAge = random.chance(0.5);
  return {
    maxAgeMs: byAge ? random.pick([500, 3000]) : keepAll.maxAgeMs,
    maxBytes: byAge ? keepAll.maxBytes : random.pick([1, 3]) * 64 * 1024,
    minSegments: random.below(2),
  };
}

function drawNetwork(random: Stream): NetworkConditions {
  const some = (p: number, most: number): number =>
    random.chance(p) ? (most * random.below(1000)) / 1000 : 0;
  return {
    delayUs: random.pick([100, 300, 2000]),
    jitterDoublings: random.between(0, 5),
    loss: some(0.4, 0.1),
    duplicate: some(0.4, 0.2),
    zombieMs: random.chance(0.3) ? 5000 : 0,
    corrupt: some(0.2, 0.02),
    fifo: random.chance(0.5),
  };
}

/** The fraction of fault kinds that a run enables. With few faults, more messages are sent and the log advances further. */
const calmShare = 0.1;
const familyShares = [calmShare, 0.2, 0.35];

/** Enables or disables each fault kind per run, because a run with a little of everything mostly tests the retry loop. */
function drawFaults(
  choices: Choices,
  options: SimOptions,
  { share, churn }: { share: number; churn: boolean },
): PlannedFault[] {
  const faults: PlannedFault[] = [];
  // Bit rot spares one copy of each entry, and never comes with retention or membership changes, so a source for repairs always exists.
  const mayRot = options.nodes >= 3 && options.retention === keepAll && !churn;
  for (const kind of faultKinds) {
    if (drawnElsewhere.has(kind) || (kind === 'rot' && !mayRot)) continue;
    const random = choices.stream(`plan ${kind}`);
    if (!random.chance(chanceOf(kind, share, faults))) continue;
    const count = 1 + random.geometric(0.6, 6);
    for (let i = 0; i < count; i++) {
      faults.push({
        atMs: random.between(500, options.loadMs),
        kind,
        target: kind === 'sleepApart' || random.chance(0.5) ? 'leader' : random.below(options.nodes),
        amount: drawAmount(kind, random),
      });
    }
  }
  return faults;
}

/** `rotSeveral` joins most of the runs that have `rot`, because only those runs exclude rollbacks and recoveries. */
function chanceOf(kind: FaultKind, share: number, drawn: readonly PlannedFault[]): number {
  if (kind === 'rotSeveral') return drawn.some((fault) => fault.kind === 'rot') ? 0.75 : 0;
  return kind === 'losePowerAll' ? 1.4 * share : share;
}

/** In runs with retention, a node is sometimes down until the entries that it needs next are deleted. */
function drawAbsence(choices: Choices, { retention, nodes, loadMs }: SimOptions): PlannedFault[] {
  const random = choices.stream('plan absence');
  if (retention === keepAll || nodes < 3 || random.chance(0.3)) return [];
  const amount = loadMs - random.between(0, 4000);
  return [
    { atMs: 500, kind: 'absent', target: random.below(nodes), amount },
    { atMs: 500, kind: 'seedTrouble', target: 'leader', amount: random.below(4) },
  ];
}

/** In some runs, the membership changes. With retention, a node joins that needs a seed, and the transfer may be disrupted. */
function drawChurn(random: Stream, { nodes, loadMs, retention }: Drawn): PlannedFault[] {
  if (!random.chance(0.4)) return [];
  const act = (kind: FaultKind, fromMs: number): PlannedFault => ({
    atMs: random.between(fromMs, loadMs),
    kind,
    target: random.chance(0.3) ? 'leader' : random.below(nodes + 2),
    amount: drawHang(kind, random),
  });
  const drawn = Array.from({ length: random.between(1, 5) }, () => {
    const first = act(random.pick(churnKinds), 300);
    const returns = first.kind === 'replace' && random.chance(0.5);
    return returns ? [first, act('putBack', first.atMs)] : [first];
  }).flat();
  // Schedule this early, because it needs a quiet group and takes some time.
  if (nodes >= 3 && random.chance(0.2)) drawn.push({ ...act('dismiss', 300), atMs: 300, target: 0 });
  if (retention === keepAll || random.chance(0.2)) return drawn;
  const breakSeed = { ...act('breakSeed', 300), atMs: 300 };
  return [...drawn, breakSeed, act('addLearner', loadMs >> 1)];
}

/** Returns how many ms a node is down or a link stalls. */
function drawHang(kind: FaultKind, random: Stream): number {
  if (kind === 'breakSeed') return 3000;
  if (kind === 'dismiss') return 6000;
  return random.chance(0.4) ? 0 : random.pick([300, 1500, 4000]);
}
