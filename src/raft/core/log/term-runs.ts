import { assert } from '../../../errors/flotilla-error.ts';
import { toIndex, type Floor, type Index, type Term } from '../types.ts';

/**
 * Stores the term of every log entry compactly, as one (first index, term) pair for each run of entries with the same term. The
 * first run starts at the floor, so the table is never empty. The table does not store where the log ends, so the caller must
 * pass only indexes from the floor to the last entry.
 */
export class TermRuns {
  readonly #firsts: Index[];
  readonly #terms: Term[];

  constructor(floor: Floor, runs: readonly { readonly term: Term; readonly firstIndex: Index }[]) {
    this.#firsts = [floor.index];
    this.#terms = [floor.term];
    for (const run of runs) this.append(run.firstIndex, run.term);
  }

  get lastTerm(): Term {
    return this.#term(this.#terms.length - 1);
  }

  /** Records that entry `first` and the entries after it belong to `term`. */
  append(first: Index, term: Term): void {
    const top = this.#terms.length - 1;
    assert(
      term >= this.#term(top) && first > this.#first(top),
      `entry ${first} of term ${term} follows entry ${this.#first(top)} of term ${this.#term(top)} (I4)`,
    );
    if (term === this.#term(top)) return;
    this.#firsts.push(first);
    this.#terms.push(term);
  }

  /** Forgets the terms of entry `from` and all later entries. */
  cut(from: Index): void {
    assert(from > this.#first(0), `truncating at ${from} would remove the floor ${this.#first(0)} (I5)`);
    while (this.#first(this.#firsts.length - 1) >= from) {
      this.#firsts.pop();
      this.#terms.pop();
    }
  }

  /** Forgets the terms of the entries before index `floor`. The caller must pass an index that the table covers. */
  cutBefore(floor: Index): void {
    const run = this.#runOf(floor);
    this.#firsts.splice(0, run);
    this.#terms.splice(0, run);
    this.#firsts[0] = floor;
  }

  /** Clears the table so that it contains only the floor. */
  reset(floor: Floor): void {
    this.#firsts.splice(0, Infinity, floor.index);
    this.#terms.splice(0, Infinity, floor.term);
  }

  termAt(index: Index): Term {
    return this.#term(this.#runOf(index));
  }

  /** Returns the index of the last entry that has the same term as entry `index`. `last` is the index at which the log ends. */
  runEnd(index: Index, last: Index): Index {
    const next = this.#firsts[this.#runOf(index) + 1];
    return next === undefined || next > last ? last : toIndex(next - 1);
  }

  /**
   * Searches backwards from entry `index`, and returns the index of the first entry found whose term is at most `term`. If there
   * is no such entry, returns `floor.index - 1` (R31, R37).
   */
  lastAtMost(index: Index, term: Term): number {
    let run = this.#runOf(index);
    if (this.#term(run) <= term) return index;
    while (run > 0 && this.#term(run) > term) run--;
    return this.#term(run) <= term ? this.#first(run + 1) - 1 : this.#first(0) - 1;
  }

  /**
   * Returns the table position of the run (consecutive entries of one term) that contains entry `index`. The search starts at the
   * end of the table, because nearly all lookups are for recent entries.
   */
  #runOf(index: Index): number {
    let run = this.#firsts.length - 1;
    while (run > 0 && this.#first(run) > index) run--;
    return run;
  }

  #first(run: number): Index {
    const value = this.#firsts[run];
    assert(value !== undefined, `term run ${run} does not exist`);
    return value;
  }

  #term(run: number): Term {
    const value = this.#terms[run];
    assert(value !== undefined, `term run ${run} does not exist`);
    return value;
  }
}
