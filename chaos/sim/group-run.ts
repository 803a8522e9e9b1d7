import { canRepairEachOther } from './faults/log-damage.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { setGroupMode } from './faults/group-mode.ts';
import { Injector } from './faults/injector.ts';
import { judge, type SimFailure } from './oracles/judge.ts';
import { choicesOf, type SimPlan } from './plan.ts';
import { SimClients } from './world/clients.ts';
import { queueIdsIn, topicOf, type SimTopic } from './world/topic.ts';
import { SimCluster, type ClusterWatch, type GroupPlace } from './world/cluster.ts';
import { SimHistory } from './world/history.ts';
import type { SimNode } from './world/node.ts';
import { Operator } from './world/operator.ts';
import { readIndexes } from './world/reader.ts';
import { SimStatusReader } from './world/status-reader.ts';
import { SimWorld } from './world/world.ts';
import { correctClock } from './faults/wrong-clocks.ts';
import { keepsTrueTime } from './oracles/time.ts';
import type { FaultKind } from './fault-kinds.ts';

/** One broker group in a run, with its operator, fault injector, clients and history. */
export class GroupRun {
  readonly cluster: SimCluster;
  readonly history: SimHistory;
  readonly clients: SimClients;
  readonly injector: Injector;
  readonly #operator: Operator;
  readonly #plan: SimPlan;

  constructor(plan: SimPlan, watch: ClusterWatch, place: GroupPlace) {
    const { options } = plan;
    this.#plan = plan;
    this.cluster = new SimCluster(plan, watch, place);
    this.#operator = new Operator(this.cluster, options.electionTimeoutMs);
    this.history = new SimHistory(this.cluster.loop);
    this.clients = new SimClients(this.cluster, this.history, options);
    this.injector = new Injector(this.cluster, this.#operator, this.clients.names);
  }

  /** Creates all broker groups of a plan in one shared world. */
  static of(plan: SimPlan, watch: ClusterWatch): readonly GroupRun[] {
    const { options, further = [] } = plan;
    const choices = choicesOf(plan, 0);
    const world = new SimWorld(choices, plan);
    const first = new GroupRun(plan, watch, { world, number: 0, choices });
    const others = further.map(({ nodes, faults }, i) => {
      const own = { ...plan, faults, options: { ...options, nodes, preferredLeader: null } };
      return new GroupRun(own, watch, { world, number: i + 1, choices: choicesOf(plan, i + 1) });
    });
    return [first, ...others];
  }

  get #ownTopic(): SimTopic & { readonly queueIds: readonly number[] } {
    return { ...topicOf(this.cluster.group), queueIds: queueIdsIn(0, this.#plan.options.queues) };
  }

  /** Whether the group is decommissioned in this run. */
  get isToRetire(): boolean {
    return this.#has('decommission');
  }

  /**
   * Starts the load, the readers and the faults.
   * @returns a function that stops the readers
   */
  begin(): () => void {
    const { cluster, history, clients } = this;
    history.phase('load');
    clients.startLoad();
    const stopReaders =
      this.#plan.readers === false
        ? []
        : [readIndexes(cluster), new SimStatusReader(cluster, history, this.#ownTopic).start()];
    this.injector.schedule(this.#plan.faults);
    const { upgradeAtMs = Infinity, loadMs } = this.#plan.options;
    if (upgradeAtMs < loadMs)
      cluster.loop.schedule(upgradeAtMs * 1000, undefined, () => this.#operator.upgrade());
    return () => {
      for (const stop of stopReaders) stop();
    };
  }

  /** Does what the progress report of a blocked decommission advises. */
  unblockDecommission(): void {
    const leader = this.cluster.leader?.replica?.leader;
    if (leader === undefined || !this.#operator.idle) return;
    if (leader.relocationSource.format < dataFormats.newest) this.#operator.upgrade();
    else if (leader.relocationSource.problem.includes('--stored evict'))
      setGroupMode(this.cluster, 'leaving', 'evict');
  }

  /** Heals a majority and crashes some of the other brokers. Returns whether the group must now make progress (I27). */
  healMajority(): boolean {
    const { nodes, seats, choices } = this.cluster;
    const random = choices.stream('core');
    const drawn = [...nodes];
    const core: SimNode[] = [];
    while (!seats.decide(core) && drawn.length > 0) {
      const [node] = drawn.splice(random.below(drawn.length), 1);
      if (node !== undefined && seats.counts(node)) core.push(node);
    }
    // A broker that was down while another's disk was replaced ignores that broker until a third one becomes leader (R0).
    const acceptEachOther = core.every((a) => core.every((b) => !seats.rejects(a, b)));
    if (!acceptEachOther) {
      this.cluster.effect('majority members reject each other');
      return false;
    }
    // A rolled-back voter counts only in a unanimous election (R78).
    if (core.some(({ mayWait }) => mayWait)) return false;
    if (this.cluster.effects.has('rot')) {
      if (!canRepairEachOther(core)) return false;
      this.cluster.effect('a majority must repair itself');
    }
    this.injector.heal((id) => core.some((node) => node.id === id));
    for (const node of nodes) if (!core.includes(node) && random.chance(0.5)) node.crash();
    return true;
  }

  /** Ends the fault `wrongClocks`. After a `wallJump`, a broker may still be ignoring a forward jump, so it restarts. */
  correctClocks(): void {
    if (this.#has('wrongClocks'))
      for (const node of this.cluster.nodes) correctClock(node, this.#has('wallJump'));
  }

  get hasTrueClocks(): boolean {
    return !this.#has('wrongClocks') && !this.#has('wallJump');
  }

  get hasRecoveredTime(): boolean {
    return !this.#has('wrongClocks') || keepsTrueTime(this.cluster);
  }

  #has(fault: FaultKind): boolean {
    return this.#plan.faults.some(({ kind }) => kind === fault);
  }

  /** Whether no member is left to replace. Each read may start another repair, because a new leader may also have to hand over. */
  get repaired(): boolean {
    if (this.#operator.idle && this.cluster.seats.needsRepair) this.#operator.repair();
    return this.#operator.idle;
  }

  /** @param settle advances simulated time */
  async judge(settle: () => Promise<void>, groups: readonly GroupRun[]): Promise<SimFailure | undefined> {
    const { cluster, history } = this;
    for (const { f, ph, node } of history.events)
      if (f === 'send' && ph === 'ok' && !cluster.nodes.some(({ id }) => id === node))
        cluster.effect('stored through another broker group');
    history.phase('drain');
    const { name: topic, queueIds } = this.#ownTopic;
    const holders = cluster.leader?.replica?.store.topics.get(topic)?.placement?.groups ?? [];
    const moved = groups.flatMap(({ cluster: other }) => {
      const part = holders.indexOf(other.group);
      return part > 0 ? [{ cluster: other, queueIds: queueIdsIn(part, this.#plan.options.queues) }] : [];
    });
    return judge({ cluster, history, topic, queueIds, settle }, moved);
  }
}
