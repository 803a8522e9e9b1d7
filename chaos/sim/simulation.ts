import { poisonSlabs } from '../../src/bytes/slabs.ts';
import { moveCooldownMs } from '../../src/model/placement.ts';
import type { Sabotage } from '../../src/config/types.ts';
import { sessionTimes } from '../../src/model/sessions/session.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { decideRareChoices, type RareChoice } from '../../src/marks/buggify.ts';
import { listenToMarks, type MarkName } from '../../src/marks/marks.ts';
import { AccountingRun } from './accounting/accounting-run.ts';
import { ArchiveRun } from './archive/archive-run.ts';
import { GroupRun } from './group-run.ts';
import { Disaster } from './recovery/disaster.ts';
import { failOver } from './recovery/failover-run.ts';
import { forceRecovery } from './recovery/recovery-run.ts';
import type { Timeline } from './recovery/timeline.ts';
import { SessionRun } from './sessions/session-run.ts';
import { SharedRun } from './shared-run.ts';
import { slowDisksDown } from './slow-disks.ts';
import type { SimFailure } from './oracles/judge.ts';
import type { SimPlan } from './plan.ts';
import { Trace } from './trace.ts';
import { tuneRuntime } from './tuning.ts';
import type { EventLoop } from './event-loop.ts';
import { repeat } from './world/repeat.ts';
import { skipCooldowns, watchRetirement } from './world/retirement.ts';

export interface SimResult {
  /** Undefined if the run passed. */
  readonly failure: SimFailure | undefined;
  /** The trace digest, which is the same for the same plan on every machine. */
  readonly digest: string;
  readonly events: number;
  readonly simulatedMs: number;
  /** Number of acknowledged sends. */
  readonly acknowledged: number;
  /** How often each fault took effect and each other notable event occurred. */
  readonly effects: ReadonlyMap<string, number>;
  /** How often product code reached each of its rare states. */
  readonly marks: ReadonlyMap<MarkName, number>;
  /** The last lines of the human-readable trace. */
  readonly trace: readonly string[];
}

export interface SimulationOptions {
  /** Number of human-readable trace lines to keep. */
  readonly keepLines: number;
  /** Guarantees that are disabled on purpose, to test that the checks detect it. */
  readonly sabotage?: readonly Sabotage[];
}

/** Ends a run whose failure is already recorded. */
class Stopped extends Error {}
class LivenessError extends Error {}

interface WaitOptions {
  /** A counter whose every increase restarts the timeout. */
  readonly progress?: () => number;
  /** Extra time to add to the timeout. */
  readonly moreMs?: number;
}

/** A healed cluster must make progress within this many election timeouts (I27). */
const livenessTimeouts = 40;
/** Extra time for things that do not depend on elections: lease expiry, restarts and polls. */
const slackMs = 15_000;
/** A broker group that is decommissioned during a cooldown needs a second move, which has its own cooldown. */
const retirementMs = 2 * moveCooldownMs;
/** The fraction of runs with a decommission that wait for the whole cooldown. */
const fullCooldownShare = 0.2;
/** Extra time for C60's clients, which poll for a while before they give a message up. */
const accountingMs = 60_000;
const stepMs = 20;
const rareChoiceShare = 0.25;
const lateMs = 2000;
const eventsMax = 4_000_000;
/** Number of events between two comparisons of all brokers. */
const compareEvery = 2000;

/** Runs a plan in four phases: load under faults, recovery of a majority, full recovery, and the checks. Restores and a disaster may follow. */
export class Simulation {
  readonly #plan: SimPlan;
  readonly #trace: Trace;
  readonly #groups: readonly GroupRun[];
  readonly #shared: SharedRun | undefined;
  readonly #sessions: SessionRun | undefined;
  readonly #accounting: AccountingRun | undefined;
  readonly #archive: ArchiveRun | undefined;
  readonly #time: Timeline = { pass: this.#pass.bind(this), until: this.#until.bind(this) };
  /** Each broker group's own topic, and the shared topic. */
  readonly #topics: readonly Pick<GroupRun, 'clients' | 'history'>[];
  /** Functions that stop the readers. */
  readonly #stops: (() => void)[] = [];
  #failure: SimFailure | undefined;

