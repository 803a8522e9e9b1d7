import { InvariantError } from '../../../src/errors/flotilla-error.ts';
import type { Sabotage } from '../../../src/config/types.ts';
import { toIndex, type Message } from '../../../src/raft/core/types.ts';
import type { Choices } from '../choices.ts';
import type { EventLoop } from '../event-loop.ts';
import type { SimNetwork } from '../platform/sim-network.ts';
import type { SimStreams } from '../platform/sim-streams.ts';
import type { SimTransport, Wiring } from '../platform/sim-transport.ts';
import { AgreementOracle } from '../oracles/agreement.ts';
import { PromiseOracle } from '../oracles/promises.ts';
import { hasSeat, SafetyOracle } from '../oracles/safety.ts';
import { choicesOf, type SimPlan } from '../plan.ts';
import type { Trace } from '../trace.ts';
import { clusterName } from './node-config.ts';
import { SimNode, type NodeDeps } from './node.ts';
import { Seats } from './seats.ts';
import { SimWorld } from './world.ts';

export interface ClusterWatch {
  readonly trace: Trace;
  readonly sabotage: readonly Sabotage[];
  readonly onFailure: (error: unknown) => void;
}

/** A broker group's position in a run. */
export interface GroupPlace {
  readonly world: SimWorld;
  /** The group's number, starting at 0. */
  readonly number: number;
  readonly choices: Choices;
}

function alone(plan: SimPlan): GroupPlace {
  const choices = choicesOf(plan, 0);
  return { world: new SimWorld(choices, plan), number: 0, choices };
}

/** The brokers of one broker group and their environment, monitored by the oracles. */
export class SimCluster {
  /** Name of the broker group. */
  readonly group: string;
  readonly world: SimWorld;
  readonly loop: EventLoop;
  readonly choices: Choices;
  readonly network: SimNetwork;
  readonly streams: SimStreams;
  readonly nodes: SimNode[];
  readonly trace: Trace;
  /** Whether an operator has drained the group, so that new messages go to other groups. */
  isDrained = false;
  /** Whether an operator is decommissioning the group. */
  isToRetire = false;
  /** How often each fault took effect and each other notable event occurred. */
  readonly effects = new Map<string, number>();
  readonly seats: Seats;
  /** One-time callbacks for the next message of each kind. They inject faults at moments that random timing rarely hits. */
  readonly traps = new Map<Message['kind'], (message: Message) => void>();
  /** Whether `routed` omits the removed brokers, as real routes do. Until then, clients act as if their routes were stale. */
  omitsRemoved = false;
  readonly #safety: SafetyOracle;
  readonly #number: number;
  readonly #plan: SimPlan;
  readonly #sabotage: readonly Sabotage[];
  readonly #promises = new PromiseOracle();
  #agreement = new AgreementOracle();
  #abandoned: readonly SimNode[] = [];
  readonly #onFailure: (error: unknown) => void;

