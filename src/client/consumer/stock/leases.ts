import { performance } from 'node:perf_hooks';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import type { SettledRun } from '../../../proto/consume/responses.ts';
import type { HeldMessage } from './held-message.ts';
import type { Lot } from './lot.ts';
import type { Order } from './settler.ts';

/** Of leases that are renewed: so long the cluster may be away before others get the messages. */
export const renewedLeaseMs = 60_000;
/** A lease is renewed when no more than this part of its time is left. */
const restPart = 2 / 3;
/** A handler that takes longer hangs. */
const heldMaxMs = 3 * 3_600_000;

/** Renews leases before they end, and says which have ended. */
export class Leases {
  readonly #isRenewed: boolean;
  readonly #leaseMs: number;
  readonly #order: (order: Order) => void;

  /** @param leaseMs 0: leases are renewed; else only those of messages that wait here for their next attempt */
  constructor(leaseMs: number, order: (order: Order) => void) {
    this.#isRenewed = leaseMs === 0;
    this.#leaseMs = leaseMs === 0 ? renewedLeaseMs : leaseMs;
    this.#order = order;
  }

  /** To be called a few times per second. */
  tick(held: Iterable<HeldMessage>, lots: readonly Lot[]): void {
    const nowMs = performance.now();
    for (const message of held) {
      if (message.untilMs <= nowMs) message.lose(ended());
      else if (message.renewal === undefined && this.#isWanted(message, nowMs) && this.#isDue(message, nowMs))
        this.#renewMessage(message, nowMs);
    }
    for (const lot of lots)
      if (!lot.isRenewing && this.#isRenewed && !isHung(lot, nowMs) && this.#isDue(lot, nowMs))
        this.#renewLot(lot, nowMs);
  }

  #isWanted(message: HeldMessage, nowMs: number): boolean {
    return (
      message.state === 'waiting' || (message.state === 'held' && this.#isRenewed && !isHung(message, nowMs))
    );
  }

  #isDue({ untilMs }: { readonly untilMs: number }, nowMs: number): boolean {
    const leftMs = untilMs - nowMs;
    return leftMs > 0 && leftMs < this.#leaseMs * restPart;
  }

  #renewMessage(message: HeldMessage, nowMs: number): void {
    const waiting: (() => void)[] = [];
    message.renewal = waiting;
    this.#order({
      ...message.place,
      action: 'extend',
      durationMs: this.#leaseMs,
      untilMs: message.untilMs,
      onOutcome: (outcome) => {
        message.renewal = undefined;
        const [handle = ''] = handlesOf(outcome);
        if (handle === '') message.lose(ended());
        else message.renewed(handle, nowMs + this.#leaseMs);
        for (const settle of waiting) settle();
      },
    });
  }

  /** Of the messages that nobody has taken. */
  #renewLot(lot: Lot, nowMs: number): void {
    lot.isRenewing = true;
    const handles: string[] = Array.from({ length: lot.count }, () => '');
    const places = lot.places();
    let open = places.length;
    for (const place of places)
      this.#order({
        ...place.run,
        action: 'extend',
        durationMs: this.#leaseMs,
        untilMs: lot.untilMs,
        onOutcome: (outcome) => {
          for (const [at, handle] of handlesOf(outcome).entries()) handles[place.index + at] = handle;
          open -= 1;
          if (open === 0) lot.renewed(handles, nowMs + this.#leaseMs);
        },
      });
  }
}

function isHung({ sinceMs }: { readonly sinceMs: number }, nowMs: number): boolean {
  return nowMs - sinceMs >= heldMaxMs;
}

/** The new ones; none if the leases were lost. */
function handlesOf(outcome: Outcome<SettledRun>): readonly string[] {
  return outcome.kind === 'done' ? outcome.value.handles : [];
}

function ended(): FlotillaError {
  return new FlotillaError('RECEIPT_INVALID', 'the lease of the message has ended');
}