  constructor(plan: SimPlan, { keepLines, sabotage = [] }: SimulationOptions) {
    tuneRuntime();
    this.#plan = plan;
    this.#trace = new Trace(keepLines);
    const onFailure = (error: unknown): void => this.#failed(error);
    this.#groups = GroupRun.of(plan, { trace: this.#trace, sabotage, onFailure });
    const clusters = this.#groups.map((group) => group.cluster);
    this.#shared = SharedRun.of(plan, clusters);
    this.#accounting =
      plan.accounting === true ? new AccountingRun(this.#first.cluster, clusters, plan) : undefined;
    this.#sessions = plan.workloads && new SessionRun(this.#first.cluster, plan);
    const { cluster, hasTrueClocks } = this.#first;
    const { archive } = cluster.world;
    this.#archive = archive && new ArchiveRun(archive, { cluster, hasTrueClocks, time: this.#time });
    this.#topics = this.#shared === undefined ? this.#groups : [...this.#groups, this.#shared];
  }

  async run(): Promise<SimResult> {
    const marks = new Map<MarkName, number>();
    poisonSlabs(true);
    listenToMarks((name) => marks.set(name, (marks.get(name) ?? 0) + 1));
    this.#makeRareChoices();
    try {
      await this.#phases();
      if (this.#failure === undefined) await this.#beginHistories();
    } catch (error) {
      this.#failed(error);
    }
    listenToMarks(undefined);
    decideRareChoices(undefined);
    return {
      failure: this.#failure,
      digest: this.#trace.digest,
      events: this.#loop.executed,
      simulatedMs: Math.round(this.#loop.now / 1000),
      acknowledged: sumOf(this.#topics, ({ history }) => history.acknowledged),
      effects: this.#effects(),
      marks,
      trace: this.#trace.lines,
    };
  }

  /** Each choice has its own random stream, so adding a choice does not change the draws of the others. */
  #makeRareChoices(): void {
    const { choices } = this.#first.cluster;
    const active = new Set<RareChoice>(['smallRetryBlock', ...this.#plan.options.rareChoices]);
    decideRareChoices(
      (choice) => active.has(choice) && choices.stream(`choice ${choice}`).chance(rareChoiceShare),
    );
  }

  async #phases(): Promise<void> {
    const groups = this.#groups;
    for (const { cluster } of groups) for (const node of cluster.nodes) node.start();
    const topics = this.#topics;
    for (const { clients } of topics) clients.createTopic();
    await this.#until('a leader is elected and the topic is created', () =>
      topics.every(({ clients }) => clients.topicMade),
    );
    for (const { clients } of topics) clients.startGroups();
    await this.#until('every consumer group has started consuming', () =>
      topics.every(({ history }) => history.deliveries.allBegun),
    );
    this.#sessions?.begin();
    await this.#until('the optional workloads are prepared', () => this.#sessions?.isIdle ?? true);
    await this.#account('the first messages of C60 are stored', (run) => run.prepare());
    await this.#load();
    for (const group of groups) await this.#recoverMajority(group);
    await this.#recoverAll();
    this.#stopReaders();
    await this.#judge();
  }

  async #judge(): Promise<void> {
    const groups = this.#groups;
    this.#sessions?.compareReplicas();
    this.#failure ??= this.#accounting?.judge();
    const settle = (): Promise<void> => this.#pass(5);
    // Check the shared topic first, because checking a group restarts its brokers if their disks are damaged.
    this.#failure ??= await this.#shared?.judge(settle);
    for (const group of groups) this.#failure ??= await group.judge(settle, groups);
  }

  /** Restores the first broker group from its archive, and then replaces it by a recovery, a failover or a restore. */
  async #beginHistories(): Promise<void> {
    const { recovery = false, failover = false, options } = this.#plan;
    const archive = (await this.#archive?.isInUse()) === true ? this.#archive : undefined;
    await archive?.restoreOriginal();
    const disaster = new Disaster(this.#first.cluster, this.#time, options);
    if (recovery) await forceRecovery(disaster);
    else if (failover) await failOver(disaster);
    else await archive?.takeOver();
    await archive?.restoreAfterWindow();
  }

  async #load(): Promise<void> {
    const { options } = this.#plan;
    const groups = this.#groups;
    this.#first.cluster.network.conditions = options.network;
    this.#stops.push(...groups.map((group) => group.begin()));
    if (this.#shared !== undefined) this.#stops.push(this.#shared.begin());
    this.#accounting?.begin();
    this.#archive?.begin(this.#topics.flatMap(({ clients }) => clients.consumers));
    const histories = this.#topics.map(({ history }) => history);
    for (const { cluster, isToRetire } of groups) if (isToRetire) watchRetirement(cluster, histories);
    await this.#pass(options.loadMs);
  }

  /** A healthy majority must make progress while the rest of the cluster is still broken (I27). */
  async #recoverMajority(group: GroupRun): Promise<void> {
    if (!group.healMajority()) return;
    const { history } = group;
    const before = history.acknowledged;
    await this.#until('a healed majority acknowledges sends', () => history.acknowledged > before);
  }

  #endFaults(): void {
    for (const { injector } of this.#groups) injector.heal(() => true);
    this.#first.cluster.world.archive?.heal();
    for (const group of this.#groups) group.correctClocks();
  }

  async #recoverAll(): Promise<void> {
    const producers = this.#topics.flatMap(({ clients }) => clients.producers);
    const consumers = this.#topics.flatMap(({ clients }) => clients.consumers);
    const repaired = (): boolean => this.#all((group) => group.repaired);
    const converged = (): boolean => repaired() && this.#all(({ cluster }) => cluster.converged);
    const missing = (): number => sumOf(this.#topics, ({ history }) => history.deliveries.missing);
    const progress = (): number => sumOf(this.#topics, ({ history }) => history.deliveries.progress);
    this.#endFaults();
    await this.#until('members whose disk was lost are replaced', repaired);
    await this.#until('time follows the corrected clocks', () =>
      this.#all((group) => group.hasRecoveredTime),
    );
    await this.#slowDisksDown();
    for (const { history } of this.#topics) history.phase('heal');
    for (const producer of producers) producer.stop();
    await this.#until('every send has an outcome', () => producers.every(({ busy }) => !busy));
    for (const consumer of consumers) consumer.forgets = 0;
    this.#sessions?.finish();
    await this.#until('the optional workloads finish', () => this.#sessions?.isIdle ?? true, {
      moreMs: 3 * sessionTimes.holderMs,
      progress: () => this.#sessions?.progress ?? 0,
    });
    await this.#account('the backlogs of C60 are consumed', (run) => run.finish());
    // Consumers that drain a backlog can keep uncommitted entries in the log until they finish.
    await this.#until('all replicas apply the same entries', converged, { progress });
    await this.#until('drained broker groups get no new messages', () => this.#shared?.isSettled ?? true);
    await this.#until('removed brokers learn of their removal', () =>
      this.#all(({ cluster }) => cluster.seats.unaware.length === 0),
    );
    // Routes omit removed brokers. A consumer that kept drawing them would appear stalled.
    const removed = this.#groups.flatMap(({ cluster }) => cluster.removed);
    for (const { clients } of this.#topics) clients.removed = removed;
    await this.#until('every consumer group receives every acknowledged message', () => missing() === 0, {
      progress,
    });
    if (this.#groups.some(({ isToRetire }) => isToRetire)) await this.#retire();
    await this.#account('the first consumers of C60 catch up', (run) => run.startFirstConsumers());
    for (const consumer of consumers) consumer.stop();
    for (const { cluster } of this.#groups) for (const node of cluster.nodes) node.keepEverything();
    // Requests that clients have abandoned may still arrive.
    await this.#pass(lateMs + this.#first.cluster.lateMs);
    await this.#until('the last acknowledgements are applied', converged);
  }

  async #slowDisksDown(): Promise<void> {
    const { slowDisks } = this.#plan;
    if (slowDisks !== undefined) await slowDisksDown(this.#first.cluster, slowDisks, this.#time);
  }

  async #account(what: string, start: (run: AccountingRun) => void): Promise<void> {
    const run = this.#accounting;
    if (run === undefined) return;
    start(run);
    await this.#until(what, () => run.isIdle, { moreMs: accountingMs, progress: () => run.progress });
  }

