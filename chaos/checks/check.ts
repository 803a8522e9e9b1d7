import type { Facts } from './facts.ts';

/** A violated guarantee, with the history lines that prove it. */
export interface Violation {
  readonly text: string;
  readonly events: readonly number[];
}

export interface HistoryCheckResult {
  /** The id listed in docs/internals/chaos-checks.md. */
  readonly id: string;
  readonly title: string;
  /** How many violations were found. */
  readonly found: number;
  /** The first 20 violations. */
  readonly violations: readonly Violation[];
  readonly counts: Readonly<Record<string, number>>;
}

/** Returns whether the check passed only because the run had nothing to check. */
export function isVacuous({ found, counts }: HistoryCheckResult): boolean {
  return found === 0 && Object.values(counts).every((count) => count === 0);
}

export interface CheckLimits {
  /** Longest time without an acknowledged send under load (C18). */
  readonly maxUnavailableMs: number;
}

export interface HistoryCheck {
  readonly id: string;
  readonly title: string;
  run(facts: Facts, limits: CheckLimits): Omit<HistoryCheckResult, 'id' | 'title'>;
}

/** Tolerance for time comparisons. Brokers count whole milliseconds, and their clocks are not read at the same instant as ours. */
export const clockSlackNs = 5e6;

const listed = 20;

/** Counts all violations and keeps the first 20. */
export class ViolationList {
  readonly #kept: Violation[] = [];
  #found = 0;

  add(text: string, events: readonly number[]): void {
    this.#found++;
    if (this.#kept.length < listed) this.#kept.push({ text, events });
  }

  result(counts: Readonly<Record<string, number>>): Omit<HistoryCheckResult, 'id' | 'title'> {
    return { found: this.#found, violations: this.#kept, counts };
  }
}
