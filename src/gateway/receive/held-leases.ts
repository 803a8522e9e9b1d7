import type { Clock } from '../../runtime/clock.ts';
import { leaseLimits } from '../../store/consumers/lease-limits.ts';
import { detachedLimits } from '../call-limits.ts';
import { entriesOf, type Lease } from './settlements.ts';
import type { Subscription } from './subscription.ts';

export interface LeaseHolder {
  /** Returns the leases whose messages the front or its client holds, oldest first. A lease is the same object in every call. */
  readonly held: () => readonly Lease[];
  /** How long one lease may remain the oldest. */
  readonly ackTimeoutMs: number;
  /** Must give back the messages. It is called at most once for each lease. */
  readonly onAckTimeout: (leases: readonly Lease[]) => void;
}

const { confirmIntervalMs } = leaseLimits;
const leasesPerRequest = 1024;

/**
 * Confirms a hosted consumer's leases to the leader, which cannot otherwise distinguish them from leases whose receive response was
 * lost (S64). It samples the front's own tables, so a delivery costs nothing.
 */
export class HeldLeases {
  readonly #clock: Clock;
  readonly #subscription: Pick<Subscription, 'confirmLeases'>;
  readonly #holder: LeaseHolder;
  readonly #timedOut = new WeakSet<Lease>();
  /** The oldest lease, the time at which it became the oldest, and all leases that were held at that time. */
  #oldest: { readonly lease: Lease; readonly sinceMs: number; readonly held: WeakSet<Lease> } | undefined;
  #nextMs = 0;

  constructor(clock: Clock, subscription: Pick<Subscription, 'confirmLeases'>, holder: LeaseHolder) {
    this.#clock = clock;
    this.#subscription = subscription;
    this.#holder = holder;
  }

  /** A failed confirmation needs no retry, because the next one replaces it. `nowMs` is on the monotonic clock. */
  async tick(nowMs: number): Promise<void> {
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + Math.min(confirmIntervalMs, this.#holder.ackTimeoutMs);
    const held = this.#holder.held().filter((lease) => !this.#timedOut.has(lease));
    this.#enforceTimeout(held, nowMs);
    const requests = Array.from({ length: Math.ceil(held.length / leasesPerRequest) }, () =>
      this.#subscription.confirmLeases(
        entriesOf(held.splice(0, leasesPerRequest)),
        detachedLimits(this.#clock, confirmIntervalMs),
      ),
    );
    await Promise.all(requests);
  }

  /** Only the oldest lease is timed, so prefetched messages do not time out while the client processes earlier ones. */
  #enforceTimeout(held: readonly Lease[], nowMs: number): void {
    const [first] = held;
    const oldest = this.#oldest;
    if (oldest === undefined || oldest.lease !== first)
      this.#oldest = first && { lease: first, sinceMs: nowMs, held: new WeakSet(held) };
    else if (nowMs - oldest.sinceMs >= this.#holder.ackTimeoutMs) {
      const overdue = held.filter((lease) => oldest.held.has(lease));
      for (const lease of overdue) this.#timedOut.add(lease);
      this.#holder.onAckTimeout(overdue);
    }
  }
}
