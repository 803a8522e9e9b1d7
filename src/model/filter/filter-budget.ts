import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { FilterOwner } from './filter-load.ts';

/** The evaluations of one scan, which run one after another. */
export interface Spender {
  readonly owner: FilterOwner;
  /** How many more units the scan may spend before it must queue behind the other scans. */
  credit: number;
}

export interface WaitingEvaluation {
  readonly spender: Spender;
  /** Continues the evaluation for about this many units, and charges the budget. Returns whether the evaluation has finished. */
  readonly resume: (units: number) => boolean;
  readonly reject: (error: Error) => void;
}

/** Resuming an evaluation repeats its cheap terms, so a step gets at least this share of a turn. */
const stepShareMin = 1 / 16;

export interface Turns {
  /** Calls its argument in a later turn of the event loop. */
  readonly soon: (run: () => void) => void;
  readonly isClosed?: () => boolean;
}

/**
 * The work units that one cost class may spend per turn of the event loop. Waiting evaluations are served round-robin by user, and
 * within a user by topic and consumer group.
 */
export class FilterBudget {
  remaining: number;
  /** Counts the refills, which is the only measure of time that scans use. */
  turn = 0;
  readonly #turns: Turns;
  readonly #turnUnits: number;
  /** By user, and then by topic and consumer group. No map or list is empty. */
  readonly #waiting = new Map<string, Map<string, WaitingEvaluation[]>>();
  #isScheduled = false;

  constructor(turns: Turns, turnUnits: number) {
    this.#turns = turns;
    this.remaining = this.#turnUnits = turnUnits;
  }

  enqueue(evaluation: WaitingEvaluation): void {
    const { user = '', topic, group } = evaluation.spender.owner;
    const key = `${topic} ${group}`;
    const lists = this.#waiting.get(user) ?? new Map<string, WaitingEvaluation[]>();
    const list = lists.get(key) ?? [];
    list.push(evaluation);
    this.#waiting.set(user, lists.set(key, list));
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#turns.soon(() => {
      this.#isScheduled = false;
      if (this.#turns.isClosed?.() === true) this.#rejectAll();
      else this.#runTurn();
    });
  }

  #runTurn(): void {
    this.turn += 1;
    this.remaining = this.#turnUnits;
    const userUnits = this.#turnUnits / this.#waiting.size;
    let users = this.#waiting.size;
    for (const [user, lists] of this.#waiting) {
      if (users-- === 0 || this.remaining <= 0) break;
      this.#serve(lists, userUnits);
      this.#waiting.delete(user);
      if (lists.size > 0) this.#waiting.set(user, lists);
    }
    this.#schedule();
  }

  /** Resumes one user's evaluations. The scans of the finished ones continue after the turn's callback, and divide the unspent units. */
  #serve(lists: Map<string, WaitingEvaluation[]>, units: number): void {
    const floor = Math.max(0, this.remaining - units);
    const finished: Spender[] = [];
    // The iteration also visits the lists that it moves to the end.
    for (const [key, list] of lists) {
      const stepUnits = Math.max(this.remaining - floor, this.#turnUnits * stepShareMin);
      const evaluation = list[0]?.resume(stepUnits) === true ? list.shift() : undefined;
      if (evaluation !== undefined) finished.push(evaluation.spender);
      lists.delete(key);
      if (list.length > 0) lists.set(key, list);
      if (this.remaining <= floor) break;
    }
    for (const spender of finished) spender.credit = (this.remaining - floor) / finished.length;
  }

  #rejectAll(): void {
    const error = new FlotillaError('NOT_LEADER', 'this broker no longer leads its group');
    for (const lists of this.#waiting.values())
      for (const list of lists.values()) for (const { reject } of list) reject(error);
    this.#waiting.clear();
  }
}