  /** Consumers are the only clients during the 60-second cooldown, so most runs skip it once no late send can arrive. */
  async #retire(): Promise<void> {
    this.#stopReaders();
    const { cluster: first } = this.#first;
    const skips = !first.choices.stream('full cooldown').chance(fullCooldownShare);
    const fromUs = first.loop.now + (lateMs + first.lateMs) * 1000;
    if (skips) for (const { cluster } of this.#groups) this.#stops.push(skipCooldowns(cluster, fromUs));
    const pace = { loop: first.loop, random: first.choices.stream('blocked decommission'), pauseMs: 2000 };
    for (const group of this.#groups) this.#stops.push(repeat(pace, () => group.unblockDecommission()));
    const isOver = (): boolean => this.#all(({ cluster }) => cluster.hasRetired || !cluster.isToRetire);
    await this.#until('decommissioned broker groups have left the cluster', isOver, { moreMs: retirementMs });
    // A retired broker group serves receives until the gateways learn that it has left.
    if (this.#accounting !== undefined) await this.#pass(lateMs);
    this.#stopReaders();
  }

  #stopReaders(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }

  async #pass(ms: number): Promise<void> {
    const loop = this.#loop;
    // Let pending promises settle first.
    loop.touch();
    await loop.runUntil(loop.now + ms * 1000, () => {
      if (loop.executed % compareEvery === 0) for (const { cluster } of this.#groups) cluster.compare();
      return this.#failure === undefined && loop.executed < eventsMax;
    });
    if (loop.executed >= eventsMax) throw new LivenessError(`more than ${eventsMax} events`);
    if (this.#failure !== undefined) throw new Stopped();
  }

  /** Advances time until the condition holds. Fails if there is no progress within the liveness timeout. */
  async #until(
    what: string,
    so: () => boolean,
    { progress = () => 0, moreMs = 0 }: WaitOptions = {},
  ): Promise<void> {
    const timeoutMs = livenessTimeouts * this.#plan.options.electionTimeoutMs + slackMs + moreMs;
    let reached = progress();
    for (let waitedMs = 0; !so(); waitedMs += stepMs) {
      if (waitedMs > timeoutMs)
        throw new LivenessError(`${what}: timed out after ${timeoutMs} ms; ${this.#describe()}`);
      await this.#pass(stepMs);
      const now = progress();
      if (now > reached) waitedMs = 0;
      reached = now;
    }
  }

  get #first(): GroupRun {
    const [first] = this.#groups;
    assert(first !== undefined, 'a run has a broker group');
    return first;
  }

  get #loop(): EventLoop {
    return this.#first.cluster.loop;
  }

