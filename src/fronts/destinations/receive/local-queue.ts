import { refused, type Failure } from '../../../errors/outcome.ts';
import { isRejection } from '../../../gateway/api.ts';
import { defaultGroupSettings } from '../../../model/groups.ts';
import { redeliveryDelayMs } from '../../../model/jms.ts';
import { Account, evictionText } from '../../../net/memory/account.ts';
import { Admission } from '../../../net/memory/admission.ts';
import { deliveryMemory, deliveryMemoryLimits } from '../../../net/memory/delivery-memory.ts';
import { destinationLimits } from '../limits.ts';
import type { ClientScope } from '../scope.ts';
import type { StoredMessage } from '../stored/decode.ts';
import type { FinalSettlement } from '../transaction.ts';
import type { Cursor } from './cursors.ts';

export interface Entry {
  readonly stored: StoredMessage;
  /** Numbers the messages in the order in which they were read. */
  readonly sequence: number;
  attempt: number;
}

/** A consumer, as its queue sees it. */
export interface Receiver {
  readonly wantsMessages: boolean;
  /** Returns whether the consumer has taken the message and will settle it. */
  offer(entry: Entry): boolean;
  /** Called after a round of offers. `isStalled` means that the queue cannot read until messages are settled. */
  offered(isStalled: boolean): void;
  fail(failure: Failure): void;
}

interface Capacity {
  readonly messages: number;
  readonly bytes: number;
}

/** The buffer grows with `limits.leasesPerQueue`. It never shrinks, because consumers fail once unmatched messages fill it. */
function capacityOf({ maxLeasesPerQueue }: ClientScope): Capacity {
  const { bufferedMessages, bufferedBytes } = destinationLimits;
  const messages = Math.max(bufferedMessages, maxLeasesPerQueue);
  return { messages, bytes: Math.floor((bufferedBytes * messages) / bufferedMessages) };
}

function clogged({ messages, bytes }: Capacity): Failure {
  return refused(
    'LIMIT_EXCEEDED',
    `the temporary queue has reached its limit of ${messages} messages or ${bytes} bytes that no selector matches; consume them, or raise limits.leasesPerQueue above ${messages}`,
  );
}

/**
 * Buffers a cursor's messages until they are settled, for non-durable subscribers, temporary queues and browsers. It reads only
 * when a consumer has unused credit, so the backlog of a slow consumer stays in the log.
 */
export class LocalQueue {
  readonly cursor: Cursor;
  readonly receivers = new Set<Receiver>();
  readonly #context: ClientScope;
  readonly #capacity: Capacity;
  readonly #memory = new Account(() => this.#context.fail(refused('OVERLOADED', evictionText)));
  readonly #admission = new Admission(() => this.wake());
  /** The messages that wait for a retry, and the monotonic time at which each is due. */
  readonly #delayed = new Map<Entry, number>();
  /** The number of delayed messages in each message group. The group's other messages wait for them. */
  readonly #delayedGroups = new Map<string | undefined, number>();
  #waiting: Entry[] = [];
  #isSorted = true;
  #sequence = 0;
  /** The number and size of the waiting and unsettled messages. */
  #count = 0;
  #bytes = 0;
  #isReading = false;
  #isScheduled = false;
  #isClosed = false;

  constructor(context: ClientScope, cursor: Cursor) {
    this.#context = context;
    this.#capacity = capacityOf(context);
    this.cursor = cursor;
    context.tickers.add(this);
  }

