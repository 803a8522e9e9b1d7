import { errorCodes, isErrorCode, type ErrorCode } from '../../errors/codes.ts';
import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import type { OutgoingMessage } from '../../model/message/encode-message.ts';
import type { Places } from '../../proto/produce-wire.ts';
import type { Content } from './content.ts';
import { Frame, type SendCallback } from './frame.ts';
import type { BufferLimit } from './buffer-limit.ts';
import { isSameTrack, mayCross, trackOf, type Track } from './track.ts';

interface BatchQueueOptions {
  /**
   * Whether to preserve the order within message groups, as FIFO topics require. If true, only one frame (produce request) may be
   * in flight to each broker group at a time; see `Track`.
   */
  readonly isOrdered: boolean;
  readonly room: BufferLimit;
  /**
   * Creates the empty message container for a new frame (produce request).
   * @param isWhole whether the frame's messages must be stored atomically
   */
  readonly open: (isWhole: boolean) => Content;
  /** Returns the number of broker group leaders that store the topic's messages. The limits on requests in flight apply per leader. */
  readonly leaders: () => number;
  /**
   * Returns the mapping from the topic's queues to broker groups, run-length encoded like `Placement.owners`. The mapping exists
   * only for a FIFO topic that is spread across several broker groups. For any other topic, the result is undefined.
   */
  readonly owners: () => readonly number[] | undefined;
  /**
   * Sends a frame (produce request), and retries until it is stored or times out.
   * @throws FlotillaError the server's refusal, or OUTCOME_UNKNOWN
   */
  readonly send: (frame: Frame) => Promise<Places>;
  /** Schedules a call to `flush` for the end of the current event loop iteration. */
  readonly wake: () => void;
  /** Returns the time in milliseconds on a monotonic clock. */
  readonly nowMs: () => number;
}

/**
 * The maximum number of frames (produce requests) in flight per leader. The state of the next queued frame selects the limit:
 * - `open`: the frame has room left. The limit is low, because the frame collects more messages while it waits.
 * - `full`: the frame is full. The limit is highest, because waiting gains nothing, and the leader needs several frames to fill
 * one Raft entry while it replicates another.
 * - `slow`: the frame is full, but the connection has not proved to be fast. The limit rises towards `full` with the measured speed.
 * - `splitting`: the frame is full, but a refused frame is being split. The limit is lower, so that few messages overtake the
 * invalid one before its sender learns of the failure.
 * - `rare`: no frame was sent for `rareMs`. The limit is higher than `open`, because traffic is too light to batch and waiting
 * would only add latency.
 */
const inFlightMax = { open: 2, full: 16, slow: 4, splitting: 2, rare: 8 } as const;
/**
 * The time in which the full frames in flight should be stored. A frame's timeout includes its wait behind earlier frames, so a
 * longer backlog on a slow connection would cause timeouts and retries.
 */
const backlogMs = 500;
const rareMs = 1;
const unusedMs = 1000;
/** For this long after a queued frame has timed out, the queue counts as overloaded. */
const overloadedMs = 1000;
/** An overloaded queue fails a frame that has less time left than this many round trips, plus the interval between the checks. */
const reserve = { roundTrips: 2, ms: 100 } as const;
/**
 * The maximum number of blocked produce requests that a FIFO topic's queue skips in search of a request that it can send.
 * Skipping preserves the order, because the skipped requests go to other broker groups.
 */
const passedMax = 1024;

/** Queues the outgoing frames (produce requests) for one topic and message type, and decides when to send each frame. */
export class BatchQueue {
  readonly #options: BatchQueueOptions;
  readonly #queue: Frame[] = [];
  readonly #inFlight = new Set<Frame>();
  #partsInFlight = 0;
  /** The current limit per leader for full frames, between `inFlightMax.slow` and `inFlightMax.full`. */
  #fullMax: number = inFlightMax.slow;
  /** When this queue last sent a produce request, according to `options.nowMs`. */
  #lastSentMs = 0;
  /** When a queued produce request last timed out, according to `options.nowMs`. */
  #lastExpiredMs = -Infinity;
  /** How long the latest stored produce request took, or 0 if none has been stored. */
  #tookMs = 0;

  constructor(options: BatchQueueOptions) {
    this.#options = options;
  }

  /** Whether the queue has no frames, and its measurement of the connection's speed is outdated. */
  get isUnused(): boolean {
    return (
      this.#queue.length + this.#inFlight.size === 0 && this.#options.nowMs() - this.#lastSentMs > unusedMs
    );
  }

