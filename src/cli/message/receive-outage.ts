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

  /**
   * Polls for messages, and confirms an empty result after an outage with a second poll. The outage may have used up the wait
   * time, while the broker had not yet released the messages of the failed request.
   */
  async receive<T>(poll: () => Promise<readonly T[]>): Promise<readonly T[]> {
    const messages = await poll();
    if (!this.#end() || messages.length > 0) return messages;
    const confirmed = await poll();
    this.#end();
    return confirmed;
  }

  /** Returns whether there was an outage. */
  #end(): boolean {
    if (!this.#isOutage) return false;
    this.#isOutage = false;
    this.#report('receiving messages again');
    return true;
  }
}
