import { performance } from 'node:perf_hooks';
import type { HeldMessage } from './held-message.ts';
import { leaseEnded } from './leases.ts';
import type { Leased, DeliveryBatch, Place } from './delivery-batch.ts';
import type { Settler } from './settler.ts';

/**
 * How long the client trusts a lease after the cluster has last confirmed it. After an offset reset, the broker pauses delivery
 * for slightly longer than this (`afterResetMs`), so that consumers first notice that their leases have ended.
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
   * Returns whether a handler may start on a message with this lease. Returns true if the cluster granted or confirmed the lease
   * recently. Also returns true if the cluster is late in responding to a lease check, so that an unavailable broker group does
   * not block all handlers.
   */
  trusts(leased: Leased, nowMs: number): boolean {
    return this.#ageOf(leased, nowMs) < verifiedForMs || nowMs - (this.#sentMs ?? nowMs) >= verifiedForMs;
  }

  get isRunning(): boolean {
    return this.#sentMs !== undefined;
  }

  /** Asks the cluster to confirm the consumer's leases. Does nothing until some lease has gone unconfirmed for `checkAfterMs`. */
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
          // Normally, record the time at which the checks were sent as the confirmation time. If handlers were blocked waiting
          // for these checks, record the current time instead. After a slow response, the send time would already be too old to
          // unblock the handlers.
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
        // The batch's lease has ended, and handlers may have taken some of its messages while the check was in flight. Leave all
        // leases unconfirmed, so that the next call to `run` checks each of the taken messages.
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
 * Returns true if the message's lease can be checked, because this consumer has done nothing to invalidate the receipt handle. An
 * ack, a nack, a reject or a lease renewal would invalidate the handle.
 */
function isSteady({ state, renewal }: HeldMessage): boolean {
  return state === 'held' && renewal === undefined;
}
