import { performance } from 'node:perf_hooks';
import { creditBytes, type DeliveredRun } from '../../../proto/consume/responses.ts';
import { MessageRun } from '../../wire/message-run.ts';

/**
 * Identifies consecutive leased messages in an ack, nack or other request. One receipt handle can cover many messages, and this
 * range selects `count` of them, starting at index `first`.
 */
export interface Place {
  readonly handle: string;
  readonly first: number;
  readonly count: number;
}

/**
 * The state that several `DeliveryBatch` objects share if the server leased them in one operation. When a consumer holds several
 * messages of one message group, they normally all share one `LeaseBatch`.
 */
export interface LeaseBatch {
  /**
   * The message groups in which a message of this lease batch will be redelivered. The consumer must not handle the later
   * messages of these message groups from this lease batch, because they would overtake the redelivered message.
   */
  droppedGroups?: Set<string>;
  /**
   * Set once the consumer has given back prefetched messages of this lease batch. Any further messages of the lease batch are
   * given back on arrival.
   */
  isDropped?: true;
}

/**
 * The state of a lease. The lease covers either one message, or all messages of a `DeliveryBatch` that are still in the prefetch
 * buffer. Times come from `performance.now()`.
 */
export interface Leased {
  /** When the lease was granted or last renewed. */
  leasedMs: number;
  untilMs: number;
  /**
   * While a lease renewal is in flight, the callbacks to run when it ends; otherwise undefined. Acks and nacks must wait for the
   * renewal, because it replaces the receipt handles.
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
   * The receipt handle of each message, which a lease renewal assigns. Undefined before the first renewal, when all messages
   * share one handle. An entry is '' if that message's lease was lost.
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
   * Returns the receipt handles and ranges that a request needs in order to address this batch's messages from index `first`
   * onward. In each result, `index` is the position in this batch at which the range starts.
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
