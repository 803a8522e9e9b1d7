import type { MemberMode } from '../../model/members.ts';
import type { ClusterBackend } from '../backend.ts';
import { Siblings, type SiblingCall } from '../siblings.ts';
import { Rejected } from '../validate/rejected.ts';
import { BusyClientTable } from './busy-clients.ts';
import { DrainPolicy } from './drain-policy.ts';
import { PollLimits } from './poll-limits.ts';
import { SessionTable, type ClientStream, type RankedStream } from './sessions.ts';
import type { ClientOrigin } from './shared-ids.ts';
import { TransactionCheckDispatcher } from './transaction-checks.ts';
import { UnreadBytes } from './unread-bytes.ts';
import { defaultQuotas, type QuotaLimits } from '../../config/quotas.ts';

export interface ClientLimits {
  /** The `limits.*` keys of this broker. @default their defaults, as on a NameServer */
  readonly quotas?: QuotaLimits | undefined;
  /** The maximum number of waiting long polls. @default twice `limits.waitingReceives`, and at least 250,000 */
  readonly pollsMax?: number;
  /** The maximum number of waiting long polls per client. @default 10,000 */
  readonly pollsPerClientMax?: number;
  /** The maximum size of the unread messages that are buffered for one connection. @default 64 MiB */
  readonly unreadBytesPerConnectionMax?: number;
}

interface ClientsOptions extends ClientLimits {
  /** Returns this broker's mode, which says whether the broker is drained. @default always `open` */
  readonly mode?: () => MemberMode;
  /** Returns whether this broker's group has left the cluster. @default always false */
  readonly isRetired?: () => boolean;
  /** Returns whether this broker is a standby. @default always false */
  readonly isStandby?: () => boolean;
}

/** The default minimum interval between two reports to the leaders that a client is alive. */
const reportEveryMs = 5000;

/** The result of a client's sign-off in one process. */
interface Left {
  /** Whether a different client still receives messages from the process under the same id. */
  readonly isShared: boolean;
  /** The `Siblings.machineMs` at which the process ended the client's long polls. */
  readonly atMs: number;
}

const leaveCall: SiblingCall<[clientId: string, origin: ClientOrigin], Left> = { name: 'clientLeaves' };
/** The time is a `Siblings.machineMs`. */
const goneCall: SiblingCall<[clientId: string, leftAtMs: number], boolean> = { name: 'clientGone' };
/** Returns whether the process has an older stream of the client, in which case it has handled the reconnect. */
const attachedCall: SiblingCall<[clientId: string, stream: RankedStream, connection: string], boolean> = {
  name: 'streamAttached',
};
const endPollsCall: SiblingCall<[clientId: string, spared: string], void> = { name: 'endPolls' };
const supersedeCall: SiblingCall<[clientId: string, newer: RankedStream, isSuperseded: boolean], void> = {
  name: 'supersedeStreams',
};

/**
 * Tracks the clients of this process across all fronts. It records whether each client is alive, its long polls, its buffered
 * responses, and the streams on which it accepts transaction checks. Every `clientId` here is a client key.
 */
export class Clients {
  readonly sessions: SessionTable;
  readonly polls: PollLimits;
  readonly unread: UnreadBytes;
  readonly #backend: ClusterBackend;
  readonly busy: BusyClientTable;
  readonly #drainPolicy: DrainPolicy;
  readonly #isRetired: () => boolean;
  readonly isStandby: () => boolean;
  readonly #checks: TransactionCheckDispatcher;
  readonly #siblings: Siblings;
  /** Resolves to the stream's rank if another process of this broker had an older stream of the same client. */
  readonly #superseding = new WeakMap<ClientStream, Promise<RankedStream | undefined>>();
  #attachCount = 0;

