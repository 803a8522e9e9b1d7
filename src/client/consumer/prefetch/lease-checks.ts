import { performance } from 'node:perf_hooks';
import type { HeldMessage } from './held-message.ts';
import { leaseEnded } from './leases.ts';
import type { Leased, DeliveryBatch, Place } from './delivery-batch.ts';
import type { Settler } from './settler.ts';

/**
 * How long the client assumes that a lease is still valid after the cluster has confirmed it. A reset of a consumer group's
 * offsets relies on this limit, and waits slightly longer (`afterResetMs`).
 */
const verifiedForMs = 1000;
const checkAfterMs = 400;
const checkMaxMs = 5000;
/** The maximum number of messages whose leases are checked at once. It keeps the request below the server's size limit. */
const messagesMax = 16_384;

/**
 * Checks with the cluster that a consumer's older leases are still valid. This is needed because resetting a consumer group's
 * offsets ends its leases without notifying the consumers. A consumer that handles its messages promptly never needs a check.
 */
export class LeaseChecks {
  readonly #settler: Settler;
  readonly #onLost: (deliveryBatch: DeliveryBatch) => void;
  #verifiedMs = Number.NEGATIVE_INFINITY;
  /** When the lease checks that are in flight were sent, or undefined if no checks are in flight. */
  #sentMs: number | undefined;

  constructor(settler: Settler, onLost: (deliveryBatch: DeliveryBatch) => void) {
    this.#settler = settler;
    this.#onLost = onLost;
  }

  /**
   * Returns whether a handler may start on a message with this lease. That is the case if the cluster granted or confirmed the
   * lease recently. It is also the case if the response to the current check is overdue, because an unavailable broker group must
   * not block all handlers.
   */
  trusts(leased: Leased, nowMs: number): boolean {
    return this.#ageOf(leased, nowMs) < verifiedForMs || nowMs - (this.#sentMs ?? nowMs) >= verifiedForMs;
  }

  get isRunning(): boolean {
    return this.#sentMs !== undefined;
  }

  /** Sends a round of checks for the consumer's leases, if the cluster has not confirmed one of them for `checkAfterMs`. */
  run(held: readonly HeldMessage[], deliveryBatches: readonly DeliveryBatch[], nowMs: number): void {
    if (this.isRunning) return;
    const messages = held
      .filter((message) => message.deliveryBatch.canRelease && isSteady(message))
      .slice(-messagesMax);
    const waiting = deliveryBatches.filter(
      (deliveryBatch) => deliveryBatch.canRelease && deliveryBatch.renewal === undefined,
    );
    const ageMs = [...messages, ...waiting].reduce((most, one) => Math.max(most, this.#ageOf(one, nowMs)), 0);
    if (ageMs < checkAfterMs) return;
    this.#sentMs = nowMs;
    const round = { open: 0, hasLostBatch: false };
    const check = (place: Place, onLost: () => void): void => {
      round.open += 1;
      this.#settler.add({
        ...place,
        action: 'check',
        durationMs: 0,
        untilMs: nowMs + checkMaxMs,
        onOutcome: (outcome) => {
          if (outcome.kind === 'done' && outcome.value.lost.length > 0) onLost();
          round.open -= 1;
          if (round.open > 0) return;
          this.#sentMs = undefined;
          // Normally the leases count as confirmed at the time the checks were sent. If handlers were blocked on these checks,
          // use the current time instead. Otherwise a slow response would already be too old to let the handlers start.
          if (!round.hasLostBatch) this.#verifiedMs = ageMs < verifiedForMs ? nowMs : performance.now();
        },
      });
    };
    for (const message of messages) {
      const { handle } = message;
      check(message.place, () => {
        if (isSteady(message) && message.handle === handle) message.lose(leaseEnded());
      });
    }
    for (const deliveryBatch of waiting) {
      const { handles, count } = deliveryBatch;
      const last = {
        handle: handles?.[count - 1] ?? deliveryBatch.run.handle,
        first: handles === undefined ? count - 1 : 0,
        count: 1,
      };
      check(last, () => {
        // Handlers may have taken messages from this batch while the check was in flight. Do not count the leases as confirmed,
        // so that the next round checks those messages individually.
        round.hasLostBatch = true;
        if (
          deliveryBatch.next < count &&
          deliveryBatch.renewal === undefined &&
          deliveryBatch.handles === handles
        )
          this.#onLost(deliveryBatch);
      });
    }
  }

  #ageOf({ leasedMs }: Leased, nowMs: number): number {
    return nowMs - Math.max(leasedMs, this.#verifiedMs);
  }
}

/**
 * Returns true if the message's receipt handle should still be valid, because this consumer has not acknowledged, given back or
 * rejected the message and is not renewing its lease.
 */
function isSteady({ state, renewal }: HeldMessage): boolean {
  return state === 'held' && renewal === undefined;
}
