import type { ClusterBackend } from '../../gateway/backend.ts';
import { hasLeader } from '../../gateway/forward/every-group.ts';
import { takePlacement } from '../../gateway/operations/placements.ts';
import { formatOf } from '../../gateway/view/formats.ts';
import { moveCooldownMs, homeOf, settled, versionOf } from '../../model/placement.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import type { Situation } from '../../store/leader/placements/dealing.ts';
import type { PlacedTopic } from '../../store/leader/placements/placements.ts';
import type { Leader } from '../../store/leader/leader.ts';
import { BarrierPoller } from './barrier-poller.ts';
import { repairFrontTopic } from '../front-topics.ts';

interface PlacementReconcilerDeps {
  readonly clock: Clock;
  /** The name of the local broker group. */
  readonly group: string;
  readonly backend: Pick<ClusterBackend, 'view' | 'call'>;
}

/** How long a new broker group must have had a leader without interruption before it is assigned slices of existing topics. */
export const steadyMs = 60_000;
const everyMs = 1000;
const responseMs = 1000;
/** The maximum number of topics whose placements are updated concurrently. */
const topicsAtOnce = 8;
const never = new AbortController().signal;

/**
 * The result of sending a topic's placement to another broker group.
 * - `done`: the broker group has applied the placement, and accepts messages for the queues assigned to it.
 * - `failed`: the request failed or timed out.
 * - `away`: the broker group has no leader, so no request was sent.
 */
type DeliveryResult = 'done' | 'failed' | 'away';

/**
 * Moves topic slices between broker groups when a broker group joins the cluster, is drained or is undrained.
 *
 * The leader of the topic's home broker group decides the new placement, and resends it until all of the topic's broker groups
 * have applied it. A 60-second cooldown follows, during which the slices' former owners are still checked for duplicate sends.
 * The same leader then announces that the move is complete. If a placement names a different home, the new home takes over these
 * steps as soon as it receives the placement.
 *
 * Every step is idempotent and the remaining work is derived from the log, so a new leader resumes an unfinished move.
 */
export class PlacementReconciler implements Disposable {
  readonly #deps: PlacementReconcilerDeps;
  readonly #barriers: BarrierPoller;
  #session: Leader | undefined;
  #timer: Scheduled | undefined;
  /** The newest placement version that this leader has delivered to the other broker groups, keyed by topic. */
  readonly #delivered = new Map<string, number>();
  /**
   * The topics that are in the 60-second cooldown after a move. Each entry holds the version of the new placement, and the time
   * at which the cooldown started on this broker's monotonic clock.
   */
  readonly #cooldowns = new Map<string, { readonly version: number; readonly sinceMs: number }>();
  /**
   * When this broker first saw each broker group with a leader, on the monotonic clock. An entry is removed whenever its broker
   * group has no leader, so the map shows how long each broker group has been continuously available.
   */
  readonly #ledSinceMs = new Map<string, number>();

  constructor(deps: PlacementReconcilerDeps) {
    this.#deps = deps;
    this.#barriers = new BarrierPoller(deps);
  }

  /** Starts reconciling when this broker becomes leader. The caller passes undefined to stop when the broker steps down. */
  lead(session: Leader | undefined): void {
    this.#timer?.[Symbol.dispose]();
    this.#session = session;
    this.#delivered.clear();
    this.#cooldowns.clear();
    this.#barriers.lead(session);
    this.#ledSinceMs.clear();
    if (session === undefined) return;
    session.placements.onDecided = (topic) => void this.#follow(session, topic);
    void this.#round(session);
  }

  [Symbol.dispose](): void {
    this.lead(undefined);
  }