  settle(entry: Entry, settlement: FinalSettlement): void {
    if (this.#isClosed) return;
    if (settlement === 'failed' || settlement === 'delayed') entry.attempt += 1;
    const isDropped = isRejection(settlement) || entry.attempt > defaultGroupSettings.maxAttempts;
    if (isDropped) this.#countDropped('undeliverable');
    if (isDropped || settlement === 'accepted' || settlement === 'committed') this.#account(entry, -1);
    else if (settlement === 'released') this.#requeue(entry);
    else this.#retry(entry, settlement === 'failed' ? this.#context.immediateRedeliveries : 0);
    this.wake();
  }

  /** Schedules a round of offers. It is deferred, so that a protocol is never called from within its own call. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    Promise.resolve()
      .then(() => this.#dispatch())
      .catch(this.#context.onInternalError);
  }

  tick(): void {
    const nowMs = this.#context.clock.monotonicMs();
    for (const [entry, dueMs] of this.#delayed) {
      if (nowMs < dueMs) continue;
      this.#delayed.delete(entry);
      this.#countDelayed(entry, -1);
      this.#requeue(entry);
      this.wake();
    }
    // Other clients may have freed some of the memory budget.
    if (!this.#isReading && this.#count > 0) this.wake();
  }

  close(): void {
    if (this.#isClosed) return;
    this.cursor.close?.();
    this.#isClosed = true;
    this.#waiting = [];
    this.#delayed.clear();
    this.#memory.close();
    this.#admission.close();
    this.#context.tickers.delete(this);
    this.#context.paused.delete(this);
  }

  #retry(entry: Entry, immediateRedeliveries: number): void {
    const delayMs = redeliveryDelayMs(entry.attempt - 1, immediateRedeliveries);
    if (delayMs === 0) return this.#requeue(entry);
    this.#delayed.set(entry, this.#context.clock.monotonicMs() + delayMs);
    this.#countDelayed(entry, 1);
  }

  #countDelayed({ stored: { messageGroup } }: Entry, sign: 1 | -1): void {
    if (messageGroup === undefined) return;
    const count = (this.#delayedGroups.get(messageGroup) ?? 0) + sign;
    if (count === 0) this.#delayedGroups.delete(messageGroup);
    else this.#delayedGroups.set(messageGroup, count);
  }

  #requeue(entry: Entry): void {
    this.#waiting.push(entry);
    this.#isSorted = false;
  }

  get #isFull(): boolean {
    return this.#count >= this.#capacity.messages || this.#bytes >= this.#capacity.bytes;
  }

  get #isAtLimit(): boolean {
    const unacknowledged = this.#count - this.#waiting.length - this.#delayed.size;
    return this.#isFull || unacknowledged >= this.#context.maxLeasesPerQueue;
  }

  async #dispatch(): Promise<void> {
    this.#isScheduled = false;
    if (this.#isClosed) return;
    this.#offerWaiting();
    const isAtLimit = this.#isAtLimit;
    const isStalled = isAtLimit || (this.#bytes >= deliveryMemoryLimits.smallBytes && deliveryMemory.isFull);
    const starved = [...this.receivers].filter(({ wantsMessages }) => wantsMessages);
    if (isAtLimit && starved.length > 0) this.#context.paused.add(this);
    else this.#context.paused.delete(this);
    const isClogged =
      this.#isFull && this.#waiting.length === this.#count && starved.length === this.receivers.size;
    for (const receiver of this.receivers) receiver.offered(isStalled);
    if (isClogged) this.#fail(clogged(this.#capacity));
    else if (!isStalled && starved.length > 0) await this.#read();
  }

  #offerWaiting(): void {
    if (!this.#isSorted) this.#waiting.sort((a, b) => a.sequence - b.sequence);
    this.#isSorted = true;
    const waiting = this.#waiting;
    const nowMs = this.#context.wallMs();
    let kept = 0;
    let visited = 0;
    for (const entry of waiting) {
      const result = entry.stored.isExpired(nowMs) ? this.#expire(entry) : this.#offer(entry);
      if (result === 'noCredit') break;
      if (result === 'kept') waiting[kept++] = entry;
      visited += 1;
    }
    waiting.splice(kept, visited - kept);
  }

  #offer(entry: Entry): 'removed' | 'kept' | 'noCredit' {
    if (this.#delayedGroups.size > 0 && this.#delayedGroups.has(entry.stored.messageGroup)) return 'kept';
    let hasCredit = false;
    for (const receiver of this.receivers) {
      if (!receiver.wantsMessages) continue;
      hasCredit = true;
      if (!receiver.offer(entry)) continue;
      // Move the consumer to the end, so that several consumers take turns.
      if (this.receivers.size > 1 && this.receivers.delete(receiver)) this.receivers.add(receiver);
      return 'removed';
    }
    return hasCredit ? 'kept' : 'noCredit';
  }

  #expire(entry: Entry): 'removed' {
    this.#countDropped('expired');
    this.#account(entry, -1);
    return 'removed';
  }

  #countDropped(reason: 'expired' | 'undeliverable'): void {
    this.#context.dropped[reason] += 1;
    this.cursor.discard?.(reason, 1);
  }

  async #read(): Promise<void> {
    if (this.#isReading || this.#admission.isWaiting) return;
    this.#isReading = true;
    const outcome = await this.cursor.next((messages) => {
      for (const stored of messages) {
        const entry = { stored, sequence: (this.#sequence += 1), attempt: 1 };
        this.#waiting.push(entry);
        this.#account(entry, 1);
      }
    }, this.#admission);
    this.#isReading = false;
    if (outcome.kind === 'done') this.wake();
    else this.#fail(outcome);
  }

  #account({ stored }: Entry, sign: 1 | -1): void {
    if (this.#isClosed) return;
    this.#count += sign;
    this.#bytes += sign * stored.bytes;
    if (sign === 1) return this.#memory.hold(stored.encoded);
    this.#memory.progressed(stored.bytes);
    this.#memory.release(stored.encoded);
  }

  #fail(failure: Failure): void {
    for (const receiver of this.receivers) receiver.fail(failure);
  }
}
