import { recordKind } from '../../../commitlog/format/layout.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { PendingRecords, Placement, type Waiting } from './pending-records.ts';
import type { SendProcessor } from '../send/sends.ts';

/** Limits the number and total size of the delayed messages that the leader is moving into their queues at any one time. */
const inFlightMax = 1000;
const inFlightBytesMax = 8 * 1024 * 1024;
/** How long the leader pauses the delivery of delayed messages if it cannot read a record or if its work queue is full. */
const pauseMs = 1000;

/**
 * Moves delayed messages into their queues when they are due, by writing one log record per message. The leader writes the record
 * only if the applied state shows the message as pending and no log entry in flight already delivers or cancels the message. Each
 * message therefore enters its queue exactly once, however often the leader changes.
 */
export class DelayProcessor {
  readonly context: LeaderContext;
  readonly pending: PendingRecords;
  /** The delayed messages that this leader is moving into their queues, keyed by `Waiting.number`. */
  readonly #taken = new Map<number, Waiting>();
  #takenBytes = 0;
  #pausedUntilMs = 0;

  constructor(context: LeaderContext, sends: SendProcessor) {
    this.context = context;
    const messages = context.state.delays;
    this.pending = new PendingRecords(context, sends, { messages, kind: recordKind.delayed });
  }

  /** Starts to move the delayed messages that are due into their queues, up to the limits on messages in flight. */
  tick(): void {
    const { messages, sends } = this.pending;
    if (sends.copyRefusal() !== undefined || messages.size === 0) return;
    const nowMs = this.context.clock();
    const wallMs = this.context.time.wallMs();
    while (this.#taken.size < inFlightMax && this.#takenBytes < inFlightBytesMax) {
      // `#start` may pause and put its message back, which this loop would otherwise take again forever.
      if (nowMs < this.#pausedUntilMs) return;
      const slot = messages.take(wallMs);
      if (slot < 0) return;
      this.#start(slot);
    }
  }

  #start(slot: number): void {
    const waiting = this.pending.at(slot);
    this.#taken.set(waiting.number, waiting);
    this.#takenBytes += waiting.bytes;
    this.pending.read(waiting, (record) => {
      if (record === undefined) this.pause(waiting);
      else this.context.workQueue.submit(new DeliverWork(this, waiting, record));
    });
  }

  /** Ends an attempt that could not start, and suspends all deliveries for `pauseMs`. */
  pause(waiting: Waiting): void {
    this.#pausedUntilMs = this.context.clock() + pauseMs;
    this.release(waiting);
  }

  /**
   * Ends an attempt to move a delayed message into its queue. If the message is still pending, it is scheduled for another
   * attempt.
   */
  release(waiting: Waiting): void {
    if (!this.#taken.delete(waiting.number)) return;
    this.#takenBytes -= waiting.bytes;
    if (this.pending.waits(waiting)) this.pending.messages.putBack(waiting.slot);
  }

  resign(): void {
    for (const waiting of this.#taken.values()) this.release(waiting);
  }
}

/**
 * Writes a due delayed message to the log again, as an ordinary message in a queue. Applying the new record removes the message
 * from the table of delayed messages.
 */
class DeliverWork implements Work {
  readonly bytes: number;
  readonly #processor: DelayProcessor;
  readonly #waiting: Waiting;
  readonly #placement: Placement;

  constructor(processor: DelayProcessor, waiting: Waiting, record: Buffer) {
    this.#processor = processor;
    this.#waiting = waiting;
    this.#placement = new Placement(processor.pending, waiting, record);
    this.bytes = record.length;
  }

  emit(draft: DraftBuilder): boolean {
    const { pending } = this.#processor;
    const topic = pending.topicOf(this.#waiting);
    if (topic === undefined || pending.sends.copyRefusal() !== undefined || !pending.mayEnd(this.#waiting)) {
      this.#processor.release(this.#waiting);
      return false;
    }
    this.#placement.add(draft, topic);
    return true;
  }

  undo(): void {
    this.#placement.undo();
  }

  applied(): void {
    this.#end();
  }

  failed(): void {
    this.#end();
  }

  /** Leaves the message's in-flight mark alone, because a recall may have set it. */
  notQueued(): void {
    this.#processor.pause(this.#waiting);
  }

  #end(): void {
    this.#placement.end();
    this.#processor.release(this.#waiting);
  }
}
