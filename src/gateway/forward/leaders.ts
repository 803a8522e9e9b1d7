import type { Outcome } from '../../errors/outcome.ts';
import type { BrokerGroupLeader } from '../../store/leader/leader.ts';
import { noticeCode, type LeaderHint } from './frames.ts';
import { ForwardLink, type LinkReply } from './link.ts';
import type { AnyOperation } from '../operations/operation.ts';
import type { ForwardLimits, RouterPlatform } from './service-deps.ts';
import type { BrokerGroupInfo, ClusterView } from '../../model/cluster.ts';

/**
 * A broker group's leader, in this process or remote, to which the gateway can send requests. Each leader has exactly one
 * `Target` object, so callers compare targets by identity.
 */
export interface Target {
  /** Whether the leader's process is reachable and running, even if its requests are slow. */
  readonly isResponsive: boolean;
  /**
   * Sends a request to the leader. Returns a function that withdraws the request. That function returns true if the request
   * definitely never reached the leader.
   */
  run(operation: AnyOperation, request: unknown, reply: LinkReply): () => boolean;
  notify(code: number, clientId: string): void;
}

interface LeadersDeps {
  readonly platform: Pick<RouterPlatform, 'clock' | 'dial'>;
  readonly view: () => ClusterView;
  readonly localLeader: (group: string) => BrokerGroupLeader | undefined;
  readonly selfName: string | undefined;
  readonly limits: ForwardLimits;
  /** Called when a broker's report of the leader of `group` is more recent than the cluster view. */
  readonly onHint: (group: string) => void;
}

class LocalTarget implements Target {
  readonly isResponsive = true;
  readonly leader: BrokerGroupLeader;

  constructor(leader: BrokerGroupLeader) {
    this.leader = leader;
  }

  run(operation: AnyOperation, request: unknown, reply: LinkReply): () => boolean {
    const cancel = this.leader.run(operation, request, (outcome: Outcome<unknown>) =>
      reply(outcome, undefined),
    );
    return () => {
      cancel?.();
      return false;
    };
  }

  notify(code: number, clientId: string): void {
    if (code === noticeCode.clientGone) this.leader.clientGone(clientId);
    else this.leader.clientAlive(clientId);
  }
}

class RemoteTarget implements Target {
  readonly link: ForwardLink;
  readonly key: string;

  constructor(key: string, link: ForwardLink) {
    this.key = key;
    this.link = link;
  }

  get isResponsive(): boolean {
    return this.link.isResponsive;
  }

  run(operation: AnyOperation, request: unknown, reply: LinkReply): () => boolean {
    const id = this.link.request(operation, request, reply);
    return () => this.link.withdraw(id);
  }

  notify(code: number, clientId: string): void {
    this.link.notify(code, clientId);
  }
}

/**
 * Tracks the leader of each broker group, and owns the streams on which requests are forwarded to remote leaders. A remote
 * leader's name comes from the cluster view, or from a broker's report (a hint) if the report is more recent. While a broker
 * group's leader is unknown, this class asks its brokers in turn.
 */
export class Leaders {
  readonly #deps: LeadersDeps;
  readonly #hints = new Map<string, LeaderHint>();
  readonly #local = new Map<string, LocalTarget>();
  readonly #remote = new Map<string, RemoteTarget>();
  /** The links on which a `whoLeads` query is still waiting for a response. */
  readonly #probed = new Set<ForwardLink>();
  #probeTurn = 0;

  constructor(deps: LeadersDeps) {
    this.#deps = deps;
  }

  /** Returns the broker group's current leader, or undefined if no leader is known. */
  target(groupName: string): Target | undefined {
    const local = this.#deps.localLeader(groupName);
    if (local !== undefined) return this.#localTarget(groupName, local);
    this.#local.delete(groupName);
    const group = this.#deps.view().groups.find(({ name }) => name === groupName);
    if (group === undefined) return undefined;
    const name = this.#leaderName(group);
    // The cluster view may still name this broker as the leader after it has stepped down.
    if (name === undefined || name === this.#deps.selfName) return undefined;
    const address = group.brokers.find((broker) => broker.name === name)?.peerAddress;
    return address === undefined ? undefined : this.#remoteTarget(groupName, address);
  }

  /**
   * Records the leader that a broker reported, if the report is newer than the cluster view and all earlier reports. A stale
   * report is ignored, because it must not trigger a retry.
   */
  learn(group: string, hint: LeaderHint): void {
    const viewed = this.#deps.view().groups.find(({ name }) => name === group);
    if (hint.leader === undefined || hint.term <= (this.#hints.get(group)?.term ?? -1)) return;
    if (viewed !== undefined && !isNewer(hint, viewed)) return;
    this.#hints.set(group, hint);
    this.#deps.onHint(group);
  }

  /**
   * Asks the broker group's next broker, in round-robin order, to name the leader. Does nothing if the previous query to that
   * broker is still pending, because its response will be used whenever it arrives.
   */
  probe(groupName: string): void {
    const group = this.#deps.view().groups.find(({ name }) => name === groupName);
    const others = group?.brokers.filter(({ name }) => name !== this.#deps.selfName) ?? [];
    const broker = others[this.#probeTurn % Math.max(1, others.length)];
    this.#probeTurn += 1;
    if (broker === undefined) return;
    const { link } = this.#remoteTarget(groupName, broker.peerAddress);
    if (this.#probed.has(link)) return;
    this.#probed.add(link);
    link.request(undefined, null, (_outcome, hint) => {
      this.#probed.delete(link);
      if (hint !== undefined) this.learn(groupName, hint);
    });
  }

  /** Closes the streams to brokers that are no longer leaders and have no pending requests. */
  prune(): void {
    const used = new Set<Target>();
    for (const { name } of this.#deps.view().groups) {
      const target = this.target(name);
      if (target !== undefined) used.add(target);
    }
    for (const target of this.#remote.values()) {
      if (used.has(target) || target.link.pending > 0) continue;
      this.#remote.delete(target.key);
      target.link.close();
    }
  }

  close(): void {
    for (const { link } of this.#remote.values()) link.close();
    this.#remote.clear();
  }

  #leaderName(group: BrokerGroupInfo): string | undefined {
    const hint = this.#hints.get(group.name);
    if (hint === undefined) return group.leader;
    if (isNewer(hint, group)) return hint.leader;
    // Restoring an older backup lowers the term, so a hint that was kept would override the view forever.
    this.#hints.delete(group.name);
    return group.leader;
  }

  #localTarget(group: string, leader: BrokerGroupLeader): LocalTarget {
    const known = this.#local.get(group);
    if (known?.leader === leader) return known;
    const target = new LocalTarget(leader);
    this.#local.set(group, target);
    return target;
  }

  #remoteTarget(group: string, address: string): RemoteTarget {
    const key = `${group} ${address}`;
    let target = this.#remote.get(key);
    if (target === undefined) {
      const { platform, limits } = this.#deps;
      const link = new ForwardLink(platform.dial(address), { group, limits, clock: platform.clock });
      target = new RemoteTarget(key, link);
      this.#remote.set(key, target);
    }
    return target;
  }
}

function isNewer(hint: LeaderHint, viewed: BrokerGroupInfo): boolean {
  return hint.term > viewed.term || (hint.term === viewed.term && viewed.leader === undefined);
}
