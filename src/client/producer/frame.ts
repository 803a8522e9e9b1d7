import type { Places } from '../../proto/produce-wire.ts';
import type { OutgoingMessage } from '../../model/message/encode-message.ts';
import type { Content } from './content.ts';
import type { Track } from './track.ts';

/** Receives the outcome of a send. For each message, either `stored` or `failed` is called once. */
export interface SendCallback {
  /** True if the send was canceled. If the message is still queued, it must then not be sent. */
  readonly isGone?: boolean;
  /** Called when the message is placed in a frame (produce request), and again if splitting that frame moves it to a new one. */
  moved?(frame: Frame): void;
  stored(frame: Frame, index: number, places: Places): void;
  failed(error: unknown, messageId: string): void;
}

/**
 * A new frame (produce request) accepts messages for `max(gatherMs, timeoutMs / 10)` milliseconds. This period is limited because
 * all messages of a frame share one deadline. It must not be too short either, because only large frames sustain throughput when
 * responses are slow. A FIFO topic, for example, has only one frame in flight per broker group.
 */
const gatherMs = 100;

/** One produce request: messages of one topic that are sent together, each with the callback that receives its outcome. */
export class Frame {
  readonly content: Content;
  readonly timeoutMs: number;
  /** True if the frame holds the messages of one `sendBatch` call, which share one callback and must be stored atomically. */
  readonly isWhole: boolean;
  readonly track: Track | undefined;
  /** Whether this produce request has been sent at least once, in which case the broker may have stored its messages. */
  wasSent = false;
  /** True if the frame was split from a larger one. */
  isPart = false;
  untilMs = 0;
  readonly #openedMs = Date.now();
  readonly #callbacks: SendCallback[] = [];

  constructor(
    content: Content,
    {
      timeoutMs,
      isWhole = false,
      track,
    }: { timeoutMs: number; isWhole?: boolean; track?: Track | undefined },
  ) {
    this.content = content;
    this.timeoutMs = timeoutMs;
    this.isWhole = isWhole;
    this.track = track;
  }

  get count(): number {
    return this.#callbacks.length;
  }

  /** Returns whether another message may be added to this produce request. The message's `timeoutMs` must equal the request's. */
  takes(timeoutMs: number, nowMs: number): boolean {
    const isYoung = nowMs - this.#openedMs < Math.max(gatherMs, this.timeoutMs / 10);
    return isYoung && timeoutMs === this.timeoutMs && !this.isWhole && !this.content.isFull;
  }

  add(message: OutgoingMessage, callback: SendCallback): void {
    this.content.add(message);
    this.#callbacks.push(callback);
    this.untilMs = Math.max(this.untilMs, message.bornMs + this.timeoutMs);
  }

  /**
   * Adds a message that has only a body. It shares the deadline of the previous message, which must have the same callback.
   * Returns the bytes by which the frame has grown, or 0 if the frame does not accept the body.
   */
  addBody(body: OutgoingMessage['body'], callback: SendCallback): number {
    if (this.#callbacks.at(-1) !== callback) return 0;
    const bytes = this.content.addBody?.(body) ?? 0;
    if (bytes > 0) this.#callbacks.push(callback);
    return bytes;
  }

  stored(places: Places): void {
    this.#callbacks.forEach((callback, index) => callback.stored(this, index, places));
  }

  /**
   * Reports a failure to the callback of each message that was not canceled.
   * @param errorOf returns the error for the message at an index
   */
  failed(errorOf: (index: number) => unknown): void {
    for (const [index, callback] of this.#callbacks.entries())
      if (callback.isGone !== true) callback.failed(errorOf(index), this.content.messageId(index));
  }

  /** Fails the messages that belong to the given message groups, and marks them as canceled so that they are not sent. */
  refuse(messageGroups: ReadonlySet<string>, errorOf: (index: number) => unknown): void {
    for (const [index, callback] of this.#callbacks.entries()) {
      const messageGroup = this.content.messageGroup(index);
      if (messageGroup === undefined || !messageGroups.has(messageGroup) || callback.isGone === true)
        continue;
      callback.failed(errorOf(index), this.content.messageId(index));
      this.#callbacks[index] = gone;
    }
  }

  get messageGroups(): ReadonlySet<string> {
    const groups = this.#callbacks.map((_, index) => this.content.messageGroup(index));
    return new Set(groups.filter((group) => group !== undefined));
  }

  /**
   * Returns the frames (produce requests) to send in place of this one, leaving out canceled messages. Each contiguous range of
   * remaining messages becomes one frame. If no message was canceled, the result contains just this frame.
   */
  remains(): readonly Frame[] {
    if (!this.#callbacks.some(({ isGone }) => isGone === true)) return [this];
    if (this.isWhole) return [];
    const runs: Frame[] = [];
    let start = 0;
    for (let at = 0; at <= this.count; at += 1) {
      if (at < this.count && this.#callbacks[at]?.isGone !== true) continue;
      if (at > start) runs.push(this.#cut(start, at));
      start = at + 1;
    }
    return runs;
  }

  halves(): readonly Frame[] {
    const middle = this.count >> 1;
    return [this.#cut(0, middle), this.#cut(middle, this.count)];
  }

  #cut(from: number, to: number): Frame {
    const part = new Frame(this.content.cut(from, to - from), {
      timeoutMs: this.timeoutMs,
      track: this.track,
    });
    part.isPart = true;
    part.untilMs = this.untilMs;
    for (const callback of this.#callbacks.slice(from, to)) {
      part.#callbacks.push(callback);
      callback.moved?.(part);
    }
    return part;
  }
}

const gone: SendCallback = { isGone: true, stored: () => undefined, failed: () => undefined };
