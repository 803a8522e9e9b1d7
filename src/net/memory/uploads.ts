import { refused, type Refusal } from '../../errors/outcome.ts';
import { holdsEqualShare, memoryBudget, smallBytes, type MemoryBudget, type UploadSize } from './budget.ts';
import { readLimiter, type ReadLimiter } from './read-limiter.ts';

export const uploadLimits = {
  smallBytes,
  /** Requests up to this size, such as a producer's batches, have their own queue, so that larger ones cannot delay them. */
  mediumBytes: (1 << 20) + (64 << 10),
  /** While others wait, an upload with a reservation must receive `progressBytes` in every `stallMs`. */
  progressBytes: 64 << 10,
  stallMs: 5000,
  /** Above this size of the sends in flight, uploads with a reservation are throttled once they exceed `mediumBytes`. */
  inFlightBytes: 16 << 20,
} as const;

/** Node.js reads one more chunk from a paused socket. */
export const socketReadAheadBytes: number = 64 << 10;
/** Memory is short when unreserved uploads or sends in flight exceed these parts of the budget. */
const shortShares = { uploads: 1 / 16, inFlight: 1 / 8 } as const;
/** One throttled upload per interval may finish anyway, so that other sends cannot starve large ones. */
const exemptEveryMs = 1000;
/** A topic whose waiting uploads hold more than this part of the memory for uploads is refused first. */
const floodShare = 1 / 4;
/** The uploads of one connection share its bandwidth, so their number multiplies `stallMs`, up to this factor. */
const stallFactorMax = 12;
const tickMs = 20;
/** A late tick counts for at most this long, so that a stalled server does not disconnect its clients. */
const tickMsMax = 250;

const queueFull = refused(
  'OVERLOADED',
  'too many large requests are waiting for memory; retry later, or raise memory.budgetBytes',
);
const tooSlow = refused(
  'OVERLOADED',
  'the request arrived too slowly while others were waiting for memory; retry later, or raise memory.budgetBytes',
);

/** A connection or an HTTP/2 stream on which requests arrive. */
export interface UploadSource {
  /** How much more input the source can buffer after it has been paused. */
  readonly readAheadBytes: number;
  /** The topic to which the request sends, if it is already known. */
  readonly topic?: string | undefined;
  /** The number of uploads on the source's connection, including its own. @default 1 */
  readonly concurrentUploads?: number;
  /** Whether the server has paused the source for its own reasons, so that the client is not to blame for a stall. */
  isHeldBack?(): boolean;
  /** The upload is no longer paused. */
  proceed(): void;
  /** The source must discard its unfinished request and close. */
  refuse(refusal: Refusal): void;
}

/** The unfinished request of one source. Only `Uploads` changes it. */
export class Upload {
  readonly source: UploadSource;
  state: 'unreserved' | 'waiting' | 'reserved' | 'closed' = 'unreserved';
  throttle: 'off' | 'on' | 'exempt' = 'off';
  bufferedBytes = 0;
  /** The size of the reservation that the upload holds or waits for. */
  size = 0;
  /** The bytes that count as `uploads` in the budget. */
  chargedBytes = 0;
  /** The bytes received since the reservation began, and their number when `stalledMs` was last reset. */
  receivedBytes = 0;
  checkedBytes = 0;
  stalledMs = 0;

  constructor(source: UploadSource) {
    this.source = source;
  }

  /** Whether the source must not read. */
  get isPaused(): boolean {
    return this.state === 'waiting' || this.state === 'closed' || this.throttle === 'on';
  }
}

type Limiter = Pick<ReadLimiter, 'onRead' | 'delayMs'>;

/** The uploads of one range of sizes. */
class SizeClass {
  readonly name: UploadSize;
  /** The part of the limit for sends that this class may reserve. */
  readonly share: number;
  readonly waiting: Upload[] = [];
  readonly reserved = new Set<Upload>();
  reservedBytes = 0;
  #takesOldest = false;

  constructor(name: UploadSize, share: number) {
    this.name = name;
    this.share = share;
  }

  /** Alternates between the oldest upload, so that none starves, and the newest, whose client has probably not timed out yet. */
  takeNext(): Upload | undefined {
    this.#takesOldest = !this.#takesOldest;
    return this.#takesOldest ? this.waiting.shift() : this.waiting.pop();
  }
}

/**
 * Bounds the memory of unfinished requests (S46). Pausing all of them at the limit would deadlock, because only a complete request
 * frees its memory. When memory is short, an upload therefore waits until its full size is reserved, and can then always finish.
 */
