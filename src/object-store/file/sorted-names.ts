/** A sorted batch of names. One string holds them all, so that a million names cost the garbage collector nothing. */
interface Run {
  readonly text: string;
  /** The run's smallest name that has not been taken. */
  head: string;
  /** The index in `text` of the name after `head`. */
  at: number;
}

/** The names in a folder, in order. It merges small sorted batches on demand, because one large sort would block the event loop. */
export class SortedNames {
  /** The runs, in descending order of their heads. */
  readonly #runs: Run[] = [];
  #remaining = 0;

  get remaining(): number {
    return this.#remaining;
  }

  get first(): string | undefined {
    return this.#runs.at(-1)?.head;
  }

  add(names: readonly string[]): void {
    this.#remaining += names.length;
    if (names.length > 0) this.#advance({ text: `${names.toSorted().join('\0')}\0`, head: '', at: 0 });
  }

  /** Removes and returns the smallest name. */
  take(): string | undefined {
    const run = this.#runs.pop();
    if (run === undefined) return undefined;
    const name = run.head;
    this.#remaining -= 1;
    this.#advance(run);
    return name;
  }

  #advance(run: Run): void {
    const end = run.text.indexOf('\0', run.at);
    if (end < 0) return;
    run.head = run.text.slice(run.at, end);
    run.at = end + 1;
    let [low, high] = [0, this.#runs.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#runs[middle]?.head ?? '') > run.head) low = middle + 1;
      else high = middle;
    }
    this.#runs.splice(low, 0, run);
  }
}
