import { performance } from 'node:perf_hooks';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import type { SettledRun } from '../../../proto/consume/responses.ts';
import type { HeldMessage } from './held-message.ts';
import { afterRenewal, type Leased, type DeliveryBatch } from './delivery-batch.ts';
import type { PendingSettlement, Settler } from './settler.ts';

/** The time limit for handling one message if the consumer has no `leaseMs` option. A handler that takes longer is considered hung. */
export const heldMaxMs = 3 * 3_600_000;
const leaseMaxMs = 12 * 3_600_000;
/**
 * The extra lease time that the consumer requests for a prefetched message. Even after the message has waited this long in the
 * prefetch buffer, its handler still gets the full `leaseMs`.
 */
const marginMs = 5000;

/** The settings that determine how long a consumer's leases last and when they are renewed. */
export interface LeaseTerms {
  /** The lease duration to request from the cluster. */
  readonly leaseMs: number;
  /** The time limit for handling one message. */
  readonly handlerMs: number;
  /** Whether a message's lease is renewed while its handler runs. Leases are always renewed while a message waits for a handler. */
  readonly isRenewed: boolean;
  /** A lease is renewed when its remaining time falls below this value. */
  readonly renewBelowMs: number;
  /**
   * A handler may start on a message only if the lease was granted or renewed within this many milliseconds. The lease must be
   * fresh, because the handler may block the event loop and so prevent renewals.
   */
  readonly startWithinMs: number;
}

/**
 * Computes a consumer's lease durations and renewal settings.
 * @param handlerMs the consumer's `leaseMs` option
 */
export function leaseTerms(handlerMs: number | undefined, isPrefetched: boolean): LeaseTerms {
  if (handlerMs === undefined)
    return {
      leaseMs: 60_000,
      handlerMs: heldMaxMs,
      isRenewed: true,
      renewBelowMs: 40_000,
      startWithinMs: 30_000,
    };
  const leaseMs = Math.min(leaseMaxMs, Math.ceil(handlerMs) + (isPrefetched ? marginMs : 0));
  return {
    leaseMs,
    handlerMs,
    isRenewed: false,
    renewBelowMs: leaseMs - marginMs / 2,
    startWithinMs: marginMs,
  };
}

type Renewal = Pick<PendingSettlement, 'durationMs' | 'untilMs' | 'onOutcome'>;

/** Renews the leases on a consumer's messages before they expire. */
export class Leases {
  readonly #terms: LeaseTerms;
  readonly #settler: Settler;

  constructor(terms: LeaseTerms, settler: Settler) {
    this.#terms = terms;
    this.#settler = settler;
  }

  /**
   * Renews the leases that will expire soon, and marks a message as lost if its lease has already expired. The caller must call
   * this method several times per second.
   */
  tick(held: Iterable<HeldMessage>, deliveryBatches: readonly DeliveryBatch[], nowMs: number): void {
    const { isRenewed, leaseMs: durationMs } = this.#terms;
    for (const message of held) {
      const { state, startedMs, untilMs } = message;
      if (untilMs <= nowMs) message.lose(leaseEnded());
      else if (state === 'held' && (isRenewed || startedMs === undefined) && this.#isDue(message, nowMs))
        this.#renew(message, { durationMs, untilMs, onOutcome: () => undefined });
    }
    for (const deliveryBatch of deliveryBatches)
      if (this.#isDue(deliveryBatch, nowMs)) this.#renewBatch(deliveryBatch, nowMs);
  }

  /**
   * Extends a message's lease because the application has called `extend`. If the consumer has the `leaseMs` option, the
   * handler's deadline is extended too.
   */
  extend(message: HeldMessage, renewal: Renewal): void {
    const { deadlineMs } = message;
    const isMoved = !this.#terms.isRenewed;
    if (isMoved) message.deadlineMs = performance.now() + renewal.durationMs;
    const onOutcome: PendingSettlement['onOutcome'] = (outcome) => {
      if (isMoved && outcome.kind !== 'done') message.deadlineMs = deadlineMs;
      renewal.onOutcome(outcome);
    };
    this.#renew(message, { ...renewal, onOutcome });
  }

  #isDue({ untilMs, renewal }: Leased, nowMs: number): boolean {
    return renewal === undefined && untilMs > nowMs && untilMs - nowMs < this.#terms.renewBelowMs;
  }

  #renew(message: HeldMessage, { durationMs, untilMs, onOutcome }: Renewal): void {
    const sentMs = performance.now();
    message.renewal = [];
    this.#settler.add({
      ...message.place,
      action: 'extend',
      durationMs,
      untilMs,
      onOutcome: (outcome) => {
        const [handle = ''] = handlesOf(outcome);
        if (handle !== '') {
          message.handle = handle;
          renewed(message, sentMs + durationMs);
        } else if (outcome.kind === 'done') message.lose(leaseEnded());
        endRenewal(message);
        onOutcome(outcome);
      },
    });
  }

  #renewBatch(deliveryBatch: DeliveryBatch, nowMs: number): void {
    const { leaseMs } = this.#terms;
    const handles: string[] = Array.from({ length: deliveryBatch.count }, () => '');
    const places = deliveryBatch.places(deliveryBatch.next);
    let open = places.length;
    if (open > 0) deliveryBatch.renewal = [];
    for (const place of places)
      this.#settler.add({
        ...place.run,
        action: 'extend',
        durationMs: leaseMs,
        untilMs: deliveryBatch.untilMs,
        onOutcome: (outcome) => {
          for (const [at, handle] of handlesOf(outcome).entries()) handles[place.index + at] = handle;
          open -= 1;
          if (open > 0) return;
          deliveryBatch.handles = handles;
          renewed(deliveryBatch, nowMs + leaseMs);
          endRenewal(deliveryBatch);
        },
      });
  }
}

function renewed(leased: Leased, untilMs: number): void {
  leased.leasedMs = performance.now();
  leased.untilMs = untilMs;
}

function endRenewal(leased: Leased): void {
  const { renewal = [] } = leased;
  leased.renewal = undefined;
  // A callback may start another renewal, in which case the remaining callbacks must wait again.
  for (const waiting of renewal) afterRenewal(leased, waiting);
}

/** Returns the new receipt handles from a renewal, or an empty array if the renewal failed. */
function handlesOf(outcome: Outcome<SettledRun>): readonly string[] {
  return outcome.kind === 'done' ? outcome.value.handles : [];
}

export function leaseEnded(): FlotillaError {
  return new FlotillaError('RECEIPT_INVALID', 'the lease of the message has ended');
}
