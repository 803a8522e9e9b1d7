import {
  holderNouns,
  quotaSpecs,
  shareLimit,
  userShare,
  type QuotaLimits,
  type QuotaName,
} from '../config/quotas.ts';
import { refusedAtLimit, type Outcome, type Refusal } from '../errors/outcome.ts';

/** Whether a request was refused because of a limit that frees up by itself, and that an operator can raise. */
export function isAtLimit(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'refused' && outcome.code === 'OVERLOADED' && outcome.limit !== undefined;
}

/** Reports how much of a table is in use. A holder is a user, a topic or a consumer group, or '' for unowned rows. */
export interface Meter {
  total(): number;
  of(holder: string): number;
  holders(): Iterable<string>;
}

/** A meter for a table that does not count its rows by holder itself. */
export class Counts implements Meter {
  readonly #counts = new Map<string, number>();
  #total = 0;

  add(holder: string, amount: number): void {
    const count = this.of(holder) + amount;
    this.#total += amount;
    if (count === 0) this.#counts.delete(holder);
    else this.#counts.set(holder, count);
  }

  total(): number {
    return this.#total;
  }

  of(holder: string): number {
    return this.#counts.get(holder) ?? 0;
  }

  holders(): Iterable<string> {
    return this.#counts.keys();
  }

  /** Whether the holder may add a row to a table whose limit `max` has no configuration key. */
  hasRoom(holder: string, max: number): boolean {
    return this.#total < max && (holder === '' || this.of(holder) < max * userShare);
  }
}

/** The use of a whole table, if `holder` is '', or of one holder's share. */
export interface QuotaUse {
  readonly holder: string;
  readonly used: number;
  readonly max: number;
  readonly noun: string;
  readonly ratio: number;
}

/** Names a holder, or the broker group for '', and the configuration key that limits it. */
export function subjectOf(name: QuotaName, holder: string): { readonly who: string; readonly key: string } {
  const { per } = quotaSpecs[name];
  if (per === undefined) return { who: 'the cluster', key: `limits.${name}` };
  return holder === ''
    ? { who: 'the broker group', key: `limits.${name}` }
    : { who: `${holderNouns[per]} ${holder}`, key: `limits.${name}Per${per}` };
}

/** Limits a shared table, in total and for each holder, so that one holder cannot use it up (S53). */
export class Quota {
  readonly name: QuotaName;
  readonly max: number;
  readonly maxPerHolder: number;
  refusals = 0;
  /** How many of the refusals were caused by a holder's share. */
  #shareRefusals = 0;
  readonly #meter: Meter;
  readonly #noun: string;

  /** @param bytes for a meter of bytes, their limit at the default number of rows. It grows with a higher limit on the rows. */
  constructor(name: QuotaName, limits: QuotaLimits, meter: Meter, bytes?: number) {
    const { max, noun } = quotaSpecs[name];
    const scaled = (rows: number, least: number): number =>
      bytes === undefined ? rows : Math.floor(bytes * Math.max(least, rows / max));
    this.name = name;
    this.max = scaled(limits[name], 1);
    this.maxPerHolder = scaled(shareLimit(limits, name), userShare);
    this.#meter = meter;
    this.#noun = bytes === undefined ? noun : `bytes of ${noun}`;
  }

  /** Returns how much the holder may still add. */
  room(holder: string): number {
    return Math.max(0, Math.min(this.#shareRoom(holder), this.max - this.#meter.total()));
  }

  /** Returns and counts a refusal if the table or the holder's share has no room. What does not grow always fits. */
  refusal(holder: string, growth = 1): Refusal | undefined {
    return growth <= this.room(holder) ? undefined : this.#refuse(holder, growth);
  }

  /** Like `refusal`, but for a request that the meter already includes. */
  excess(holder: string): Refusal | undefined {
    return this.#shareRoom(holder) < 0 || this.#meter.total() > this.max
      ? this.#refuse(holder, 0)
      : undefined;
  }

  #refuse(holder: string, growth: number): Refusal {
    this.refusals += 1;
    const { advice, code } = quotaSpecs[this.name];
    const isShare = growth > this.#shareRoom(holder);
    if (isShare) this.#shareRefusals += 1;
    const { who, key } = subjectOf(this.name, isShare ? holder : '');
    const max = isShare ? this.maxPerHolder : this.max;
    return refusedAtLimit(
      key,
      code,
      `${who} has reached its maximum of ${max} ${this.#noun}; ${advice}, or raise ${key}`,
    );
  }

  /** Returns the use of the table, followed by that of its largest holder. */
  uses(): QuotaUse[] {
    let [holder, most] = ['', 0];
    for (const one of this.#meter.holders()) {
      const used = one === '' ? 0 : this.#meter.of(one);
      if (used > most) [holder, most] = [one, used];
    }
    const whole = this.#use('', this.#meter.total(), this.max);
    return holder === '' ? [whole] : [whole, this.#use(holder, most, this.maxPerHolder)];
  }

  hasRefusedAt(limit: 'total' | 'share'): boolean {
    return limit === 'share' ? this.#shareRefusals > 0 : this.refusals > this.#shareRefusals;
  }

  #use(holder: string, used: number, max: number): QuotaUse {
    return { holder, used, max, noun: this.#noun, ratio: used / max };
  }

  #shareRoom(holder: string): number {
    return holder === '' ? Infinity : this.maxPerHolder - this.#meter.of(holder);
  }
}
