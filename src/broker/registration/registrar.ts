import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';

import { TopicMirror, type Topics } from '../../gateway/view/topic-table.ts';
import type { BrokerGroupMode } from '../../model/cluster.ts';
import { plainDialer, type Dialer } from '../../net/dialer.ts';
import type { BrokerIdentityMessage, ReplicaStateMessage } from '../../proto/namesrv.ts';
import type { Role } from '../../raft/core/types.ts';
import { RegistrarLink, type BrokerReport } from './registrar-link.ts';
import { systemClock, type Scheduled } from '../../runtime/clock.ts';
import type { TopicsDelta } from '../../model/topics.ts';

const tickMs = 100;
/** The minimum interval between two reports of topic changes to the NameServers. Leadership changes are reported without delay. */
const topicsPauseMs = 50;
const closeLimitMs = 500;

const roleNames = {
  follower: 'FOLLOWER',
  preCandidate: 'FOLLOWER',
  candidate: 'CANDIDATE',
  leader: 'LEADER',
} as const satisfies Record<Role, ReplicaStateMessage['role']>;

/** The state of the local broker group as this broker sees it. The registrar reports this state to the NameServers. */
export interface RegistrarState {
  /** Whether the broker is a member of its broker group. Only members register, so that clients are never routed to a non-member. */
  readonly member: boolean;
  /** The names of all members of the broker group. */
  readonly members?: readonly string[];
  readonly term: number;
  readonly role: Role;
  readonly leader: string | undefined;
  /** The broker group's topics. The map may be mutable, because the registrar copies it whenever `topicsVersion` changes. */
  readonly topics: Topics;
  readonly topicsVersion: number;
  /** The data format that the broker group currently uses. */
  readonly format: number;
  /** The names of all broker groups in the cluster. The caller passes the same array object until the names change. */
  readonly brokerGroups: readonly string[];
  /** Whether this broker is drained, in which case NameServers should not route clients to it. */
  readonly drained: boolean;
  /** Whether this broker is a standby, which routes never list. @default false */
  readonly standby?: boolean;
  /** The mode of the broker group, such as open or draining. */
  readonly mode: BrokerGroupMode;
}

interface RegistrarOptions {
  /** NameServer addresses as host:port. */
  readonly addresses: readonly string[];
  readonly self: BrokerIdentityMessage;
  /** Returns the broker's current state. The function must be cheap, because it runs every 100 ms and on each `changed()` call. */
  readonly state: () => RegistrarState;
  /** The TLS and authentication settings for connections to the NameServers. @default plaintext, unsigned */
  readonly dialer?: Dialer | undefined;
  readonly logger?: Logger;
}

/**
 * Keeps the broker registered with every NameServer while the broker is a member of its broker group. The registrar polls the
 * broker's state and reports changes within 100 ms. The caller can invoke `changed()` to report a leader change immediately. If a
 * NameServer stays unreachable, reconnection backs off to one attempt every 2 seconds.
 */
export class Registrar implements AsyncDisposable {
  readonly #state: () => RegistrarState;
  readonly #openLink: (address: string) => RegistrarLink;
  #addresses: readonly string[];
  readonly #links = new Map<string, RegistrarLink>();
  readonly #timer: Scheduled;
  #report: BrokerReport;
  readonly #topics = new TopicMirror();
  #publishedAtMs = 0;
  #tickedAtMs = performance.now();

  constructor(options: RegistrarOptions) {
    const { addresses, self, state, logger, dialer = plainDialer } = options;
    this.#state = state;
    const first = state();
    this.#report = {
      version: 1,
      state: replicaState(undefined, first, first.format),
      topics: this.#topics.snapshotOf(first),
    };
    const events = {
      registered: (address: string): void => {
        logger?.info({ namesrv: address }, 'registered with the NameServer');
      },
      lost: (address: string, reason: string): void => {
        logger?.warn({ namesrv: address, reason }, 'not registered with the NameServer; retrying');
      },
    };
    this.#openLink = (address) => new RegistrarLink(address, self, { first: this.#report, events, dialer });
    this.#addresses = addresses;
    this.#timer = systemClock.every(tickMs, () => this.#tick());
    this.#tick();
  }

  /** The number of NameServers with which the broker is currently registered. */
  get registered(): number {
    return [...this.#links.values()].filter((link) => link.registered).length;
  }

  /** Registers with the new NameServers and deregisters from those that are no longer listed. The other registrations continue. */
  setAddresses(addresses: readonly string[]): void {
    this.#addresses = addresses;
  }

  /**
   * Reads the broker's state and reports any change to the NameServers. A change of the Raft state, such as a new leader, is sent
   * immediately. The call is cheap if nothing changed.
   */
  changed(): void {
    const now = performance.now();
    const current = this.#state();
    this.#follow(current.member ? this.#addresses : []);
    const before = this.#report;
    const state = replicaState(before.state, current, this.#sharedFormat(current.format));
    if (state === before.state && now - this.#publishedAtMs < topicsPauseMs) return;
    const topics = this.#topics.snapshotOf(current);
    if (state === before.state && topics === before.topics) return;
    this.#publishedAtMs = now;
    this.#report = { version: before.version + 1, state, topics };
    for (const link of this.#links.values()) link.offer(this.#report);
  }

  /** Records changed topics for the next report, which then need not compare all topics. */
  changeTopics(delta: TopicsDelta): void {
    this.#topics.apply(delta);
  }

  /** Deregisters from all NameServers, waiting at most half a second. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer[Symbol.dispose]();
    await Promise.all(Array.from(this.#links.keys(), (address) => this.#closeLink(address)));
  }

  #follow(addresses: readonly string[]): void {
    for (const address of addresses)
      if (!this.#links.has(address)) this.#links.set(address, this.#openLink(address));
    // There is no need to await the close: it never fails and has its own timeout. If the process exits first, the streams end
    // anyway.
    for (const address of this.#links.keys()) if (!addresses.includes(address)) void this.#closeLink(address);
  }

  async #closeLink(address: string): Promise<void> {
    const link = this.#links.get(address);
    this.#links.delete(address);
    await link?.close(closeLimitMs);
  }

  /**
   * Returns the data format to advertise to the NameServers. The result is the broker group's format, capped at the newest format
   * that every NameServer supports, because a NameServer cannot relay data in an unsupported format.
   */
  #sharedFormat(format: number): number {
    return Math.min(format, ...Array.from(this.#links.values(), ({ knownFormat = format }) => knownFormat));
  }

  #tick(): void {
    const now = performance.now();
    const stalledMs = Math.max(0, now - this.#tickedAtMs - 2 * tickMs);
    this.#tickedAtMs = now;
    this.changed();
    for (const link of this.#links.values()) link.tick(now, stalledMs);
  }
}

function replicaState(
  previous: ReplicaStateMessage | undefined,
  { term, role, leader = '', members = [], brokerGroups, drained, standby = false, mode }: RegistrarState,
  format: number,
): ReplicaStateMessage {
  const next = { term, role: roleNames[role], leader, format, members, brokerGroups, drained, standby, mode };
  return previous !== undefined && isDeepStrictEqual(previous, next) ? previous : next;
}
