import { userShare } from '../../../config/quotas.ts';
import { userOf } from '../../../model/identity/client-key.ts';
import { Usage } from '../../../model/quotas.ts';
import { confirmsLeases, isHosted, leaseLimits } from '../../consumers/lease-limits.ts';
import { isHeld, type Lease } from '../../consumers/lease.ts';

const {
  clientAliveMs,
  hostedAliveMs,
  autoRenewMaxMs,
  afterGoodbyeMs,
  confirmedMs,
  clients: maxClients,
} = leaseLimits;
/** How late a report that a client is alive may arrive, because gateways send these reports in batches. */
const lateReportMs = 5000;
/** Activity within this time after a disconnection does not prove a reconnect, because it may have been in flight. */
const inFlightMs = 1500;
/** A client that has been silent for this long, or for half of a lease, is presumed dead when that lease expires. */
const silentMaxMs = 30_000;
/** How long a disconnected client is remembered. After that, its remaining leases last until their deadlines. */
const disconnectedKeptMs = 15 * 60_000;

interface Client {
  /**
   * The wall clock time, in ms, until which the client counts as connected. It is 0 if the client has signed off and sent nothing
   * since.
   */
  untilMs: number;
  /** When a client with this id last signed off. */
  goodbyeMs: number;
  /** The attempt id of the newest batch that a sticky consumer has requested. */
  attemptId?: string;
  /** The highest `ReceiveRequest.issuedMs` of a sticky consumer. */
  issuedMs?: number;
  /** When one of the client's connections last broke. */
  cutOffMs?: number;
  /** Set from the time at which an SDK consumer's stream breaks until the consumer has reconnected. */
  disconnected?: { readonly atMs: number; readonly graceMs: number } | undefined;
}

/** Compares attempt ids of the form `STREAM.NUMBER`. The batches of different streams have no order. */
export function isEarlierBatch(attemptId: string, other: string): boolean {
  const at = attemptId.lastIndexOf('.') + 1;
  return (
    at > 0 &&
    other.startsWith(attemptId.slice(0, at)) &&
    Number(attemptId.slice(at)) < Number(other.slice(at))
  );
}

/** Tracks which clients are connected, which determines how long auto-renewed leases last. This state is not replicated. */
export class ClientLiveness {
  readonly #clients = new Map<string, Client>();
  readonly #usage = new Usage();
  /** When a front last confirmed each lease. */
  readonly #confirmedAtMs = new WeakMap<Lease, number>();
  /** All clients count as active at this time. The grace period gives them a chance to contact a new leader. */
  #graceStartMs: number;
  /** The total time by which the leader's clock has jumped forward, and when the latest jump happened. */
  #jumped = { byMs: 0, atMs: 0 };

  constructor(nowMs: number) {
    this.#graceStartMs = nowMs;
  }

  /** Restarts the grace period, because the consumers of a relocated topic have yet to contact this leader. */
  restartGrace(nowMs: number): void {
    this.#graceStartMs = nowMs;
  }

  /** This class cannot use the steady clock, because it compares its times with the replicated times of leases. */
  clockJumped(nowMs: number, byMs: number): void {
    this.#graceStartMs = nowMs;
    this.#jumped = { byMs: this.#jumped.byMs + byMs, atMs: nowMs };
  }

  recordActivity(clientId: string, nowMs: number): void {
    const client = this.#client(clientId);
    if (client === undefined) return;
    client.untilMs = nowMs + (isHosted(clientId) ? hostedAliveMs : clientAliveMs);
    if (nowMs > (client.disconnected?.atMs ?? Infinity) + inFlightMs) client.disconnected = undefined;
  }

  cutOff(clientId: string, atMs: number): void {
    const client = this.#clients.get(clientId);
    if (client !== undefined) client.cutOffMs = Math.max(atMs, client.cutOffMs ?? atMs);
  }

  /** Ends the leases of the messages that the client holds after `graceMs`, unless it reconnects first. */
  disconnected(clientId: string, nowMs: number, graceMs: number): void {
    const client = this.#client(clientId);
    if (client !== undefined) client.disconnected = { atMs: nowMs, graceMs };
  }

  /** Whether a lease has expired because its consumer died. A live consumer may also let a lease expire, to report a failure. */
  hasDied(lease: Lease, nowMs: number, isPolling: (clientId: string) => boolean): boolean {
    const { clientId, leasedAtMs, deadlineMs } = lease;
    const { untilMs, goodbyeMs, cutOffMs = -1, disconnected } = this.#clients.get(clientId) ?? unknownClient;
    if (leasedAtMs <= goodbyeMs) return false;
    if (disconnected !== undefined || leasedAtMs <= cutOffMs) return true;
    if (lease.autoRenew) return untilMs <= nowMs;
    const silentMs = nowMs - (untilMs - clientAliveMs);
    if (silentMs < Math.min(silentMaxMs, (deadlineMs - leasedAtMs) / 2)) return false;
    if (!isPolling(clientId)) return true;
    this.recordActivity(clientId, nowMs);
    return false;
  }

