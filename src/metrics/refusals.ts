import type { Metrics, Sample } from './metrics.ts';

/** The reasons for which a process temporarily refuses requests. docs/reference/resources.md describes each one. */
export const refusalReasons = [
  'send-rate',
  'send-bytes',
  'backlog',
  'prefix-quota',
  'log',
  'overload',
  'expired',
  'delayed',
  'transactions',
  'disk',
  'leases',
  'polls',
  'reads',
  'forward',
  'gateway-polls',
  'gateway-unread',
  'gateway-calls',
  'gateway-late',
] as const;
export type RefusalReason = (typeof refusalReasons)[number];

/** Counts the requests that a process refused because of a quota or a full queue. Each refusal reason has its own counter. */
export class Refusals {
  readonly #counts = new Map<RefusalReason, number>(refusalReasons.map((reason) => [reason, 0]));

  count(reason: RefusalReason, requests = 1): void {
    this.#counts.set(reason, this.of(reason) + requests);
  }

  /** Adds the refusals that another process has counted, given as a sample of its metric. */
  merge([{ reason }, requests]: Sample): void {
    for (const own of refusalReasons) if (own === reason) this.count(own, requests);
  }

  of(reason: RefusalReason): number {
    return this.#counts.get(reason) ?? 0;
  }

  observe(metrics: Metrics): void {
    metrics.observe('flotilla_refused_total', () => this.#samples());
  }

  *#samples(): Generator<Sample> {
    for (const [reason, count] of this.#counts) yield [{ reason }, count];
  }
}