  constructor(
    backend: ClusterBackend,
    options: ClientsOptions,
    onFailed: (error: unknown) => void,
    siblings = new Siblings(),
  ) {
    this.sessions = new SessionTable(backend.clock);
    this.#backend = backend;
    this.polls = new PollLimits({
      max:
        options.pollsMax ?? 2 * Math.max(defaultQuotas.waitingReceives, options.quotas?.waitingReceives ?? 0),
      maxPerClient: options.pollsPerClientMax ?? 10_000,
    });
    this.unread = new UnreadBytes(options.unreadBytesPerConnectionMax ?? 64 * 1024 * 1024);
    this.busy = new BusyClientTable(backend.clock);
    this.#drainPolicy = new DrainPolicy(options.mode, siblings);
    this.#isRetired = options.isRetired ?? (() => false);
    this.isStandby = options.isStandby ?? (() => false);
    this.#checks = new TransactionCheckDispatcher({
      backend,
      publishers: this.sessions.publishers,
      onFailed,
    });
    this.#siblings = siblings;
    siblings.serve(leaveCall, (clientId, origin) => this.#leaveHere(clientId, origin));
    siblings.serve(goneCall, (clientId, leftAtMs) => {
      const agoMs = siblings.machineMs() - leftAtMs;
      return this.sessions.removeUnlessReturned(clientId, backend.clock.monotonicMs() - agoMs);
    });
    siblings.serve(attachedCall, (clientId, stream, connection) => {
      const hasOlder = this.sessions.olderStreams(clientId, stream).length > 0;
      if (hasOlder) this.#reconnected(clientId, connection);
      return hasOlder;
    });
    siblings.serve(endPollsCall, (clientId, spared) => this.polls.endOf(clientId, spared));
    siblings.serve(supersedeCall, (...args) => this.sessions.supersede(...args));
  }

  /** Records that the client is alive, so that the leaders keep renewing its leases. */
  keepAlive(clientId: string, intervalMs = reportEveryMs): void {
    const session = this.sessions.touch(clientId);
    if (session.lastSeenMs - session.lastReportedMs < intervalMs) return;
    session.lastReportedMs = session.lastSeenMs;
    this.#backend.clientAlive(clientId);
  }

  /**
   * Records that the client sends or receives messages through this process. When an operator drains this broker, the drain waits
   * until such clients have moved to another broker.
   */
  markBusy(clientId: string): void {
    this.busy.note(clientId);
  }

  /**
   * Handles a client's orderly shutdown. Ends its long polls immediately, because some clients do not stop until their polls have
   * ended.
   */
  leave(clientId: string, origin: ClientOrigin): void {
    const here = this.#leaveHere(clientId, origin);
    if (this.#siblings.exist) void this.#leaveEverywhere(clientId, origin, here);
    else this.#reportLeft(clientId, here.isShared, 0);
  }

  async #leaveEverywhere(clientId: string, origin: ClientOrigin, here: Left): Promise<void> {
    const leftMs = this.#backend.clock.monotonicMs();
    const { results, isComplete } = await this.#siblings.ask(leaveCall, clientId, origin);
    const all = [here, ...results];
    // A stalled process delays the report, which must not affect the leases that the id has taken since its long polls ended.
    const endedMs = Math.max(...all.map(({ atMs }) => atMs));
    const report = (mayBeShared: boolean): void =>
      this.#reportLeft(clientId, mayBeShared, this.#siblings.machineMs() - endedMs);
    if (!isComplete || all.some(({ isShared }) => isShared)) return report(true);
    // The client may have restarted with the same id while the other processes responded.
    const gone = await this.#siblings.ask(goneCall, clientId, here.atMs);
    const isGoneHere = this.sessions.removeUnlessReturned(clientId, leftMs);
    report(!isGoneHere || !gone.isComplete || gone.results.includes(false));
  }

  #leaveHere(clientId: string, origin: ClientOrigin): Left {
    this.polls.endOf(clientId);
    this.busy.remove(clientId);
    return { isShared: this.sessions.leave(clientId, origin), atMs: this.#siblings.machineMs() };
  }

  #reportLeft(clientId: string, mayBeShared: boolean, agoMs: number): void {
    // If another client uses the same id, do not report the id as gone, because that would end the other client's leases too.
    // Report a broken connection instead, so that the leaders stop renewing only the most recent leases.
    if (mayBeShared) return this.#backend.clientCutOff(clientId, agoMs);
    this.sessions.remove(clientId);
    this.#backend.clientGone(clientId);
  }

  /**
   * Reports to the leaders that a client's connection broke. The client may still be alive, but responses with leased messages
   * may not have reached it.
   */
  cutOff(clientId: string): void {
    this.#backend.clientCutOff(clientId);
  }

  /**
   * Registers a stream on which the server can send commands to a client, such as RocketMQ's Telemetry stream. If the client
   * already has a stream to the same server address, the client has presumably lost its old connection. This method then ends the
   * client's long polls on all connections except `connection`, because their responses would never arrive.
   */
  attach(clientId: string, stream: ClientStream, connection: string): void {
    this.#attachCount += 1;
    // The connection and the count order the streams that attach in the same millisecond.
    const rank = `${this.#siblings.machineMs().toFixed(0).padStart(16, '0')} ${connection} ${this.#attachCount}`;
    if (this.sessions.attach(clientId, stream, rank)) this.#reconnected(clientId, connection);
    if (!this.#siblings.exist) return;
    const ranked = { authority: stream.authority, rank };
    const superseding = this.#siblings
      .ask(attachedCall, clientId, ranked, connection)
      .then(({ results }) => (results.includes(true) ? ranked : undefined));
    this.#superseding.set(stream, superseding);
  }

  #reconnected(clientId: string, connection: string): void {
    this.polls.endOf(clientId, connection);
    this.#siblings.tell(endPollsCall, clientId, connection);
    this.cutOff(clientId);
  }

  /** Stops or resumes the transaction checks on the client's older streams in other processes, because those streams may be dead. */
  #supersedeOlder(clientId: string, stream: ClientStream, isSuperseded: boolean): void {
    void this.#superseding.get(stream)?.then((ranked) => {
      if (ranked !== undefined) this.#siblings.tell(supersedeCall, clientId, ranked, isSuperseded);
    });
  }

  detach(clientId: string, stream: ClientStream, isBroken = false): void {
    this.sessions.detach(clientId, stream);
    this.#supersedeOlder(clientId, stream, false);
    this.#superseding.delete(stream);
    if (isBroken && this.sessions.knows(clientId)) this.cutOff(clientId);
  }

  /**
   * Sends future transaction checks for these topics to the given client stream. The caller must have registered the stream with
   * `attach`.
   */
  routeChecks(clientId: string, stream: ClientStream, topics: readonly string[]): void {
    this.sessions.publishes(clientId, stream, topics);
    if (topics.length > 0) this.#supersedeOlder(clientId, stream, true);
    this.#checks.start();
  }

  /** Returns a refusal if this broker is a standby or in the mode `closed`, so that clients may not send or receive through it. */
  closedRefusal(): Rejected | undefined {
    if (this.isStandby()) return standbyRefusal();
    if (!this.#drainPolicy.isClosed) return undefined;
    return new Rejected('drained', 'this broker is drained and refuses clients; retry on another broker');
  }

  /** Returns a refusal if this broker's group has left the cluster. It is for clients that do not follow routes to other brokers. */
  retiredRefusal(): Rejected | undefined {
    if (!this.#isRetired()) return undefined;
    return new Rejected(
      'drained',
      "this broker's group has left the cluster; connect to a broker of another group",
    );
  }

  /** Returns a refusal if the client should move its produce or consume stream to another broker now. */
  streamRefusal(clientId: string): Rejected | undefined {
    if (this.isStandby()) return standbyRefusal();
    return this.#drainPolicy.shouldLeave(clientId)
      ? new Rejected('drained', 'this broker is drained')
      : undefined;
  }

  /** Ends all long polls and Telemetry streams, and stops relaying transaction checks. */
  close(): void {
    this.#checks[Symbol.dispose]();
    this.polls.close();
    this.sessions.closeStreams('the server is stopping');
  }
}

function standbyRefusal(): Rejected {
  return new Rejected(
    'drained',
    'this broker is a standby and refuses clients; retry on a broker of the active site',
  );
}
