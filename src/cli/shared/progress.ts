const refreshIntervalMs = 500;
const logIntervalMs = 10_000;

/** A progress line that is updated in place and cleared at the end. Prints nothing if stderr is not a terminal. */
export class Progress implements Disposable {
  readonly #isShown: boolean;
  #shownAtMs = -Infinity;

  /** @param alone whether the progress line is the only output on the terminal. If false, the progress line is hidden. */
  constructor(alone = true) {
    this.#isShown = process.stderr.isTTY && alone;
  }

  show(text: () => string): void {
    if (!this.#isShown || performance.now() - this.#shownAtMs < refreshIntervalMs) return;
    this.#shownAtMs = performance.now();
    process.stderr.write(`\r${text()}\u001B[K`);
  }

  [Symbol.dispose](): void {
    if (this.#shownAtMs > 0) process.stderr.write('\r\u001B[K');
  }
}

/** Also prints a line every ten seconds if stderr is not a terminal, so that the log of a long job shows its progress. */
export class LoggedProgress extends Progress {
  #loggedAtMs = performance.now();

  override show(text: () => string): void {
    super.show(text);
    if (process.stderr.isTTY || performance.now() - this.#loggedAtMs < logIntervalMs) return;
    this.#loggedAtMs = performance.now();
    process.stderr.write(`${text()}\n`);
  }
}
