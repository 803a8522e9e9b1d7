import { toError } from '../../../errors/flotilla-error.ts';
import type { Decoder } from '../../messages/topic.ts';
import type { Session } from '../../wire/session.ts';
import type { MessageFields } from '../../../model/message/decode-message.ts';
import { DeliveredMessage, type Settlements } from './delivered-message.ts';
import type { Leased, DeliveryBatch, Place } from './delivery-batch.ts';

/** The part of `Prefetcher` that is accessible through a `HeldMessage`. See `Prefetcher` for the documentation of each method. */
interface Holder {
  readonly topic: string;
  readonly group: string;
  readonly session: Session;
  readonly manual: Settlements<HeldMessage>;
  mayStart(message: HeldMessage, nowMs: number): boolean;
  start(message: HeldMessage, nowMs: number): Promise<void> | undefined;
  report(message: HeldMessage, error: unknown): void;
  acknowledge(message: HeldMessage): void;
  retry(message: HeldMessage, error: unknown, delayMs?: number): void;
  reject(message: HeldMessage, error: unknown): void;
  release(message: HeldMessage): void;
  forget(message: HeldMessage): void;
}

/**
 * A leased message that the consumer has taken from the prefetch buffer for the application. This object tracks the message until
 * it is acknowledged, given back or rejected, or until its lease is lost.
 */
export class HeldMessage<Out = unknown> implements Leased {
  readonly prefetcher: Holder;
  readonly deliveryBatch: DeliveryBatch;
  readonly index: number;
  /** Undefined if the message is malformed, or has only a body. */
  readonly fields: MessageFields | undefined;
  /** The message group. In a FIFO topic, a queue's messages without one form a message group, which the queue id identifies. */
  readonly messageGroup: string | number | undefined;
  attempt: number;
  /**
   * The stage that the message has reached:
   * - `held`: the consumer has the lease and has not yet acknowledged, given back or rejected the message.
   * - `settling`: the application's `ack`, `ackAndSend`, `nack` or `reject` call is in flight.
   * - `over`: the consumer is finished with the message, or has lost the lease.
   */
  state: 'held' | 'settling' | 'over' = 'held';
  /** Whether the message has been passed to the application. If so, giving the message back uses up one delivery attempt. */
  isStarted = false;
  /** When the application started handling the message in the current attempt, or undefined while the message waits for a handler. */
  startedMs: number | undefined;
  /** The `performance.now()` time at which the message's handler times out. */
  deadlineMs = Number.POSITIVE_INFINITY;
  /**
   * The message object to pass to the application. Undefined until the body is decoded. If decoding fails, `fault` holds the
   * error.
   */
  delivery: DeliveredMessage<Out> | undefined;
  fault: Error | undefined;
  leasedMs: number;
  untilMs: number;
  renewal: (() => void)[] | undefined;
  /**
   * The message's own receipt handle, assigned by the latest lease renewal. Undefined before the first renewal, when the receipt
   * handle of `deliveryBatch` covers the message.
   */
  handle: string | undefined;
  /**
   * If true, the application's `nack` call is recorded in `nacked`, and is sent only after the handler has ended. This keeps a
   * FIFO message from being redelivered while its handler is still running.
   */
  defersNack = false;
  nacked: { readonly delayMs: number | undefined } | undefined;
  /**
   * True once the message's handler has finished. From then on, the application cannot retry a failed `ack`, `nack` or `reject`,
   * so the consumer treats such a failure as a lost lease.
   */
  isLeft = false;
  /** Resolves when the `ackAndSend` call in flight has ended. Undefined if there is no such call. */
  committing: Promise<void> | undefined;
  /** Set if the latest `ackAndSend` call failed, in which case the end of the handler must not acknowledge the message. */
  commitFailure: { readonly error: unknown } | undefined;
  /** The reason why the consumer lost the message's lease, for example because the lease expired. Undefined if it was not lost. */
  lostFor: Error | undefined;
  /** The links to the previous and the following message in the prefetcher's `HeldList`. */
  previous: HeldMessage | undefined;
  following: HeldMessage | undefined;
  #abort: AbortController | undefined;
  readonly #loneBody: Buffer | undefined;