  /** Evaluates the predicate for every broker group without short-circuiting, because some predicates have side effects. */
  #all(so: (group: GroupRun) => boolean): boolean {
    return this.#groups.map(so).every(Boolean);
  }

  #describe(): string {
    return this.#groups.map(({ cluster }) => cluster.describe()).join('; ');
  }

  #effects(): ReadonlyMap<string, number> {
    const all = new Map<string, number>();
    for (const { cluster } of this.#groups)
      for (const [name, count] of cluster.effects) all.set(name, (all.get(name) ?? 0) + count);
    return all;
  }

  #failed(error: unknown): void {
    if (error instanceof Stopped) return;
    this.#failure ??= failureOf(error);
  }
}

/** Converts an error to a failure, whose id is the rule that the message cites. */
export function failureOf(error: unknown): SimFailure {
  const text = error instanceof Error ? error.message : String(error);
  const id =
    error instanceof LivenessError
      ? (/^C\d+/.exec(text)?.[0] ?? 'I27')
      : (/^[A-Z]\d+|(?<=\()[A-Z]\d+(?=\)$)/.exec(text)?.[0] ?? 'INTERNAL');
  const full = id === 'INTERNAL' && error instanceof Error ? (error.stack ?? text) : text;
  return { id, text: full };
}

function sumOf<T>(items: readonly T[], count: (item: T) => number): number {
  return items.reduce((sum, item) => sum + count(item), 0);
}
