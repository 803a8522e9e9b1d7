import type { ReceiveOptions } from '../../client/index.ts';

/** The longest wait for the messages of a failed request. */
const confirmMaxMs = 30_000;

/** Reports when receive requests start to fail, and when they succeed again. */
export class ReceiveOutage {
  readonly #report: (text: string) => void;
  #isOutage = false;
  #mayHaveLeases = false;

  constructor(report: (text: string) => void) {
    this.#report = report;
  }

  begin(reason: string): void {
    if (!this.#isOutage) this.#report(`cannot receive messages, retrying: ${reason}`);
    this.#isOutage = true;
    this.#mayHaveLeases = true;
  }

  /**
   * Polls for messages, and confirms the first empty result after an outage with a poll that waits for the request timeout. A
   * failed request may have leased messages, which a slow broker releases long after it has responded to the retry.
   */
  async receive<T>(
    poll: (options: ReceiveOptions) => Promise<readonly T[]>,
    options: ReceiveOptions = {},
  ): Promise<readonly T[]> {
    const messages = await poll(options);
    this.#end();
    if (messages.length > 0 || !this.#mayHaveLeases) return messages;
    this.#mayHaveLeases = false;
    const { waitMs = 0, timeoutMs = confirmMaxMs } = options;
    const confirmed = await poll({ ...options, waitMs: Math.max(waitMs, Math.min(timeoutMs, confirmMaxMs)) });
    this.#end();
    return confirmed;
  }

  #end(): void {
    if (this.#isOutage) this.#report('receiving messages again');
    this.#isOutage = false;
  }
}
