interface Waiting {
  readonly weight: number;
  readonly resolve: () => void;
}

/** Limits the work of one event loop turn. Without it, thousands of consumers that become active together would stall Raft. */
export class TurnLimit {
  readonly #weightMax: number;
  readonly #waiting = new Set<Waiting>();
  #used = 0;
  #isScheduled = false;

  constructor(weightMax: number) {
    this.#weightMax = weightMax;
  }

  /** Returns undefined if the work may run now, and otherwise a promise that resolves in its turn. */
  admit(weight: number): Promise<void> | undefined {
    if (this.#used >= this.#weightMax)
      return new Promise((resolve) => this.#waiting.add({ weight, resolve }));
    this.#use(weight);
    return undefined;
  }

  #use(weight: number): void {
    this.#used += weight;
    // Renewing the budget only when half of it is used saves a callback in most turns.
    if (this.#isScheduled || this.#used < this.#weightMax / 2) return;
    this.#isScheduled = true;
    setImmediate(() => this.#nextTurn());
  }

  #nextTurn(): void {
    this.#isScheduled = false;
    this.#used = 0;
    for (const waiting of this.#waiting) {
      if (this.#used >= this.#weightMax) return;
      this.#waiting.delete(waiting);
      this.#use(waiting.weight);
      waiting.resolve();
    }
  }
}
