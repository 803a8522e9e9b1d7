import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ReceiveRequest } from '../api.ts';
import type { ScanFilter } from '../../model/filter/filter-scheduler.ts';

/** The maximum number of messages in one receive response, unless `maxPushBatch` or `maxRunBatch` applies. */
export const maxBatch = 32;
/** The maximum number of messages in one response to a RocketMQ push consumer. */
export const maxPushBatch = 128;
/** The maximum size of a push consumer's response that has more than `maxBatch` messages. */
const maxPushBytes = 1024 * 1024;
/** The maximum number of messages in one receive response if the request sets `runBytes`, which allows large batches. */
export const maxRunBatch = 32_768;
const maxResponseBytes = 16 * 1024 * 1024;
/**
 * The maximum number of ConsumeQueue entries that one receive scans for messages that match its filter. At this limit, the leader
 * writes the consumer group's progress to the Raft log before it scans further. A larger batch may scan one entry per message.
 */
const maxScan = 8192;
/**
 * The maximum number and total size of the records that one receive reads to evaluate its filter. At either limit, the leader
 * writes the consumer group's progress to the Raft log before it reads further. The `FilterScheduler` bounds the cost of
 * the evaluations.
 */
const maxReads = 1024;
const maxReadBytes = 16 * 1024 * 1024;

/** Tracks how many more messages and bytes one receive request may scan and deliver, across all queues. */
export class Allowance {
  messages: number;
  /** How many more ConsumeQueue entries may be scanned. */
  units: number;
  #reads = maxReads;
  #readBytes = maxReadBytes;
  #lastReadAt = -1;
  #bytes: number;
  #isEmpty = true;

  /** @param messagesMax the upper limit for `batchSize` */
  constructor(
    { batchSize, runBytes }: Pick<ReceiveRequest, 'batchSize' | 'runBytes'>,
    messagesMax: number = runBytes === undefined ? maxBatch : maxRunBatch,
  ) {
    this.messages = Math.max(1, Math.min(batchSize, messagesMax));
    this.units = Math.max(maxScan, Math.min(this.messages, maxRunBatch));
    this.#bytes = Math.max(1, Math.min(runBytes ?? maxResponseBytes, maxResponseBytes));
  }

  /** How many more bytes fit in the response. */
  get bytes(): number {
    return this.#bytes;
  }
  get isEmpty(): boolean {
    return this.#isEmpty;
  }
  get isSpent(): boolean {
    return this.messages <= 0 || this.units <= 0 || !this.mayRead;
  }
  get mayRead(): boolean {
    return this.#reads > 0 && this.#readBytes > 0 && this.#bytes > 0;
  }

  /** Whether a record of this size fits in the response. The first record always fits. */
  fits(bytes: number): boolean {
    return this.#isEmpty || bytes <= this.#bytes;
  }

  /** Like `fits`, but a record that does not fit also ends the response, so that no further records are read in vain. */
  admits(bytes: number): boolean {
    if (this.fits(bytes)) return true;
    this.#bytes = 0;
    return false;
  }

  /**
   * Ends the response before a message that cannot be read, so that the intact messages before it are delivered. Throws the
   * error if the response is empty, as it is when the next request starts at that message (S30).
   */
  endBeforeUnreadable(error: unknown): void {
    if (this.#isEmpty || !FlotillaError.is(error) || error.code === 'INTERNAL') throw error;
    this.#bytes = 0;
  }

  /**
   * Charges the read of one message to the receive's scan limits. `at` and `bytes` are the CommitLog position and size of the
   * message's record. A pack's bytes are charged only once for all its messages.
   */
  read(at: number, bytes: number): void {
    this.#reads -= 1;
    if (at !== this.#lastReadAt) this.#readBytes -= bytes;
    this.#lastReadAt = at;
  }

  /** Awaits a deferred filter result. If the filter has used up its time, the scan ends after this message. */
  async awaitMatch(isMatch: Promise<boolean>, filter: ScanFilter | undefined): Promise<boolean> {
    const result = await isMatch;
    if (filter?.share?.isSpent === true) this.#reads = 0;
    return result;
  }

  take(bytes: number, messages = 1): void {
    this.messages -= messages;
    this.#bytes -= bytes;
    this.#isEmpty = false;
  }
}

/** Allows more than `maxBatch` messages only if they are small, because large ones would just use more of the memory budget. */
export class PushAllowance extends Allowance {
  #takenMessages = 0;
  #takenBytes = 0;

  constructor(batchSize: number) {
    super({ batchSize }, maxPushBatch);
  }

  override fits(bytes: number): boolean {
    return super.fits(bytes) && (this.#takenMessages < maxBatch || this.#takenBytes + bytes <= maxPushBytes);
  }

  override take(bytes: number, messages = 1): void {
    super.take(bytes, messages);
    this.#takenMessages += messages;
    this.#takenBytes += bytes;
  }
}