  /**
   * Called if the consumer loses the message's lease before it has finished with the message. Another consumer may then receive
   * it.
   */
  onLost: { lost(message: HeldMessage<Out>): void }['lost'] | undefined;

  constructor(prefetcher: Holder, deliveryBatch: DeliveryBatch, index: number) {
    this.prefetcher = prefetcher;
    this.deliveryBatch = deliveryBatch;
    this.index = index;
    this.attempt = deliveryBatch.run.attempt;
    this.handle = deliveryBatch.handles?.[index];
    this.leasedMs = deliveryBatch.leasedMs;
    this.untilMs = deliveryBatch.untilMs;
    try {
      this.#loneBody = deliveryBatch.loneBody(index);
      if (this.#loneBody === undefined) this.fields = deliveryBatch.fields(index);
    } catch (error) {
      this.fault = toError(error);
    }
    const { isOrdered = false, queueId } = deliveryBatch.run;
    this.messageGroup = this.fields?.messageGroup ?? (isOrdered ? queueId : undefined);
  }

  get id(): string {
    return this.deliveryBatch.idOf(this.index, this.fields);
  }

  get place(): Place {
    if (this.handle !== undefined) return { handle: this.handle, first: 0, count: 1 };
    return { handle: this.deliveryBatch.run.handle, first: this.index, count: 1 };
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.lostFor !== undefined) this.#abort.abort(this.lostFor);
    return this.#abort.signal;
  }

  /**
   * Decodes the message body and stores the result in `delivery`, or stores the error in `fault`. If the codec is asynchronous,
   * returns a promise that never rejects.
   */
  decode(decode: Decoder<Out>): Promise<void> | undefined {
    try {
      const body = this.#loneBody ?? this.fields?.body();
      if (body === undefined) return undefined;
      this.fault = undefined;
      if (decode.async === undefined)
        return void (this.delivery = new DeliveredMessage(this, body, decode.sync(body)));
      const value = decode.async(body);
      if (!(value instanceof Promise)) return void (this.delivery = new DeliveredMessage(this, body, value));
      return value
        .then((resolved) => void (this.delivery = new DeliveredMessage(this, body, resolved)))
        .catch((error: unknown) => void (this.fault = toError(error)));
    } catch (error) {
      this.fault = toError(error);
      return undefined;
    }
  }

  /** Reserves the message for an `ackAndSend` call. Returns false if the message is already settled or lost. */
  beginCommit(ended: Promise<void>): boolean {
    if (this.state !== 'held' || this.nacked !== undefined) return false;
    this.state = 'settling';
    this.committing = ended;
    return true;
  }

  /** After a failure, the message can be settled again. That is safe after an unknown outcome too, because a lease ends only once. */
  endCommit(failure: HeldMessage['commitFailure']): void {
    this.committing = undefined;
    this.commitFailure = failure;
    if (this.state !== 'settling') return;
    this.state = failure === undefined ? 'over' : 'held';
    if (failure === undefined) this.prefetcher.forget(this);
  }

  /** Resets the message's state, so that this process can retry the handler without giving the message back to the broker. */
  awaitRetry(): void {
    this.state = 'held';
    this.nacked = undefined;
    this.commitFailure = undefined;
    this.startedMs = undefined;
    this.deadlineMs = Number.POSITIVE_INFINITY;
    this.attempt += 1;
  }

  /** Records that the consumer has lost the message's lease, which means that another consumer may receive the message. */
  lose(reason: Error): void {
    if (this.state === 'over') return;
    this.state = 'over';
    this.abandon(reason);
  }

  /** Calls `onLost` and aborts the message's signal, so that the handler learns that the broker will redeliver the message. */
  abandon(reason: Error): void {
    this.lostFor ??= reason;
    this.onLost?.(this);
    this.#abort?.abort(this.lostFor);
  }
}

/** Returns a promise for the end of the messages' `ackAndSend` calls, or undefined if none is in flight. */
export function commitsOf(messages: readonly HeldMessage[]): Promise<unknown> | undefined {
  if (messages.every(({ committing }) => committing === undefined)) return undefined;
  return Promise.all(messages.flatMap(({ committing }) => committing ?? []));
}
