import { performance } from 'node:perf_hooks';
import { clearInterval, setImmediate, setInterval } from 'node:timers';
import { asFlotillaError, assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { done, type Outcome } from '../../errors/outcome.ts';
import type { Places } from '../../proto/produce-wire.ts';
import { explainRefusal } from '../wire/credentials/reauthentication.ts';
import type { Session } from '../wire/session.ts';
import { typeOf, type OutgoingMessage } from '../../model/message/encode-message.ts';
import type { MessageType } from '../../model/message/fields.ts';
import { ProduceConnection } from '../wire/produce/produce-connection.ts';
import { retry } from '../wire/retry.ts';
import { PackSeries, SingleContent } from './content.ts';
import type { Frame, SendCallback } from './frame.ts';
import { BatchQueue } from './batch-queue.ts';
import { BufferLimit } from './buffer-limit.ts';
import { withReason } from '../outgoing/wrong-type.ts';

const checkIntervalMs = 100;
/** How many appended bodies may share the deadline of an earlier message, and so its reading of the clock. */
const appendsMax = 15;

/**
 * Batches outgoing messages into frames (produce requests). Messages that the application sends to one topic in the same event
 * loop iteration share a frame. Each frame is retried until it is stored or times out.
 */
export class Accumulator implements Disposable {
  readonly room: BufferLimit;
  readonly #session: Session;
  readonly #connection: ProduceConnection;
  readonly #batchQueues = new Map<string, BatchQueue>();
  /** The queues that have changed since they were last flushed. */
  #changed = new Set<BatchQueue>();
  #lastChanged: BatchQueue | undefined;
  readonly #stopped = new AbortController();
  #timer: NodeJS.Timeout | undefined;
  #isAwake = false;
  #isConnecting = false;
  /** The queue that received the latest `put` of this event loop iteration. */
  #latest: BatchQueue | undefined;
  #appends = 0;
  /**
   * The error from the latest failed attempt to connect. Sends that time out while the client is disconnected fail with this
   * error.
   */
  #fault: FlotillaError | undefined;
  readonly #onIdle: (() => void)[] = [];

  constructor(session: Session, bufferBytes: number) {
    this.#session = session;
    this.#connection = new ProduceConnection(session);
    this.room = new BufferLimit(bufferBytes);
  }

  put(message: OutgoingMessage, callback: SendCallback, timeoutMs: number): Frame {
    this.#latest = this.#batchQueue(message);
    this.#appends = 0;
    return this.#latest.put(message, callback, timeoutMs);
  }

  /**
   * Writes a body directly into the pack that holds the callback's previous message, with the same topic and timeout. Returns
   * false if the caller must use `put` instead.
   */
  append(body: OutgoingMessage['body'], callback: SendCallback): boolean {
    this.#appends += 1;
    return this.#appends <= appendsMax && this.#latest?.append(body, callback) === true;
  }

  /** Queues messages that must be stored atomically. The caller must ensure that they all have the same topic and message type. */
  putWhole(messages: readonly OutgoingMessage[], callback: SendCallback, timeoutMs: number): Frame {
    const [first] = messages;
    assert(first !== undefined, 'a batch has a message');
    return this.#batchQueue(first).putWhole(messages, callback, timeoutMs);
  }

  /** Resolves when every pending send has succeeded or failed. */
  idle(): Promise<void> {
    if (this.#stopped.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onIdle.push(resolve);
      this.#wake();
    });
  }

  /** Immediately fails all pending sends. */
  [Symbol.dispose](): void {
    const reason = new FlotillaError('CLOSED', 'the client was closed');
    this.#stopped.abort(reason);
    this.#connection[Symbol.dispose]();
    this.room.refuse(() => true, reason);
    for (const batchQueue of this.#batchQueues.values()) batchQueue.refuseAll(reason);
    clearInterval(this.#timer);
    this.#notifyIdle();
  }

  #batchQueue(message: OutgoingMessage): BatchQueue {
    const { topic } = message;
    const type = message.id === undefined ? undefined : typeOf(message);
    const key = type === undefined ? topic : `${topic}\n${type}`;
    const known = this.#batchQueues.get(key);
    if (known !== undefined) return known;
    const batchQueue = this.#newQueue(topic, type);
    this.#batchQueues.set(key, batchQueue);
    return batchQueue;
  }

  /**
   * Creates the send queue for one topic and message type.
   * @param type the message type, or undefined for the queue of NORMAL messages that are sent in packs
   */
  #newQueue(topic: string, type: MessageType | undefined): BatchQueue {
    const leaders = (): number => this.#connection.leadersOf(topic);
    const packs = new PackSeries(topic, {
      count: leaders,
      waitingAt: (slice) => this.#connection.waitingAt(topic, slice),
    });
    const batchQueue: BatchQueue = new BatchQueue({
      isOrdered: type === 'FIFO',
      room: this.room,
      open: (isWhole) =>
        type === undefined
          ? packs.next()
          : new SingleContent(topic, { type, isNonAtomic: type === 'FIFO' && !isWhole }),
      leaders,
      owners: () => this.#connection.ownersOf(topic),
      send: (frame) => this.#send(frame, type),
      wake: () => {
        if (this.#lastChanged !== batchQueue) this.#changed.add((this.#lastChanged = batchQueue));
        this.#wake();
      },
      nowMs: () => performance.now(),
    });
    return batchQueue;
  }

  #wake(): void {
    if (this.#isAwake || this.#stopped.signal.aborted) return;
    this.#isAwake = true;
    this.#timer ??= setInterval(() => this.#expire(), checkIntervalMs);
    setImmediate(() => {
      this.#isAwake = false;
      this.#latest = undefined;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#connection.isOpen) {
      const changed = this.#changed;
      this.#changed = new Set();
      this.#lastChanged = undefined;
      for (const batchQueue of changed) batchQueue.flush();
    } else void this.#connect();
    if (this.room.isIdle) this.#notifyIdle();
  }

  #notifyIdle(): void {
    for (const resolve of this.#onIdle.splice(0)) resolve();
  }

  /**
   * Connects to the cluster, with retries. Outgoing messages stay queued until the client is connected, so that the application
   * can still cancel them.
   */
  async #connect(): Promise<void> {
    if (this.#isConnecting || this.room.isIdle) return;
    this.#isConnecting = true;
    const attempt = async (): Promise<Outcome<unknown>> => {
      if (this.room.isIdle) return done(null);
      // Divide the timeout among the addresses, so that one hung server does not use up the time for the other addresses.
      const timeoutMs = [...this.#batchQueues.values()].reduce(
        (least, batchQueue) => Math.min(least, batchQueue.timeoutMs),
        Infinity,
      );
      const outcome = await this.#connection.open(timeoutMs / this.#session.addresses.length);
      if (outcome.kind === 'refused')
        this.#fault = new FlotillaError(
          outcome.code,
          explainRefusal(outcome.message, this.#session.identity.source),
        );
      return outcome;
    };
    try {
      await this.#retry(attempt, Number.POSITIVE_INFINITY);
      this.#fault = undefined;
    } catch (error) {
      const reason = asFlotillaError(error);
      for (const batchQueue of this.#batchQueues.values()) batchQueue.refuseAll(reason);
    }
    this.#isConnecting = false;
    this.#wake();
  }

  async #send(frame: Frame, type: MessageType = 'NORMAL'): Promise<Places> {
    try {
      const timeoutMs = frame.untilMs - Date.now();
      return await this.#retry((limits) => this.#connection.send(frame.content, limits), timeoutMs);
    } catch (error) {
      throw withReason(error, type);
    }
  }

  #retry<T>(attempt: Parameters<typeof retry<T>>[0], timeoutMs: number): Promise<T> {
    const { hooks, identity } = this.#session;
    const { signal } = this.#stopped;
    return retry(attempt, { timeoutMs, signal }, { call: 'send', hooks, identity });
  }

  #expire(): void {
    const nowMs = Date.now();
    const reason = this.#connection.isOpen
      ? new FlotillaError(
          'OVERLOADED',
          'timed out waiting for earlier sends to the topic to complete; send more slowly or raise the timeout',
        )
      : (this.#fault ?? new FlotillaError('UNREACHABLE', 'timed out waiting for a connection'));
    for (const [key, batchQueue] of this.#batchQueues) {
      batchQueue.expire(nowMs, reason);
      if (batchQueue.isUnused) {
        this.#batchQueues.delete(key);
        this.#changed.delete(batchQueue);
      }
    }
    this.room.expire(nowMs);
    if (!this.room.isIdle) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#batchQueues.clear();
    this.#changed.clear();
  }
}
