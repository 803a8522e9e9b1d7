import { hash } from 'node:crypto';
import { toError } from '../../errors/flotilla-error.ts';
import type { MessageFilter } from './message-filter.ts';
import { Meter, type MeteredTest } from './meter.ts';
import { FilterBudget, type Spender, type Turns } from './filter-budget.ts';
import { FilterLoad, type FilterOwner } from './filter-load.ts';

export const defaultFilterTurnUnits = 2_000_000;
/** An evaluation that costs this many work units is reported as expensive. */
const expensiveUnits = 256_000;
/** The upper bounds of the cost classes, except for the last class. */
const classBounds = [16_000, expensiveUnits, 4_000_000];
/** After waiting for this many turns, a scan responds with its progress, so that its request does not time out. */
const scanTurns = 16;
/** The result of an evaluation that took this many turns is kept for a retry, because its request may have timed out. */
const slowTurns = 64;
const slowResultsMax = 64;

export type Eventually<T> = T | Promise<T>;

/** Like `Promise.then`, but needs no promise for a value that is already known. */
export function andThen<T, R>(value: Eventually<T>, map: (value: T) => Eventually<R>): Eventually<R> {
  return value instanceof Promise ? value.then(map) : map(value);
}

/** A filter as one scan uses it. */
export interface ScanFilter extends Pick<MessageFilter, 'mayMatch'> {
  matches(record: Buffer): Eventually<boolean>;
  /** Whether the scan should end after the current message. It changes only when `matches` returns a promise. */
  readonly share?: Pick<FilterShare, 'isSpent'>;
}

/**
 * Bounds the work that filters do in one turn of the event loop, and shares it fairly. Each cost class has its own budget, so a
 * cheap filter never waits for an expensive one. The scheduler counts work units instead of time, which keeps the simulation
 * deterministic.
 */
export class FilterScheduler {
  readonly load: FilterLoad;
  /** For each filter, the results of its slow evaluations by the digest of the record. */
  readonly slowResults = new WeakMap<object, Map<string, boolean>>();
  readonly #bounded: readonly { readonly bound: number; readonly budget: FilterBudget }[];
  readonly #unbounded: FilterBudget;

  constructor(turns: Turns, load = new FilterLoad(), turnUnits: number = defaultFilterTurnUnits) {
    this.load = load;
    this.#bounded = classBounds.map((bound) => ({ bound, budget: new FilterBudget(turns, turnUnits) }));
    this.#unbounded = new FilterBudget(turns, turnUnits);
  }

  share(owner: FilterOwner): FilterShare {
    return new FilterShare(this, owner);
  }

  /** Prepares a filter for one scan. A tag filter needs no scheduling, and is returned as it is. */
  bind(filter: MessageFilter | undefined, owner: FilterOwner): ScanFilter | undefined {
    if (filter?.estimate === undefined) return filter;
    const share = this.share(owner);
    return {
      share,
      mayMatch: (tagHash) => filter.mayMatch(tagHash),
      matches: (record) => share.matches(filter, record),
    };
  }

  budgetFor(units: number): FilterBudget {
    for (const { bound, budget } of this.#bounded) if (units < bound) return budget;
    return this.#unbounded;
  }
}

interface Evaluation<T> {
  readonly filter: MeteredTest<T>;
  readonly subject: T;
  readonly meter: Meter;
  readonly budget: FilterBudget;
}

/** One scan's access to a `FilterScheduler`. Its methods return a promise only if the evaluation must wait. */
export class FilterShare implements Spender {
  readonly owner: FilterOwner;
  credit = Infinity;
  readonly #scheduler: FilterScheduler;
  #waitedTurns = 0;

  constructor(scheduler: FilterScheduler, owner: FilterOwner) {
    this.#scheduler = scheduler;
    this.owner = owner;
  }

  /** Whether the scan has waited so long that it should report its progress. Further evaluations still work. */
  get isSpent(): boolean {
    return this.#waitedTurns >= scanTurns;
  }

  /** Rejects with NOT_LEADER if the scheduler's leader resigns first. */
  matches<T>(filter: MeteredTest<T>, subject: T): Eventually<boolean> {
    if (filter.estimate === undefined) return filter.matches(subject);
    const budget = this.#scheduler.budgetFor(filter.estimate(subject));
    const evaluation = { filter, subject, meter: new Meter(), budget };
    const isMatch =
      budget.remaining > 0 && this.credit > 0 ? this.#attempt(evaluation, budget.remaining) : undefined;
    return isMatch ?? this.#wait(evaluation);
  }

  /** Returns the index of the first matching filter, or -1. An undefined filter matches every record. */
  findIndex(filters: readonly (MessageFilter | undefined)[], record: Buffer, from = 0): Eventually<number> {
    for (let at = from; at < filters.length; at++) {
      const filter = filters[at];
      const isMatch = filter === undefined || this.matches(filter, record);
      if (isMatch instanceof Promise)
        return isMatch.then((isFound) => (isFound ? at : this.findIndex(filters, record, at + 1)));
      if (isMatch) return at;
    }
    return -1;
  }

  /** Returns undefined if the budget ran out. */
  #attempt<T>({ filter, subject, meter, budget }: Evaluation<T>, units: number): boolean | undefined {
    const before = meter.spent;
    meter.allow(units);
    const isMatch = filter.matches(subject, meter);
    budget.remaining -= meter.spent - before;
    this.credit -= meter.spent - before;
    if (meter.isInterrupted) return undefined;
    if (meter.spent >= expensiveUnits) this.#scheduler.load.recordExpensive(this.owner);
    return isMatch;
  }

  #wait<T>(evaluation: Evaluation<T>): Promise<boolean> {
    const { budget } = evaluation;
    const firstTurn = budget.turn;
    this.#scheduler.load.deferred += 1;
    return new Promise((resolve, reject) => {
      let isFirst = true;
      const resume = (units: number): boolean => {
        const recalled = isFirst ? this.#recall(evaluation) : undefined;
        isFirst = false;
        const isMatch = recalled ?? this.#attempt(evaluation, units);
        if (isMatch === undefined) return false;
        const turns = budget.turn - firstTurn;
        this.#waitedTurns += recalled === undefined ? turns : scanTurns;
        if (turns >= slowTurns) this.#remember(evaluation, isMatch);
        resolve(isMatch);
        return true;
      };
      const guarded = (units: number): boolean => {
        try {
          return resume(units);
        } catch (error) {
          reject(toError(error));
          return true;
        }
      };
      budget.enqueue({ spender: this, resume: guarded, reject });
    });
  }

  #recall<T>({ filter, subject, budget }: Evaluation<T>): boolean | undefined {
    const results = this.#scheduler.slowResults.get(filter);
    return results !== undefined && subject instanceof Buffer
      ? results.get(digestOf(subject, budget))
      : undefined;
  }

  #remember<T>({ filter, subject, budget }: Evaluation<T>, isMatch: boolean): void {
    if (!(subject instanceof Buffer)) return;
    const results = this.#scheduler.slowResults.get(filter) ?? new Map<string, boolean>();
    this.#scheduler.slowResults.set(filter, results.set(digestOf(subject, budget), isMatch));
    const [oldest = ''] = results.keys();
    if (results.size > slowResultsMax) results.delete(oldest);
  }
}

function digestOf(record: Buffer, budget: FilterBudget): string {
  budget.remaining -= record.length;
  return hash('sha256', record, 'base64');
}
