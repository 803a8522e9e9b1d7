const refreshIntervalMs = 500;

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