  async #round(session: Leader): Promise<void> {
    await forEach(session.placements.moving(), (topic) => this.#follow(session, topic));
    session.barriers.openGone();
    await forEach(session.placements.spreadFrontTopics(), (config) =>
      repairFrontTopic(this.#deps, session, config),
    );
    await this.#fetch(session);
    await this.#deliverMissed(session);
    const situation = this.#situation(session);
    await forEach(session.placements.due(situation), (config) =>
      this.#redistribute(session, config, situation),
    );
    if (session === this.#session)
      this.#timer = this.#deps.clock.after(everyMs, () => void this.#round(session));
  }

  /**
   * Applies missing placements directly from the cluster view, for topics whose home has no leader and so cannot send them. Other
   * broker groups already route by those placements, so this broker group must not wait for the home to recover. Passing an empty
   * `consumers` list is safe, because consumer groups start at the first message of a topic's new queues, and retention keeps
   * those queues until the move is complete.
   */
  async #fetch(session: Leader): Promise<void> {
    const { groups } = this.#deps.backend.view;
    const led = new Set(groups.filter(hasLeader).map(({ name }) => name));
    for (const { topics } of groups)
      for (const config of topics.values()) {
        const { placement } = config;
        if (placement === undefined || led.has(homeOf(placement))) continue;
        if (session.placements.lacks(config.name, placement))
          await new Promise<void>((resolve) =>
            session.placements.take({ config, consumers: [] }, () => resolve()),
          );
      }
  }

  /**
   * Sends the final placement of each completed slice move to the broker groups that missed it. A broker group misses a placement
   * if it has no leader when the move ends, or if it is created later under the name of a lost broker group.
   */
  async #deliverMissed(session: Leader): Promise<void> {
    const shown = new Map(this.#deps.backend.view.groups.map(({ name, topics }) => [name, topics]));
    for (const { brokerGroup, topic } of session.placements.missed(shown))
      await this.#deliverTo(brokerGroup, topic);
  }

  /**
   * Decides a new placement for the topic and immediately sends it to the topic's other broker groups. The update is urgent,
   * because producers are blocked until all of those broker groups have applied the placement. This leader therefore sends the
   * placement itself, even if the placement names another broker group as the topic's home.
   */
  async #redistribute(session: Leader, config: TopicConfig, situation: Situation): Promise<void> {
    if (session !== this.#session || !(await this.#hasArrived(session, config))) return;
    const topic = await new Promise<PlacedTopic | undefined>((resolve) =>
      session.placements.rebalance(config, situation, (outcome) =>
        resolve(outcome.kind === 'done' ? outcome.value : undefined),
      ),
    );
    if (topic !== undefined) await this.#follow(session, topic, true);
  }

  /**
   * Resends the topic's current placement, and returns whether all of the topic's broker groups have applied it. The resend is
   * needed before the next move, because a previous home may have been lost while it was sending the placement. A broker group
   * that skipped a placement would take over queues without fetching their end offsets from the former owner.
   */
  async #hasArrived({ placements }: Leader, config: TopicConfig): Promise<boolean> {
    if ((config.placement?.formerOwners.length ?? 0) === 0) return true;
    const outcomes = await this.#deliver({ config, consumers: [] }, placements.othersOf(config));
    return outcomes.every((outcome) => outcome === 'done') && placements.hasTaken(config.name);
  }

