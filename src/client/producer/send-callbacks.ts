import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import { notInQueue, type Places } from '../../proto/produce-wire.ts';
import type { Position, Receipt } from '../messages/message.ts';
import type { Hooks } from '../arguments/options.ts';
import { offAbort, onAbort } from '../../net/aborts.ts';
import type { Frame, SendCallback } from './frame.ts';

/** The callback for one `send` call, which resolves or rejects the promise that the call returned. */
export class Awaited implements SendCallback {
  readonly #topic: string;
  readonly #resolve: (receipt: Receipt) => void;
  readonly failed: (error: unknown) => void;

  constructor(topic: string, resolve: (receipt: Receipt) => void, reject: (error: unknown) => void) {
    this.#topic = topic;
    this.#resolve = resolve;
    this.failed = reject;
  }

  stored(frame: Frame, index: number, places: Places): void {
    this.#resolve(receiptOf(this.#topic, { frame, index, places }));
  }
}

/** Wraps a send's callback so that an AbortSignal can end the call. Aborting also cancels the messages if they are still queued. */
export class Abortable implements SendCallback {
  readonly #inner: SendCallback;
  readonly #signal: AbortSignal;
  #frame: Frame | undefined;
  #isOver = false;

  constructor(inner: SendCallback, signal: AbortSignal) {
    this.#inner = inner;
    this.#signal = signal;
    onAbort(signal, this.#abort);
  }

  /** True once the send was aborted, has succeeded or has failed. */
  get isGone(): boolean {
    return this.#isOver;
  }

  moved(frame: Frame): void {
    this.#frame = frame;
  }

  stored(frame: Frame, index: number, places: Places): void {
    if (this.#isOver) return;
    this.#inner.stored(frame, index, places);
    if (index === frame.count - 1 || !frame.isWhole) this.#end();
  }

  failed(error: unknown, messageId = ''): void {
    if (this.#isOver) return;
    this.#end();
    this.#inner.failed(error, messageId);
  }

  readonly #abort = (): void => {
    const reason: unknown = this.#signal.reason;
    const isSent = this.#frame?.wasSent === true;
    this.failed(
      isSent ? new FlotillaError('OUTCOME_UNKNOWN', 'the call was aborted', { cause: reason }) : reason,
    );
  };

  #end(): void {
    this.#isOver = true;
    offAbort(this.#signal, this.#abort);
  }
}

/** The callback for one `sendBatch` call, which collects the receipts and resolves or rejects the promise that the call returned. */
export class AwaitedBatch implements SendCallback {
  readonly #batch: { readonly topic: string; readonly count: number };
  readonly #resolve: (receipts: readonly Receipt[]) => void;
  readonly failed: (error: unknown) => void;
  readonly #receipts: Receipt[] = [];

  constructor(
    batch: { readonly topic: string; readonly count: number },
    resolve: (receipts: readonly Receipt[]) => void,
    reject: (error: unknown) => void,
  ) {
    this.#batch = batch;
    this.#resolve = resolve;
    this.failed = reject;
  }

  stored(frame: Frame, index: number, places: Places): void {
    this.#receipts.push(receiptOf(this.#batch.topic, { frame, index, places }));
    if (this.#receipts.length === this.#batch.count) this.#resolve(this.#receipts);
  }
}

/** The callback for `post`. It calls the `lost` hook for messages that may not have been stored. */
export class Posted implements SendCallback {
  readonly #hooks: Hooks;

  constructor(hooks: Hooks) {
    this.#hooks = hooks;
  }

  stored(): void {
    // `post` does not report success.
  }

  failed(error: unknown, messageId: string): void {
    this.#hooks.lost?.({ call: 'post', messageId, error: asFlotillaError(error) });
  }
}

function receiptOf(
  topic: string,
  { frame, index, places }: { readonly frame: Frame; readonly index: number; readonly places: Places },
): Receipt {
  const recallHandle = places.recallHandles?.[index];
  return {
    topic,
    messageId: frame.content.messageId(index),
    place: placeOf(places, index, frame.count),
    recallHandle: recallHandle === '' ? undefined : recallHandle,
    duplicate: places.duplicates?.includes(places.queueIds.length === frame.count ? index : 0) === true,
  };
}

/**
 * Returns the queue and offset of the message at `index` in a produce request. For a pack, the server reports only the first
 * message's position, and the other messages follow at consecutive offsets.
 */
function placeOf({ queueIds, queueOffsets }: Places, index: number, count: number): Position | undefined {
  const isEach = queueIds.length === count;
  const queueId = queueIds[isEach ? index : 0];
  const offset = queueOffsets[isEach ? index : 0];
  if (queueId === undefined || offset === undefined || queueId === notInQueue) return undefined;
  return { queueId, offset: isEach ? offset : offset + index };
}
