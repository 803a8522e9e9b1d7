import { performance } from 'node:perf_hooks';
import { creditBytes, type DeliveredRun } from '../../../proto/consume/responses.ts';
import { MessageRun } from '../../wire/message-run.ts';

/**
 * A range of leased messages to which an ack, nack or other request applies. One receipt handle can cover many messages. The
 * range selects `count` of the handle's messages, starting at index `first`.
 */
export interface Place {
  readonly handle: string;
  readonly first: number;
  readonly count: number;
}

/**
 * The state shared by all messages that the server leased to this consumer in one operation. These messages can arrive as several
 * `DeliveryBatch` objects. A consumer's messages from one message group normally all belong to the same `LeaseBatch`.
 */
export interface LeaseBatch {
  /**
   * The message groups that have a message awaiting redelivery. The consumer must not handle any more of their messages from this
   * `LeaseBatch`, because those messages would overtake the redelivered message.
   */
  droppedGroups?: Set<string>;
  /**
   * True once the consumer has given back prefetched messages of this `LeaseBatch`. If more of its messages arrive later, the
   * consumer gives them back immediately.
   */
  isDropped?: true;
}

/**
 * The state of a lease on either one message or the still-buffered messages of a `DeliveryBatch`. All times come from
 * `performance.now()`.
 */
export interface Leased {
  /** When the lease was granted or last renewed. */
  leasedMs: number;
  untilMs: number;
  /**
   * The callbacks that are waiting for a lease renewal to finish, or undefined if no renewal is in flight. Acks and nacks must
   * wait, because a renewal replaces the receipt handles.
   */
  renewal: (() => void)[] | undefined;
}

/** Calls `then` as soon as no renewal of the given lease is in flight, which is usually immediately. */
export function afterRenewal({ renewal }: Leased, then: () => void): void {
  if (renewal === undefined) then();
  else renewal.push(then);
}

/** Consecutive messages of one queue that the server leased to this consumer together, under one receipt handle. */
export class DeliveryBatch extends MessageRun implements Leased {
  readonly bytes: number;
  readonly batch: LeaseBatch;
  readonly canRelease: boolean;
  /** The index of the first message that is still in the prefetch buffer. */
  next = 0;
  readonly arrivedMs = performance.now();
  leasedMs = this.arrivedMs;
  untilMs: number;
  renewal: (() => void)[] | undefined;
  /**
   * One receipt handle per message, assigned by the latest lease renewal. An entry is '' if that message's lease was lost. Before
   * the first renewal, this field is undefined and all messages share one receipt handle.
   */
  handles: readonly string[] | undefined;

  /** @throws DecodeError if the delivered bytes are malformed */
  constructor(run: DeliveredRun, leaseMs: number, batch: LeaseBatch) {
    super(run);
    this.bytes = creditBytes(run);
    this.batch = batch;
    this.canRelease = run.canRelease === true;
    this.untilMs = this.arrivedMs + leaseMs;
  }

  /**
   * Returns the receipt handles that cover this batch's messages from index `first` onward, for use in a request. Each result
   * holds a handle with its range of messages (`run`), and the index in this batch at which that range starts (`index`).
   */
  places(first: number): readonly { readonly index: number; readonly run: Place }[] {
    const { handles, count } = this;
    if (handles === undefined)
      return [{ index: first, run: { handle: this.run.handle, first, count: count - first } }];
    return handles.flatMap((handle, index) =>
      index < first || handle === '' ? [] : [{ index, run: { handle, first: 0, count: 1 } }],
    );
  }
}