  /** Records a gateway's report that the client is alive, unless the client's sign-off at another gateway has overtaken the report. */
  reportedAlive(clientId: string, nowMs: number): void {
    const { untilMs, goodbyeMs } = this.#clients.get(clientId) ?? unknownClient;
    if (untilMs > 0 || nowMs >= goodbyeMs + lateReportMs) this.recordActivity(clientId, nowMs);
  }

  /** Records that a front holds the lease's message, so that the lease is renewed even if it is doubtful or old (S64). */
  confirm(lease: Lease, nowMs: number): void {
    this.#confirmedAtMs.set(lease, nowMs);
  }

  /** Records the attempt id of a receive, and returns that of the client's newest batch. */
  recordAttempt(clientId: string, attemptId: string): string {
    const client = this.#clients.get(clientId);
    if (client !== undefined && !isEarlierBatch(attemptId, client.attemptId ?? ''))
      client.attemptId = attemptId;
    return client?.attemptId ?? attemptId;
  }

  /** Records when a receive was issued, and returns whether that was later than all others of the client. */
  recordIssue(clientId: string, issuedMs: number): boolean {
    const client = this.#clients.get(clientId);
    const isNewest = issuedMs > (client?.issuedMs ?? -1);
    if (client !== undefined && isNewest) client.issuedMs = issuedMs;
    return isNewest;
  }

  gone(clientId: string, nowMs: number): void {
    const client = this.#client(clientId);
    if (client !== undefined) Object.assign(client, { untilMs: 0, goodbyeMs: nowMs });
  }

  #client(clientId: string): Client | undefined {
    const known = this.#clients.get(clientId);
    if (known !== undefined || this.#clients.size >= maxClients) return known;
    const user = userOf(clientId);
    if (this.#usage.of(user).rows >= maxClients * userShare) return undefined;
    this.#usage.add(user, 1);
    const client = { untilMs: 0, goodbyeMs: Number.NEGATIVE_INFINITY };
    this.#clients.set(clientId, client);
    return client;
  }

  isAlive(clientId: string, nowMs: number): boolean {
    return (this.#clients.get(clientId)?.untilMs ?? 0) > nowMs;
  }

  /** Whether a hosted consumer is connected, or still has time to contact a new leader. */
  mayBeAlive(clientId: string, nowMs: number): boolean {
    const { untilMs, goodbyeMs } = this.#clients.get(clientId) ?? unknownClient;
    if (Number.isFinite(goodbyeMs)) return false;
    return Math.max(untilMs, this.#graceStartMs + hostedAliveMs) > nowMs;
  }

  ids(): Iterable<string> {
    return this.#clients.keys();
  }

  /** Forgets the client if it has been inactive for so long that its auto-renewed leases have expired. */
  prune(clientId: string, nowMs: number): void {
    const { untilMs, goodbyeMs, disconnected } = this.#clients.get(clientId) ?? unknownClient;
    if (nowMs <= Math.max(untilMs, goodbyeMs) + 2 * clientAliveMs) return;
    if (disconnected !== undefined && nowMs <= disconnected.atMs + disconnectedKeptMs) return;
    if (this.#clients.delete(clientId)) this.#usage.add(userOf(clientId), -1);
  }

  /** Returns when the lease expires. For an auto-renewed lease, the result depends on when its client was last active. */
  leaseEnd(lease: Lease): number {
    if (!lease.autoRenew) return Math.min(lease.deadlineMs, this.#releaseTime(lease));
    const { untilMs, goodbyeMs } = this.#clients.get(lease.clientId) ?? unknownClient;
    // A new client may reuse a stopped client's id. The new client must not keep the stopped client's leases alive.
    const isOver = lease.leasedAtMs <= goodbyeMs || (untilMs === 0 && Number.isFinite(goodbyeMs));
    if (isOver) return Math.min(lease.deadlineMs, goodbyeMs + afterGoodbyeMs);
    const renewed = isHosted(lease.clientId)
      ? Math.max(lease.leasedAtMs + hostedAliveMs, untilMs, this.#graceStartMs + hostedAliveMs)
      : Math.max(lease.deadlineMs, untilMs, this.#graceStartMs + clientAliveMs);
    const jumpedMs = lease.leasedAtMs < this.#jumped.atMs ? this.#jumped.byMs : 0;
    const limitMs = lease.doubtful ? lease.deadlineMs : lease.leasedAtMs + autoRenewMaxMs + jumpedMs;
    return renewed <= limitMs ? renewed : Math.min(renewed, Math.max(limitMs, this.#confirmedUntil(lease)));
  }

  #releaseTime(lease: Lease): number {
    const disconnected = this.#clients.get(lease.clientId)?.disconnected;
    if (disconnected === undefined || !isHeld(lease)) return Infinity;
    return Math.max(disconnected.atMs, this.#graceStartMs) + disconnected.graceMs;
  }

  #confirmedUntil(lease: Lease): number {
    if (!confirmsLeases(lease.clientId)) return 0;
    return Math.max(this.#confirmedAtMs.get(lease) ?? 0, this.#graceStartMs) + confirmedMs;
  }
}

const unknownClient: Client = { untilMs: 0, goodbyeMs: Number.NEGATIVE_INFINITY };
