import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import { offAbort, onAbort } from '../../net/aborts.ts';
import type { SendCallback } from './frame.ts';
import type { BufferLimit } from './buffer-limit.ts';

export type Values<In> = Iterable<In> | AsyncIterable<In>;

interface Sending<In> {
  /** Queues a value for sending. @returns the size of the message body in bytes, as a promise if the codec is asynchronous */
  readonly put: (value: In, callback: SendCallback) => number | Promise<number>;
  /** The destination topic, as `name` or `namespace%name`. */
  readonly topic: string;
  readonly room: BufferLimit;
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number;
}

/** How far `sendAll` reads ahead in its iterable: the maximum size, in bytes, of the values that are read but not yet stored. */
const aheadBytes = 4 << 20;

const partlyStored =
  'fix the cause; sending all values again duplicates the stored ones, unless `each` gives every message an id';

/** Sends all values as fast as the cluster stores them. @returns the number of values */
export function sendEach<In>(values: Values<In>, sending: Sending<In>): Promise<number> {
  const { signal } = sending;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const tally = new Tally();
    const fail: (reason: unknown) => void = reject;
    const abort = (): void => {
      tally.stop();
      const cause: unknown = signal?.reason;
      fail(
        tally.given === 0
          ? cause
          : new FlotillaError('OUTCOME_UNKNOWN', tally.describe('aborted'), { cause }),
      );
    };
    onAbort(signal, abort);
    pump(values, sending, tally)
      .catch((error: unknown) => {
        // A refusal, such as CLOSED, concerns only the value that was being queued. The earlier values may be stored.
        if (!FlotillaError.is(error) || tally.given === 0) throw error;
        tally.gave(0);
        tally.failed(error);
      })
      .then(() => resultOf(tally))
      .finally(() => offAbort(signal, abort))
      .then(resolve, reject);
  });
}

async function pump<In>(
  values: Values<In>,
  { put, topic, room, timeoutMs }: Sending<In>,
  tally: Tally,
): Promise<void> {
  const whenReady = async (): Promise<void> => {
    while (tally.isAhead) await tally.change();
    if (!room.isFree(topic)) await room.enter(topic, { signal: undefined, timeoutMs });
  };
  const isReady = (): boolean => !tally.isAhead && room.isFree(topic);
  if (Symbol.iterator in values)
    for (const value of values) {
      if (!isReady()) await whenReady();
      if (tally.isOver) break;
      const bytes = put(value, tally);
      tally.gave(typeof bytes === 'number' ? bytes : await bytes);
    }
  else
    for await (const value of values) {
      if (!isReady()) await whenReady();
      if (tally.isOver) break;
      const bytes = put(value, tally);
      tally.gave(typeof bytes === 'number' ? bytes : await bytes);
    }
}

/**
 * Waits until every message of a `sendAll` call is stored or has failed. Returns the number of messages, or throws the first
 * failure.
 */
async function resultOf(tally: Tally): Promise<number> {
  while (tally.waiting > 0 && !tally.isGone) await tally.change();
  if (tally.error === undefined) return tally.given;
  const { code, message, messageId } = tally.error;
  // Once any message is stored, report OUTCOME_UNKNOWN, because a refusal would imply that the call had no effect.
  const shown = tally.hasStored ? 'OUTCOME_UNKNOWN' : code;
  const next = tally.hasStored ? { next: partlyStored } : {};
  throw new FlotillaError(shown, tally.describe(message), { cause: tally.error, messageId, ...next });
}

/** Counts the stored and failed messages of one `sendAll` call. */
class Tally implements SendCallback {
  isGone = false;
  /** The error of the first message that failed, if any. */
  error: FlotillaError | undefined;
  given = 0;
  #givenBytes = 0;
  #stored = 0;
  #failed = 0;
  #wake: (() => void) | undefined;

  get waiting(): number {
    return this.given - this.#stored - this.#failed;
  }

  get hasStored(): boolean {
    return this.#stored > 0;
  }

  /**
   * True if `sendAll` must pause reading values, because more than `aheadBytes` of messages are waiting to be stored. The byte
   * count is an estimate, based on the average message size.
   */
  get isAhead(): boolean {
    return !this.isOver && this.waiting * this.#givenBytes > aheadBytes * this.given;
  }

  /** True if `sendAll` must stop reading values, because the call was aborted or a message has failed. */
  get isOver(): boolean {
    return this.isGone || this.#failed > 0;
  }

  /** Cancels the messages that have not been sent yet. */
  stop(): void {
    this.isGone = true;
    this.#notify();
  }

  gave(bytes: number): void {
    this.given += 1;
    this.#givenBytes += bytes;
  }

  stored(): void {
    this.#stored += 1;
    this.#notify();
  }

  failed(error: unknown): void {
    this.#failed += 1;
    this.error ??= asFlotillaError(error);
    this.#notify();
  }

  /** Resolves when the next message is stored or fails, or when the call is aborted. */
  change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  describe(reason: string): string {
    return `${reason}; ${this.#stored} of the messages are known to be stored`;
  }

  #notify(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }
}
