import { assert } from '../../src/errors/flotilla-error.ts';
import { ownersOf, placed } from '../../src/model/placement.ts';
import { slicesOf } from '../../src/model/topics.ts';
import { judgeShared, type SimFailure } from './oracles/judge.ts';
import type { Choices } from './choices.ts';
import type { FaultKind } from './fault-kinds.ts';
import type { SimPlan } from './plan.ts';
import { SimClients } from './world/clients.ts';
import { queueIdsIn, type SimTopic } from './world/topic.ts';
import type { SimCluster } from './world/cluster.ts';
import { SimHistory } from './world/history.ts';
import { watchOutages } from './world/outages.ts';
import { SimStatusReader } from './world/status-reader.ts';

/** The shared topic needs few producers, because each group's own topic also has load. */
const producersMax = 2;
/** The topic moves or grows within this time after the load begins. */
const movesWithinMs = 2000;

/** The topic that all broker groups of a run share, with its clients and history. */
export class SharedRun {
  readonly history: SimHistory;
  readonly clients: SimClients;
  readonly #first: SimCluster;
  readonly #clusters: readonly SimCluster[];
  readonly #topic: SimTopic;
  readonly #queues: number;
  /** The factor by which the topic's queue count grows in this run. */
  readonly #growth: number;
  /** Whether a broker group is drained in this run, which also moves slices. */
  readonly #isDrained: boolean;

  private constructor(
    { options, faults, further = [] }: SimPlan,
    first: SimCluster,
    clusters: readonly SimCluster[],
  ) {
    const groups = clusters.map(({ group }) => group);
    this.#first = first;
    this.#clusters = clusters;
    const has = (wanted: FaultKind): boolean =>
      [faults, ...further.map((group) => group.faults)].some((own) =>
        own.some(({ kind }) => kind === wanted),
      );
    const type = drawType(first.choices, has);
    // The admin API, which the simulation bypasses, refuses a FIFO topic with fewer queues than broker groups.
    const queues = type === 'FIFO' ? Math.max(options.queues, groups.length) : options.queues;
    const placement = placed(groups, 1, slicesOf({ type, queues }));
    assert(ownersOf(placement).length === groups.length, 'every broker group of a new topic owns a slice');
    this.#topic = { name: 'shared', type, suffix: '-shared', placement };
    this.#queues = queues;
    this.#isDrained = has('drainGroup') || has('decommission');
    // Do not combine growth with a drain, because the drained group would keep its queues for the 60-second cooldown.
    const grows = type === 'FIFO' && !this.#isDrained;
    this.#growth = grows ? first.choices.stream('growth').pick([1, 2, 3]) : 1;
    this.history = new SimHistory(first.loop);
    const producers = Math.min(options.producers, producersMax);
    this.clients = new SimClients(first, this.history, { ...options, queues, producers }, this.#topic);
  }

  /** Returns undefined if the run has only one broker group, or has no gateways to route a shared topic. */
  static of(plan: SimPlan, clusters: readonly SimCluster[]): SharedRun | undefined {
    const [first, ...others] = clusters;
    if (first === undefined || others.length === 0 || !plan.options.forwarding) return undefined;
    return new SharedRun(plan, first, clusters);
  }

  /**
   * Starts the load and the readers.
   * @returns a function that stops the readers
   */
  begin(): () => void {
    const { history, clients } = this;
    history.phase('load');
    clients.startLoad();
    const queueIds = this.#clusters.flatMap((_, part) => this.#queueIdsIn(part));
    if (this.#growth > 1) this.#addQueues();
    else if (!this.#isDrained) this.#moveSlices();
    const stops = [
      new SimStatusReader(this.#first, history, { ...this.#topic, queueIds }).start(),
      ...this.#clusters.map((cluster) => watchOutages(cluster, history)),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  /** Returns the ids of all queues that may exist at the end of the run. */
  #queueIdsIn(part: number): readonly number[] {
    return queueIdsIn(part, this.#queues * this.#growth);
  }

  #addQueues(): void {
    const { loop, choices } = this.#first;
    const atMs = choices.stream('moves').below(movesWithinMs);
    loop.schedule(atMs * 1000, undefined, () => this.clients.growTopic(this.#queues * this.#growth));
  }

  /** Moves the slices only once, because the load is shorter than the 60-second cooldown. */
  #moveSlices(): void {
    const { loop, choices } = this.#first;
    const random = choices.stream('moves');
    const groups = this.#clusters.map(({ group }) => group);
    const first = random.below(groups.length);
    const wanted = [...groups.slice(first), ...groups.slice(0, first)].slice(
      0,
      1 + random.below(groups.length - 1),
    );
    loop.schedule(random.below(movesWithinMs) * 1000, undefined, () => this.clients.spreadTopic(wanted));
  }

  /** Whether no drained broker group still owns slices. */
  get isSettled(): boolean {
    const drained = this.#clusters.filter(({ isDrained }) => isDrained).map(({ group }) => group);
    return this.#clusters.every(({ leader }) => {
      const placement = leader?.replica?.store.topics.get(this.#topic.name)?.placement;
      return placement !== undefined && !ownersOf(placement).some((owner) => drained.includes(owner));
    });
  }

  /** @param settle advances simulated time */
  async judge(settle: () => Promise<void>): Promise<SimFailure | undefined> {
    this.history.phase('drain');
    const parts = this.#clusters.map((cluster, part) => ({
      cluster,
      topic: this.#topic.name,
      queueIds: this.#queueIdsIn(part),
      settle,
    }));
    return judgeShared(this.history, parts);
  }
}

function drawType(choices: Choices, has: (kind: FaultKind) => boolean): SimTopic['type'] {
  // Decommissioning migrates delayed messages. Their delivery times can be checked only if clocks do not jump.
  const mayWait = has('decommission') && !has('wallJump') && !has('wrongClocks');
  if (mayWait && choices.stream('delays in the shared topic').chance(0.5)) return 'DELAY';
  // Sends to a FIFO topic never fall back to another broker group, so avoid FIFO if a group is lost.
  return !has('loseGroup') && choices.stream('type of the shared topic').chance(0.5) ? 'FIFO' : 'NORMAL';
}