  /** The send timeout of the first queued produce request, or Infinity if the queue is empty. */
  get timeoutMs(): number {
    return this.#queue[0]?.timeoutMs ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Adds the message to the last queued frame (produce request), or starts a new frame if the last one does not accept the
   * message. In a FIFO topic, the frame must also be bound for the same broker group as the message. Returns the frame.
   */
  put(message: OutgoingMessage, callback: SendCallback, timeoutMs: number): Frame {
    const track = this.#trackOf(message);
    const last = track === undefined ? this.#queue.at(-1) : this.#lastBefore(track);
    const frame =
      last?.takes(timeoutMs, message.bornMs) === true && isSameTrack(last.track, track)
        ? last
        : new Frame(this.#options.open(false), { timeoutMs, track });
    const before = frame === last ? frame.content.size : 0;
    frame.add(message, callback);
    if (frame !== last) this.#queue.push(frame);
    this.#options.room.take(frame.content.topic, frame.content.size - before);
    this.#options.wake();
    return frame;
  }

  /** Adds a body to the last queued frame. Returns false if that frame does not accept it; see `Frame.addBody`. */
  append(body: OutgoingMessage['body'], callback: SendCallback): boolean {
    const last = this.#queue.at(-1);
    const bytes = last?.addBody(body, callback) ?? 0;
    if (last === undefined || bytes === 0) return false;
    this.#options.room.take(last.content.topic, bytes);
    return true;
  }

  /** Queues the messages as a produce request of their own, which the broker stores atomically. */
  putWhole(messages: readonly OutgoingMessage[], callback: SendCallback, timeoutMs: number): Frame {
    const [first, ...others] = messages.map((message) => this.#trackOf(message));
    const track = others.every((other) => isSameTrack(first, other)) ? first : undefined;
    const frame = new Frame(this.#options.open(true), { timeoutMs, isWhole: true, track });
    for (const message of messages) frame.add(message, callback);
    this.#queue.push(frame);
    this.#options.room.take(frame.content.topic, frame.content.size);
    this.#options.wake();
    return frame;
  }

  /** Sends as many queued produce requests as the limits on requests in flight allow. */
  flush(): void {
    for (let frame = this.#takeNext(); frame !== undefined; frame = this.#takeNext()) {
      const remains = frame.remains();
      if (remains[0] === frame) void this.#deliver(frame);
      else this.#replace(frame, remains);
    }
  }

  /**
   * Fails the queued produce requests whose deadline has passed, with the error `reason`. An overloaded queue fails them earlier,
   * because it would otherwise send only requests that have no time left to succeed.
   */
  expire(nowMs: number, reason: FlotillaError): void {
    const isOverloaded = this.#tookMs > 0 && this.#options.nowMs() - this.#lastExpiredMs < overloadedMs;
    const reserveMs = isOverloaded ? reserve.roundTrips * this.#tookMs + reserve.ms : 0;
    const late = this.#queue.filter(
      ({ untilMs, timeoutMs }) => untilMs <= nowMs + Math.min(reserveMs, timeoutMs / 2),
    );
    if (late.length === 0) return;
    this.#lastExpiredMs = this.#options.nowMs();
    for (const frame of late) this.#drop(frame, reason);
    this.#options.wake();
  }

  refuseAll(reason: FlotillaError): void {
    for (const frame of this.#queue.splice(0)) this.#end(frame, () => frame.failed(errorsOf(frame, reason)));
  }

  #trackOf({ messageGroup }: OutgoingMessage): Track | undefined {
    return this.#options.isOrdered ? trackOf(messageGroup, this.#options.owners()) : undefined;
  }

  /**
   * Returns the last queued frame (produce request) that may share a message group with `track`. To preserve FIFO order, a new
   * message on `track` must not be sent before the returned frame.
   */
  #lastBefore(track: Track): Frame | undefined {
    return this.#queue.findLast((frame) => mayCross(frame.track, track));
  }

  /** Removes and returns the next queued produce request that may be sent now. Returns undefined if all of them must wait. */
  #takeNext(): Frame | undefined {
    const [first] = this.#queue;
    if (first === undefined) return undefined;
    if (!this.#options.isOrdered) return this.#mayLeave(first) ? this.#queue.shift() : undefined;
    const ahead = Array.from(this.#inFlight, ({ track }) => track);
    for (const [at, { track }] of this.#queue.entries()) {
      if (!ahead.some((other) => mayCross(other, track))) return this.#queue.splice(at, 1)[0];
      if (track === undefined || at === passedMax) break;
      if (!ahead.some((other) => isSameTrack(other, track))) ahead.push(track);
    }
    return undefined;
  }

  #mayLeave({ content, isWhole }: Frame): boolean {
    const inFlight = this.#inFlight.size / this.#options.leaders();
    const fullMax = this.#partsInFlight > 0 ? inFlightMax.splitting : this.#fullMax;
    if (content.isFull || isWhole) return inFlight < fullMax;
    if (inFlight < inFlightMax.open) return true;
    return inFlight < inFlightMax.rare && this.#options.nowMs() - this.#lastSentMs >= rareMs;
  }

  async #deliver(frame: Frame): Promise<void> {
    this.#inFlight.add(frame);
    if (frame.isPart) this.#partsInFlight += 1;
    const sentMs = (this.#lastSentMs = this.#options.nowMs());
    const isFull = frame.content.isFull || frame.isWhole;
    const inFlight = Math.ceil(this.#inFlight.size / this.#options.leaders());
    frame.wasSent = true;
    try {
      const places = await this.#options.send(frame);
      this.#tookMs = this.#options.nowMs() - sentMs;
      if (isFull) this.#fullMax = fullMaxOf(inFlight, this.#tookMs);
      this.#end(frame, () => frame.stored(places));
    } catch (error) {
      if (frame.count > 1 && !frame.isWhole && FlotillaError.is(error, ...splittable))
        this.#replace(frame, frame.halves());
      else this.#fail(frame, error);
    }
    this.#inFlight.delete(frame);
    if (frame.isPart) this.#partsInFlight -= 1;
    this.#options.wake();
  }

  #drop(frame: Frame, reason: FlotillaError): void {
    const at = this.#queue.indexOf(frame);
    if (at < 0) return;
    this.#queue.splice(at, 1);
    this.#fail(frame, reason);
  }

  /**
   * Reports the error for every message of a produce request. In a FIFO topic, queued messages of the same message groups fail
   * too, because they would otherwise overtake the failed messages.
   */
  #fail(frame: Frame, error: unknown): void {
    this.#end(frame, () => frame.failed(errorsOf(frame, error)));
    if (!this.#options.isOrdered) return;
    const messageGroups = frame.messageGroups;
    const reason = behindFailure(error);
    for (const behind of this.#queue) behind.refuse(messageGroups, errorsOf(behind, reason));
    this.#options.room.refuse(
      ({ topic, messageGroup = '' }) => topic === frame.content.topic && messageGroups.has(messageGroup),
      reason,
    );
  }

  #end(frame: Frame, notify: () => void): void {
    this.#options.room.free(frame.content.topic, frame.content.size);
    notify();
  }

  /** Replaces a frame (produce request) with the smaller frames into which it was split. The parts go to the front of the queue. */
  #replace(frame: Frame, parts: readonly Frame[]): void {
    this.#queue.unshift(...parts);
    for (const part of parts) this.#options.room.take(part.content.topic, part.content.size);
    this.#options.room.free(frame.content.topic, frame.content.size);
  }
}

