import { refused, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { groupOfRetries } from '../../../model/resource-key.ts';
import type { Meter, Quota } from '../../quota.ts';
import type { LeaderContext } from '../context.ts';

/** How far the topics with few delayed messages may exceed a limit that other topics have reached. */
const reserveShare = 1 / 4;

/** Limits all pending delayed messages, and those in the table in memory. Both meters include the sends in flight. */
export class DelayLimits {
  readonly #context: LeaderContext;
  readonly #all: Meter;
  readonly #table: Meter;
  readonly #quota: Quota;

  constructor(context: LeaderContext, all: Meter, table: Meter) {
    this.#context = context;
    this.#all = all;
    this.#table = table;
    this.#quota = context.quotas.track('delays', all);
  }

  excess(topic: string): Outcome<never> | undefined {
    const quota = this.#quota;
    const isReserved =
      groupOfRetries(topic) !== undefined &&
      this.#all.of(topic) <= quota.maxPerHolder &&
      fitsReserve(this.#all, topic, quota.max);
    return (isReserved ? undefined : quota.excess(topic)) ?? this.#tableExcess(topic);
  }

  #tableExcess(topic: string): Outcome<never> | undefined {
    const max = this.#context.limits.maxPendingDelays;
    if (this.#table.total() <= max || fitsReserve(this.#table, topic, max)) return undefined;
    const advice =
      this.#context.format() < dataFormats.delayPages
        ? 'finalize the upgrade, so that it can keep more on disk'
        : 'retry when it has moved some to disk, and raise limits.delays if this persists';
    return refused(
      'OVERLOADED',
      `the broker group has reached its maximum of ${max} delayed messages in memory; ${advice}`,
    );
  }
}

/** A topic may hold only as much as remains free, so it cannot use up the reserve. */
function fitsReserve(meter: Meter, topic: string, max: number): boolean {
  return meter.of(topic) <= max * (1 + reserveShare) - meter.total();
}
