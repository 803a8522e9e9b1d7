import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { listSessions } from '../../../src/gateway/operations/session-rows.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import type { ReplicatedState } from '../../../src/store/state.ts';
import type { SimPlan } from '../plan.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sessionTopic as topic } from './calls.ts';
import { SimCrashingWorkers } from './crashing-workers.ts';
import { SimFront } from './front.ts';
import { SimGrowingTopic } from './growing-topic.ts';
import { blockedPerQueue, SimHeldMessages } from './held-messages.ts';
import { Ledger } from './ledger.ts';
import { SimLimitedWorkers } from './limited-workers.ts';
import { SimSubscriber } from './subscriber.ts';
import { SimTransfers } from './transfers.ts';
import { SimMessageGroups } from './message-groups.ts';
import { SimWaitingRetries } from './waiting-retries.ts';
import { SimRedrives } from './redrives.ts';
import { SimMixedFilters } from './mixed-filters.ts';

/** Adds the session workload to a plan. Only the first broker group is kept, because sessions never span broker groups. */
export function withSessions(plan: SimPlan): SimPlan {
  return {
    ...plan,
    further: [],
    sessions: true,
    mixedFilters: plan.seed % 3 === 2,
    limitedWorkers: plan.seed % 4 === 3,
    growingTopic: true,
    redrives: true,
    waitingRetries: plan.seed % 3 === 0,
    crashingWorkers: true,
    ...(plan.seed % 5 === 0 && { options: { ...plan.options, blockedPerQueue } }),
  };
}

/** The session workload of a run: fronts that publish and take over sessions, a subscriber, atomic transfers and message groups (C30 to C35, C52). */
export class SessionRun {
  /** Whether the work that `begin` or `finish` started has ended. */
  isIdle = true;
  readonly #cluster: SimCluster;
  readonly #ledger = new Ledger();
  readonly #calls: Calls;
  readonly #subscriber: SimSubscriber;
  readonly #fronts: readonly SimFront[];
  readonly #transfers: SimTransfers;
  readonly #groups: SimMessageGroups;
  readonly #growing: SimGrowingTopic | undefined;
  readonly #redrives: SimRedrives | undefined;
  readonly #retries: SimWaitingRetries | undefined;
  readonly #workers: SimCrashingWorkers | undefined;
  readonly #filters: SimMixedFilters | undefined;
  readonly #limited: SimLimitedWorkers | undefined;
  readonly #held: SimHeldMessages | undefined;
  #load: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(cluster: SimCluster, plan: SimPlan) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'session admin');
    this.#subscriber = new SimSubscriber(cluster, this.#ledger);
    this.#transfers = new SimTransfers(cluster);
    this.#groups = new SimMessageGroups(cluster);
    this.#growing = plan.growingTopic === true ? new SimGrowingTopic(cluster) : undefined;
    this.#redrives = plan.redrives === true ? new SimRedrives(cluster) : undefined;
    this.#retries = plan.waitingRetries === true ? new SimWaitingRetries(cluster) : undefined;
    this.#workers = plan.crashingWorkers === true ? new SimCrashingWorkers(cluster) : undefined;
    this.#filters =
      plan.mixedFilters === true
        ? new SimMixedFilters(cluster, plan.seed % 4 === 0 ? 'FIFO' : 'NORMAL')
        : undefined;
    this.#limited = plan.limitedWorkers === true ? new SimLimitedWorkers(cluster) : undefined;
    this.#held = plan.options.blockedPerQueue === undefined ? undefined : new SimHeldMessages(cluster);
    this.#fronts = ['front0', 'front1'].map((name) => new SimFront(cluster, this.#ledger, name));
  }

  /** Creates the topic and the subscriber's session, and then starts the load. */
  begin(): void {
    this.#start(async () => {
      const config = { name: topic, type: 'NORMAL', queues: 1, permission: 'READ_WRITE' } as const;
      await this.#calls.done(createTopic, () => config);
      while (!this.#subscriber.hasSubscribed) await this.#subscriber.visit();
      await this.#transfers.prepare();
      await this.#groups.prepare();
      await this.#redrives?.prepare();
      this.#load = Promise.all([
        this.#redrives?.run(),
        this.#retries?.run(),
        this.#groups.run(),
        this.#growing?.run(),
        this.#held?.run(),
        this.#workers?.run(),
        this.#filters?.run(),
        this.#limited?.run(),
        this.#transfers.run(),
        ...this.#fronts.map((front) => front.run()),
        this.#repeat(4000, () => this.#subscriber.visit()),
        this.#repeat(200, () => this.#subscriber.readRetained()),
      ]).catch((error: unknown) => this.#cluster.fail(error));
    });
  }

  /** Stops the load, waits until the leader has disconnected the abandoned sessions, and checks the topic's messages. */
  finish(): void {
    this.#isStopped = true;
    for (const front of this.#fronts) front.stop();
    this.#transfers.stop();
    this.#limited?.stop();
    this.#groups.stop();
    this.#growing?.stop();
    this.#held?.stop();
    this.#redrives?.stop();
    this.#retries?.stop();
    this.#workers?.stop();
    this.#filters?.stop();
    this.#start(async () => {
      await this.#load;
      const request = { topic, prefix: '', state: 'any', after: '', limit: 100 } as const;
      const list = async (): Promise<boolean> => {
        const { sessions } = await this.#calls.done(listSessions, () => request);
        return sessions.every(({ broker, hasWill }) => broker === '' && !hasWill);
      };
      while (!(await list())) await this.#calls.sleep(500);
      await this.#subscriber.catchUp();
      this.#ledger.check();
    });
  }

  /** Replicas that have applied the same entries hold the same rows, whether they replayed, loaded a checkpoint or were seeded. */
  compareReplicas(): void {
    const byIndex = new Map<number, unknown>();
    for (const { id, replica } of this.#cluster.members) {
      if (replica === undefined) continue;
      const { state } = replica.store;
      const rows = rowsOf(state);
      const others = byIndex.get(state.appliedIndex) ?? rows;
      assert(isDeepStrictEqual(rows, others), `${id} has different sessions or retained messages (C19)`);
      byIndex.set(state.appliedIndex, rows);
    }
  }

  async #repeat(pauseMsMax: number, act: () => Promise<unknown>): Promise<void> {
    const random = this.#cluster.choices.stream(`pauses up to ${pauseMsMax}`);
    while (!this.#isStopped) {
      await act();
      await this.#calls.sleep(random.below(pauseMsMax));
    }
  }

  #start(work: () => Promise<void>): void {
    this.isIdle = false;
    work().then(
      () => (this.isIdle = true),
      (error: unknown) => this.#cluster.fail(error),
    );
  }
}

function rowsOf({ sessions, retained }: ReplicatedState): unknown {
  const views = [...sessions.of(topic)].map(([name, row]) => [name, sessions.view(row)] as const);
  return [new Map(views), retained.of(topic), sessions.bytes, retained.bytes];
}