  #situation({ brokerGroups: { known } }: Leader): Situation {
    const { backend, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const led = new Set<string>();
    for (const group of backend.view.groups)
      if (hasLeader(group) && formatOf(group) >= dataFormats.moves) led.add(group.name);
    for (const name of this.#ledSinceMs.keys()) if (!led.has(name)) this.#ledSinceMs.delete(name);
    for (const name of led) if (!this.#ledSinceMs.has(name)) this.#ledSinceMs.set(name, nowMs);
    const isClosed = (name: string): boolean => known.isGone(name) || known.modeOf(name) !== 'open';
    const ready = known.names.filter((name) => led.has(name) && !isClosed(name));
    return {
      isClosed,
      isGone: (name) => known.isGone(name),
      isAway: (name) => !led.has(name) && !known.isGone(name),
      ready,
      steady: ready.filter((name) => nowMs - (this.#ledSinceMs.get(name) ?? nowMs) >= steadyMs),
    };
  }

  /**
   * Sends the topic's placement to the broker groups that need it. If this broker group is the topic's home and the 60-second
   * cooldown has passed, also marks the move as complete.
   * @param isNew whether this leader has just decided the placement
   */
  async #follow(session: Leader, topic: PlacedTopic, isNew = false): Promise<void> {
    const { name, placement } = topic.config;
    if (session !== this.#session || placement === undefined) return;
    const home = homeOf(placement);
    const isHome = home === this.#deps.group;
    // If this broker group is the topic's home or has just decided the placement, send the placement to all of the topic's other
    // broker groups. Otherwise, send it only to the home.
    const others = session.placements
      .othersOf(topic.config)
      .filter((other) => isHome || isNew || other === home);
    if (this.#delivered.get(name) !== placement.version) {
      const outcomes = await this.#deliver(topic, others);
      if (session !== this.#session) return;
      if (outcomes.every((outcome) => outcome === 'done') && session.placements.hasTaken(name))
        this.#delivered.set(name, placement.version);
    }
    if (!isHome || this.#countCooldown(session, topic.config) < moveCooldownMs) return;
    // Deliver the placement again, so that consumer groups created since the move also start consuming the topic's new queues.
    // Broker groups without a leader are skipped.
    const end = { ...topic, config: { ...topic.config, placement: settled(placement) } };
    const outcomes = [...(await this.#deliver(topic, others)), ...(await this.#deliver(end, others))];
    if (outcomes.includes('failed') || session !== this.#session) return;
    await new Promise<void>((resolve) => session.placements.settle(topic, () => resolve()));
    this.#delivered.delete(name);
    this.#cooldowns.delete(name);
  }

  /**
   * Returns how many milliseconds of the topic's cooldown have elapsed, and records that time in the log. The cooldown follows a
   * slice move, and begins when all of the topic's broker groups have applied the new placement.
   *
   * Each leader starts from the value in the log and adds the time measured by its own monotonic clock. No period is counted
   * twice and no wall clock is involved, so the cooldown can end late but never early.
   */
  #countCooldown({ placements }: Leader, config: TopicConfig): number {
    const { name } = config;
    const version = versionOf(config);
    const nowMs = this.#deps.clock.monotonicMs();
    const recordedMs = placements.cooldownElapsedMs(config);
    const cooldown = this.#cooldowns.get(name);
    if (cooldown?.version === version && recordedMs < moveCooldownMs) {
      const elapsedMs = nowMs - cooldown.sinceMs;
      placements.advanceCooldown(config, elapsedMs);
      return elapsedMs;
    }
    if (recordedMs > 0 || this.#delivered.get(name) === version)
      this.#cooldowns.set(name, { version, sinceMs: nowMs - recordedMs });
    return recordedMs;
  }

  #deliver(topic: PlacedTopic, groups: readonly string[]): Promise<readonly DeliveryResult[]> {
    return Promise.all(groups.map((brokerGroup) => this.#deliverTo(brokerGroup, topic)));
  }

  async #deliverTo(brokerGroup: string, topic: PlacedTopic): Promise<DeliveryResult> {
    const { backend, clock } = this.#deps;
    if (!backend.view.groups.some((group) => group.name === brokerGroup && hasLeader(group))) return 'away';
    const limits = { deadlineMs: clock.monotonicMs() + responseMs, signal: never };
    const outcome = await backend.call(takePlacement, { ...topic, brokerGroup }, limits);
    return outcome.kind === 'done' ? 'done' : 'failed';
  }
}

async function forEach<T>(items: Iterable<T>, run: (item: T) => Promise<void>): Promise<void> {
  const remaining = items[Symbol.iterator]();
  const work = async (): Promise<void> => {
    for (let next = remaining.next(); next.done !== true; next = remaining.next()) await run(next.value);
  };
  await Promise.all(Array.from({ length: topicsAtOnce }, work));
}