/** Returns the error for the messages that wait behind a failed one of their message group. */
function behindFailure(cause: unknown): FlotillaError {
  const earlier = asFlotillaError(cause);
  const what = earlier.outcome === 'refused' ? 'failed' : 'has an unknown outcome';
  const text = `the message was not sent, because an earlier message in its message group ${what}: ${earlier.message}`;
  return new FlotillaError(refusalCodeOf(earlier), text, { cause });
}

/** An unsent message cannot share an unknown outcome. It gets the last attempt's refusal, or OVERLOADED like a timeout in the queue. */
function refusalCodeOf({ outcome, code, details }: FlotillaError): ErrorCode {
  if (outcome === 'refused') return code;
  const last = String(details?.['lastRefusal']);
  return isErrorCode(last) && errorCodes[last].retry !== 'unknown' ? last : 'OVERLOADED';
}

/** Returns how many full frames may be in flight to a leader that stored `frames` frames in `tookMs`. */
function fullMaxOf(frames: number, tookMs: number): number {
  return Math.max(inFlightMax.slow, Math.min(inFlightMax.full, Math.floor((frames * backlogMs) / tookMs)));
}

/**
 * The errors that a single bad message can cause for a whole produce request. After one of these errors, the request is split in
 * half and both halves are resent, until the bad message is isolated.
 */
const splittable = ['INVALID_ARGUMENT', 'LIMIT_EXCEEDED'] as const;

/**
 * Returns a function that creates the error for each message of a failed produce request. The error includes the message id only
 * if the application can safely resend with that id. Ids from a pack are omitted, because the broker deduplicates only whole
 * packs.
 */
function errorsOf({ content }: Frame, error: unknown): (index: number) => unknown {
  if (!FlotillaError.is(error)) return () => error;
  const { code, message, cause } = error;
  return (index) => {
    const messageId = content.knowsIds ? content.messageId(index) : undefined;
    return new FlotillaError(code, message, { cause, messageId });
  };
}