export class Uploads {
  readonly #budget: MemoryBudget;
  readonly #limiter: Limiter;
  readonly #large = new SizeClass('large', 3 / 4);
  readonly #medium = new SizeClass('medium', 1 / 4);
  readonly #throttled = new Set<Upload>();
  #throttledMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(budget: MemoryBudget, limiter: Limiter = readLimiter) {
    this.#limiter = limiter;
    this.#budget = budget;
  }

  /**
   * Records a source's input after its parser has consumed the complete requests. This can refuse any waiting upload.
   * @param size the size of the unfinished request, or an upper bound if the size is unknown
   * @param receivedBytes the number of bytes that have arrived since the last call
   */
  update(upload: Upload, bufferedBytes: number, size: number, receivedBytes: number): void {
    if (upload.state === 'closed') return;
    upload.receivedBytes += receivedBytes;
    const isSmall = Math.min(bufferedBytes, size) <= smallBytes;
    if (!isSmall && receivedBytes > 0) this.#limiter.onRead();
    // A reservation covers one request, so that a client that sends continuously does not keep it.
    const isNextRequest = bufferedBytes < upload.bufferedBytes / 2 || upload.receivedBytes > 2 * upload.size;
    if (isSmall || isNextRequest || size > upload.size) this.#release(upload);
    upload.bufferedBytes = bufferedBytes;
    this.#charge(upload);
    if (!isSmall && upload.state === 'unreserved' && this.#isShort) this.#request(upload, size);
    if (bufferedBytes > uploadLimits.mediumBytes) this.#throttle(upload);
  }

  close(upload: Upload): void {
    this.#release(upload);
    upload.state = 'closed';
    upload.bufferedBytes = 0;
    this.#charge(upload);
  }

  usageOf(size: UploadSize): { readonly reservedBytes: number; readonly hasWaiters: boolean } {
    const { reservedBytes, waiting } = size === 'large' ? this.#large : this.#medium;
    return { reservedBytes, hasWaiters: waiting.length > 0 };
  }

  /** Called when the usage of the broker's other processes has changed. */
  wake(): void {
    this.#admit(this.#large);
    this.#admit(this.#medium);
    this.#schedule();
  }

  /** Passes free memory to the waiting uploads. A timer calls this method while any upload of the broker is paused. */
  tick(elapsedMs: number): void {
    for (const sizes of [this.#large, this.#medium]) {
      this.#admit(sizes);
      if (this.#hasQueue(sizes)) for (const upload of sizes.reserved) this.#checkProgress(upload, elapsedMs);
    }
    this.#unthrottle(elapsedMs);
    this.#shed();
  }

  #admit(sizes: SizeClass): void {
    while (sizes.waiting.length > 0 && this.#hasRoom(sizes)) {
      const upload = sizes.takeNext();
      if (upload === undefined) break;
      this.#reserve(upload);
      upload.source.proceed();
    }
  }

  get #isShort(): boolean {
    const budget = this.#budget;
    return (
      budget.total('uploads') > budget.limitBytes * shortShares.uploads ||
      this.#inFlightBytes > budget.limitBytes * shortShares.inFlight ||
      budget.awaitsConfirmation('uploads')
    );
  }

  get #inFlightBytes(): number {
    return this.#budget.total('sends') - this.#totalReserved(this.#large) - this.#totalReserved(this.#medium);
  }

  #totalReserved({ name, reservedBytes }: SizeClass): number {
    return reservedBytes + this.#budget.others.bytes[name];
  }

  /** Whether uploads of this class are waiting in any process. */
  #hasQueue({ name, waiting }: SizeClass): boolean {
    return waiting.length + this.#budget.others.waiting[name] > 0;
  }

  #classOf({ size }: Upload): SizeClass {
    return size > uploadLimits.mediumBytes ? this.#large : this.#medium;
  }

  /** The next request's size is ignored, so that even a request that exceeds the limit gets its turn. */
  #hasRoom(sizes: SizeClass): boolean {
    const { name, share } = sizes;
    const limit = this.#budget.limitOf('sends');
    if (this.#budget.awaitsConfirmation('sends')) return false;
    if (holdsEqualShare(sizes.reservedBytes, limit * share, this.#budget.others.waiting[name])) return false;
    const reservedBytes = this.#totalReserved(sizes);
    return reservedBytes < limit * share && reservedBytes + this.#inFlightBytes < limit;
  }

  #request(upload: Upload, size: number): void {
    upload.size = size;
    const sizes = this.#classOf(upload);
    if (!this.#hasQueue(sizes) && this.#hasRoom(sizes)) return this.#reserve(upload);
    upload.state = 'waiting';
    sizes.waiting.push(upload);
    this.#budget.waits.uploads += 1;
    this.#charge(upload);
    this.#shed();
    this.#schedule();
  }

  #reserve(upload: Upload): void {
    const sizes = this.#classOf(upload);
    upload.state = 'reserved';
    sizes.reserved.add(upload);
    sizes.reservedBytes += upload.size;
    this.#budget.add('sends', upload.size);
    this.#charge(upload);
  }

  /**
   * Keeps the large uploads from finishing all at once. Their copies would multiply the memory, encoding them would delay Raft's
   * heartbeats, and small messages would queue behind them for the log.
   */
  #throttle(upload: Upload): void {
    if (upload.state !== 'reserved' || upload.throttle !== 'off') return;
    if (this.#inFlightBytes <= uploadLimits.inFlightBytes) return;
    upload.throttle = 'on';
    this.#throttled.add(upload);
    this.#schedule();
  }

  #unthrottle(elapsedMs: number): void {
    const isBusy = this.#inFlightBytes > uploadLimits.inFlightBytes;
    this.#throttledMs += elapsedMs;
    if (isBusy && this.#throttledMs < exemptEveryMs) return;
    this.#throttledMs = 0;
    // Each resumed upload may finish with its next chunk, so only as many resume as fit.
    let roomBytes = uploadLimits.inFlightBytes - this.#inFlightBytes;
    for (const upload of this.#throttled) {
      this.#throttled.delete(upload);
      upload.throttle = isBusy ? 'exempt' : 'off';
      roomBytes -= upload.size;
      upload.source.proceed();
      if (roomBytes <= 0) return;
    }
  }

  /** Gives up an upload's reservation, or its place in the queue. */
  #release(upload: Upload): void {
    const sizes = this.#classOf(upload);
    if (upload.state === 'waiting') sizes.waiting.splice(sizes.waiting.lastIndexOf(upload), 1);
    else if (sizes.reserved.delete(upload)) {
      this.#throttled.delete(upload);
      upload.throttle = 'off';
      sizes.reservedBytes -= upload.size;
      this.#budget.add('sends', -upload.size);
    }
    upload.state = 'unreserved';
    upload.size = upload.receivedBytes = upload.checkedBytes = upload.stalledMs = 0;
  }

  #charge(upload: Upload): void {
    const { state, bufferedBytes, size, source } = upload;
    const bytes =
      state === 'waiting' ? bufferedBytes + source.readAheadBytes : Math.max(0, bufferedBytes - size);
    this.#budget.add('uploads', bytes - upload.chargedBytes);
    upload.chargedBytes = bytes;
  }

  #checkProgress(upload: Upload, elapsedMs: number): void {
    if (upload.receivedBytes - upload.checkedBytes >= uploadLimits.progressBytes) {
      upload.checkedBytes = upload.receivedBytes;
      upload.stalledMs = 0;
    } else if (!upload.isPaused && upload.source.isHeldBack?.() !== true) upload.stalledMs += elapsedMs;
    const factor = Math.min(upload.source.concurrentUploads ?? 1, stallFactorMax);
    // The client is not to blame for the time in which the limiter does not read it.
    if (upload.stalledMs > factor * uploadLimits.stallMs + this.#limiter.delayMs)
      this.#refuse(upload, tooSlow);
  }

  /**
   * Waiting uploads hold memory too, so the newest ones are refused if there are too many. The last one may exceed the limit,
   * because uploads that hold less memory would otherwise take every free place from those over gRPC.
   */
  #shed(): void {
    while (this.#budget.isFull('uploads') && this.#mayShed) {
      const newest = this.#newestOfFlood() ?? this.#large.waiting.at(-1) ?? this.#medium.waiting.at(-1);
      if (newest === undefined) return;
      if (this.#budget.total('uploads') - newest.chargedBytes < this.#budget.limitOf('uploads')) return;
      this.#refuse(newest, queueFull);
    }
  }

  /** If uploads wait in several processes, those with the longest queues refuse theirs. */
  get #mayShed(): boolean {
    const budget = this.#budget;
    if (budget.awaitsConfirmation('sends')) return false;
    const rivals = budget.others.waiting.large + budget.others.waiting.medium;
    return rivals === 0 || holdsEqualShare(budget.used.uploads, budget.limitOf('uploads'), rivals);
  }

  /** Returns the newest waiting upload of a topic that exceeds `floodShare`, so that one topic cannot crowd out the others. */
  #newestOfFlood(): Upload | undefined {
    const waiting = this.#medium.waiting.concat(this.#large.waiting);
    const bytesByTopic = new Map<string, number>();
    for (const { source, chargedBytes } of waiting) {
      const { topic } = source;
      if (topic === undefined) continue;
      const bytes = (bytesByTopic.get(topic) ?? 0) + chargedBytes;
      if (bytes > floodShare * this.#budget.used.uploads)
        return waiting.findLast((upload) => upload.source.topic === topic);
      bytesByTopic.set(topic, bytes);
    }
    return undefined;
  }

  #refuse(upload: Upload, refusal: Refusal): void {
    this.close(upload);
    this.#budget.refusals.uploads += 1;
    upload.source.refuse(refusal);
  }

  #schedule(): void {
    const isAnyPaused =
      this.#hasQueue(this.#large) || this.#hasQueue(this.#medium) || this.#throttled.size > 0;
    if (this.#timer !== undefined || !isAnyPaused) return;
    const startMs = performance.now();
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.tick(Math.min(performance.now() - startMs, tickMsMax));
      this.#schedule();
    }, tickMs).unref();
  }
}

/** The uploads of this process. */
export const uploads = new Uploads(memoryBudget);
