import type { MemberMode } from '../../model/members.ts';
import type { ClusterBackend } from '../backend.ts';
import { Rejected } from '../validate/rejected.ts';
import { BusyClientTable } from './busy-clients.ts';
import { DrainPolicy } from './drain-policy.ts';
import { PollLimits } from './poll-limits.ts';
import { SessionTable, type ClientStream } from './sessions.ts';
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
  readonly busyClients?: BusyClientTable;
}

/** The default minimum interval between two reports to the leaders that a client is alive. */
const reportEveryMs = 5000;

/**
 * Tracks the clients of this process across all fronts. It records whether each client is alive, its long polls, its buffered
 * responses, and the streams on which it accepts transaction checks. Every `clientId` here is a client key.
 */
export class Clients {
  readonly sessions: SessionTable;
  readonly polls: PollLimits;
  readonly unread: UnreadBytes;
  readonly #backend: ClusterBackend;
  readonly #busy: BusyClientTable;
  readonly #drainPolicy: DrainPolicy;
  readonly #isRetired: () => boolean;
  readonly isStandby: () => boolean;
  readonly #checks: TransactionCheckDispatcher;

  constructor(backend: ClusterBackend, options: ClientsOptions, onFailed: (error: unknown) => void) {
    this.sessions = new SessionTable(backend.clock);
    this.#backend = backend;
    this.polls = new PollLimits({
      max:
        options.pollsMax ?? 2 * Math.max(defaultQuotas.waitingReceives, options.quotas?.waitingReceives ?? 0),
      maxPerClient: options.pollsPerClientMax ?? 10_000,
    });
    this.unread = new UnreadBytes(options.unreadBytesPerConnectionMax ?? 64 * 1024 * 1024);
    this.#busy = options.busyClients ?? new BusyClientTable(backend.clock);
    this.#drainPolicy = new DrainPolicy(options.mode);
    this.#isRetired = options.isRetired ?? (() => false);
    this.isStandby = options.isStandby ?? (() => false);
    this.#checks = new TransactionCheckDispatcher({
      backend,
      publishers: this.sessions.publishers,
      onFailed,
    });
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
    this.#busy.note(clientId);
  }

  /**
   * Handles a client's orderly shutdown. Ends its long polls immediately, because some clients do not stop until their polls have
   * ended.
   */
  leave(clientId: string, origin: ClientOrigin): void {
    this.polls.endOf(clientId);
    this.#busy.remove(clientId);
    // If another client uses the same id, do not report the id as gone, because that would end the other client's leases too.
    // Report a broken connection instead, so that the leaders stop renewing only the most recent leases.
    if (this.sessions.leave(clientId, origin)) return this.cutOff(clientId);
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
    if (!this.sessions.attach(clientId, stream)) return;
    this.polls.endOf(clientId, connection);
    this.cutOff(clientId);
  }

  detach(clientId: string, stream: ClientStream, isBroken = false): void {
    this.sessions.detach(clientId, stream);
    if (isBroken && this.sessions.knows(clientId)) this.cutOff(clientId);
  }

  /**
   * Sends future transaction checks for these topics to the given client stream. The caller must have registered the stream with
   * `attach`.
   */
  routeChecks(clientId: string, stream: ClientStream, topics: readonly string[]): void {
    this.sessions.publishes(clientId, stream, topics);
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