  constructor(plan: SimPlan, watch: ClusterWatch, { world, number, choices }: GroupPlace = alone(plan)) {
    this.group = `g${number}`;
    this.world = world;
    this.loop = world.loop;
    this.choices = choices;
    this.#number = number;
    this.#plan = plan;
    this.#sabotage = watch.sabotage;
    this.trace = watch.trace;
    this.#onFailure = watch.onFailure;
    this.network = world.network;
    this.streams = world.streams;
    if (number === 0) this.network.onEffect = (effect) => this.effect(effect);
    this.nodes = this.#initialMembers.map((id, i) => {
      const node = this.#makeNode(id, false);
      node.hardware.setDrift(plan.options.drift[i] ?? 0, this.loop.now);
      return node;
    });
    this.#safety = new SafetyOracle(this.nodes);
    this.seats = new Seats(this.nodes, this.#safety);
  }

  /** The highest index that was ever committed. */
  get commit(): number {
    return this.#safety.commit;
  }

  /** The broker that considers itself leader in the highest term. */
  get leader(): SimNode | undefined {
    let newest: { node: SimNode; term: number } | undefined;
    for (const node of this.#watched) {
      const soft = node.replica?.node.soft;
      if (soft?.role !== 'leader' || (newest !== undefined && newest.term > soft.term)) continue;
      newest = { node, term: soft.term };
    }
    return newest?.node;
  }

  /** The brokers that match a member of the leader's configuration by name and disk id. */
  get members(): readonly SimNode[] {
    const members = this.leader?.replica?.node.status().config.members ?? [];
    return this.nodes.filter((node) => members.some((member) => hasSeat(node, member)));
  }

  /** The brokers that know that they were removed. */
  get removed(): readonly string[] {
    return this.nodes.flatMap(({ id, replica }) => (replica?.membership === 'removed' ? [id] : []));
  }

  /** The brokers that clients call. */
  get routed(): readonly string[] {
    const omitted = this.omitsRemoved ? this.removed : [];
    return this.nodes.map(({ id }) => id).filter((id) => !omitted.includes(id));
  }

  /** Whether every entry is committed, applied and durable on all members, and each log starts at the applied floor. */
  get converged(): boolean {
    const status = this.leader?.replica?.node.status();
    if (status === undefined || status.commit !== status.last) return false;
    return this.members.every(({ replica }) => {
      if (replica?.node.applied !== status.commit) return false;
      const { durable, floor } = replica.node.status();
      return durable === status.last && floor === replica.store.state.floor.index;
    });
  }

  /** Whether any of the group's brokers knows that the group has left the cluster. */
  get hasRetired(): boolean {
    return this.nodes.some(({ replica }) => replica?.membership === 'retired');
  }

  /** The time in ms until all messages held by clogged links have been released, even if the links were healed. */
  get lateMs(): number {
    return Math.max(0, Math.ceil((this.network.clogsEndUs - this.loop.now) / 1000));
  }

  node(id: string): SimNode {
    const node = this.#find(id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  /** Adds a machine with an empty disk, whose broker will join the group. */
  addNode(site?: string): SimNode {
    const node = this.#makeNode(this.#nameOf(this.nodes.length), true, site);
    this.nodes.push(node);
    return node;
  }

  /** Sets the brokers that are lost for good. They may keep running and committing, but the oracles ignore them. */
  abandon(nodes: readonly SimNode[]): void {
    this.#abandoned = nodes;
  }

  /** Reports to the oracles that all other disks are lost, so that a recovery may reuse log indexes and configuration versions. */
  continueFrom(survivor: SimNode): void {
    this.#safety.continueFrom(survivor);
    this.#agreement = new AgreementOracle();
  }

  /** Fails the run. */
  fail(error: unknown): void {
    this.#onFailure(error);
  }

  /** Calls `run`, and fails the simulation if it throws. */
  guard(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.fail(error);
    }
  }

  effect(name: string): void {
    this.effects.set(name, (this.effects.get(name) ?? 0) + 1);
    this.trace.line(this.loop.now, () => `* ${name}`);
  }

  /** Runs the checks that are too expensive to run after every event. */
  compare(): void {
    this.#agreement.check(this.#watched);
  }

  describe(): string {
    return this.nodes
      .map(({ id, replica }) => {
        if (replica === undefined) return `${id} down`;
        const { membership } = replica;
        const { role, term, last, durable, commit, applied } = replica.node.status();
        return `${id} ${role} (${membership}) term ${term} last ${last} durable ${durable} commit ${commit} applied ${applied}`;
      })
      .join('; ');
  }

  get #watched(): readonly SimNode[] {
    const abandoned = this.#abandoned;
    return abandoned.length === 0 ? this.nodes : this.nodes.filter((node) => !abandoned.includes(node));
  }

  get #initialMembers(): readonly string[] {
    return Array.from({ length: this.#plan.options.nodes }, (_, i) => this.#nameOf(i));
  }

  /** Returns b0, b1, ... in the first broker group, c0, c1, ... in the second, and so on. */
  #nameOf(number: number): string {
    return `${String.fromCharCode('b'.charCodeAt(0) + this.#number)}${number}`;
  }

  #makeNode(id: string, join: boolean, site?: string): SimNode {
    const { options } = this.#plan;
    const preferredLeader =
      options.preferredLeader === null ? undefined : this.#nameOf(options.preferredLeader);
    const { group } = this;
    const identity = {
      id,
      cluster: clusterName,
      group,
      archive: this.world.archive?.attach(id, group),
      members: this.#initialMembers,
      join,
      site,
      preferredLeader,
      sabotage: this.#sabotage,
    };
    const addresses = (): ReadonlyMap<string, string> =>
      new Map(this.nodes.map((node) => [node.id, node.address]));
    const node = new SimNode({ ...options, ...identity, addresses }, this.#deps());
    this.world.servers.set(id, node);
    return node;
  }

  #find(id: string): SimNode | undefined {
    return this.nodes.find((node) => node.id === id);
  }

  #deps(): NodeDeps {
    const { loop, choices } = this;
    return {
      loop,
      choices,
      wiring: this.#wiring(),
      streams: this.streams,
      nameServer: this.world.nameServer,
      events: {
        started: (node) => this.#started(node),
        ended: (node, error) => this.#ended(node, error),
        effect: (effect) => this.effect(effect),
      },
    };
  }

  #wiring(): Wiring {
    return {
      network: this.network,
      endpoint: (peer) => this.#find(peer)?.transport,
      run: (peer, task) => {
        const target = this.#find(peer);
        target?.run(() => {
          const { transport } = target;
          if (transport === undefined) return;
          this.loop.touch();
          this.guard(() => task(transport));
        });
      },
      onSend: (from, message) => this.#onSend(from, message),
      after: (ms, run) => void this.loop.schedule(ms * 1000, undefined, run),
    };
  }

  #started(node: SimNode): void {
    const { replica } = node;
    if (replica === undefined) return;
    const number = Number(node.id.slice(1));
    this.trace.line(this.loop.now, () => `${node.id} starts`);
    let commit = replica.log.floor.index;
    this.#watchFloor(node);
    const setCommit = replica.log.setCommit.bind(replica.log);
    replica.log.setCommit = (index) => {
      setCommit(index);
      this.trace.note('commit', number, index);
      const from = Math.max(commit, replica.log.floor.index) + 1;
      if (!this.#abandoned.includes(node))
        this.guard(() => this.#safety.onCommit(node, toIndex(from), index));
      commit = index;
    };
    replica.node.soft$.subscribe(({ role, term, leader }) => {
      this.trace.note(role, number, term);
      this.trace.line(this.loop.now, () => `${node.id} is ${role} in term ${term}, leader ${leader ?? '-'}`);
      if (role !== 'leader' || this.#abandoned.includes(node)) return;
      this.effect('leader elected');
      this.guard(() => this.#safety.onLeader(node, term));
    });
  }

  #watchFloor(node: SimNode): void {
    const { replica } = node;
    if (replica === undefined) return;
    const notify = replica.node.notify.bind(replica.node);
    replica.node.notify = (news) => {
      if (news.kind === 'floorAdvanced') this.effect('floor advanced');
      notify(news);
    };
  }

  /** Handles a process exit. Peers may be notified, and the process is restarted after a random delay. */
  #ended(node: SimNode, error: Error | undefined): void {
    this.trace.note('ended', Number(node.id.slice(1)), this.loop.now);
    this.trace.line(this.loop.now, () => `${node.id} ends: ${error?.message ?? 'killed'}`);
    if (error instanceof InvariantError) this.#onFailure(error);
    if (error !== undefined) this.effect('process exited');
    const random = this.choices.stream(`end of ${node.id}`);
    for (const other of this.nodes) if (other !== node) this.#notifyOfExit(other, node);
    this.loop.schedule(1000 * random.pick([10, 100, 1000, 2000]), undefined, () => node.start());
  }

  #notifyOfExit(other: SimNode, ended: SimNode): void {
    // The name seeds the stream, so changing it changes the run of every seed.
    const random = this.choices.stream(`${other.id} hears of ${ended.id}`);
    if (random.chance(0.3)) return;
    const gone = random.chance(0.5);
    this.loop.schedule(random.below(100_000), undefined, () => {
      // A refused connection is possible only if the process has not restarted yet.
      if (gone && ended.up) return;
      other.run(() => this.guard(() => other.transport?.broke(ended.id, gone)));
    });
  }

  #onSend(from: SimTransport, message: Message): void {
    this.trace.note(message.kind, this.loop.now, message.term);
    this.guard(() => this.#promises.onSend(this.node(from.self.id), message));
    if (this.traps.size === 0) return;
    const trap = this.traps.get(message.kind);
    this.traps.delete(message.kind);
    trap?.(message);
  }
}
