/** Reports when receive requests start to fail, and when they succeed again. */
export class ReceiveOutage {
  readonly #report: (text: string) => void;
  #isOutage = false;

  constructor(report: (text: string) => void) {
    this.#report = report;
  }

  begin(reason: string): void {
    if (!this.#isOutage) this.#report(`cannot receive messages, retrying: ${reason}`);
    this.#isOutage = true;
  }

  end(): void {
    if (this.#isOutage) this.#report('receiving messages again');
    this.#isOutage = false;
  }
}
