import { done, type Failure, type Outcome } from '../../../errors/outcome.ts';
import type { BrokerContext } from '../context.ts';
import type { Consumer, ConsumerListener, Delivery, Settlement, Transaction } from '../contracts.ts';
import { Ledger, type Settler } from './ledger.ts';
import type { Entry, LocalQueue, Receiver } from './local-queue.ts';
import type { Selects } from './selection.ts';

interface Mode {
  /** Whether the queue exists only for this consumer. Only a temporary queue outlives its consumers. */
  readonly ownsQueue: boolean;
  readonly isBrowser: boolean;
  /** @default all messages */
  readonly selects?: Selects;
}

interface Drain {
  readonly callback: () => void;
  isAtEnd: () => boolean;
}

/** Consumes or browses a `LocalQueue`. Its settlements write nothing to the log. */
export class LocalConsumer implements Consumer, Receiver {
  readonly #context: BrokerContext;
  readonly #queue: LocalQueue;
  readonly #mode: Mode;
  readonly #listener: ConsumerListener;
  readonly #ledger: Ledger<Entry>;
  /** The queue offers its waiting messages repeatedly, but the selector tests each only once. */
  readonly #selected = new WeakMap<Entry, boolean>();
  /** While the selector waits for its turn, the consumer takes nothing, so that no message overtakes the one being tested. */
  #isSelecting = false;
  #credit = 0;
  /** The sequence number of the last message that a browser has delivered. */
  #browsed = 0;
  #drain: Drain | undefined;

  constructor(context: BrokerContext, queue: LocalQueue, mode: Mode, listener: ConsumerListener) {
    this.#context = context;
    this.#queue = queue;
    this.#mode = mode;
    this.#listener = listener;
    const settler: Settler<Entry> = {
      settle: (entry, settlement) => (mode.isBrowser ? undefined : queue.settle(entry, settlement)),
      acksOf: () => [],
      settled: () => Promise.resolve(),
    };
    this.#ledger = new Ledger(settler, listener);
    queue.receivers.add(this);
  }

  get wantsMessages(): boolean {
    return this.#credit > 0 && !this.#isSelecting && !this.#listener.isFull();
  }

  offer(entry: Entry): boolean {
    const { isBrowser, ownsQueue } = this.#mode;
    if (entry.sequence <= this.#browsed || !this.#selects(entry)) return false;
    this.#credit -= 1;
    this.#ledger.add(entry.stored, entry.attempt, entry, this.#queue.cursor.takeSkipped?.());
    if (!isBrowser) return true;
    this.#browsed = entry.sequence;
    if (ownsQueue) this.#queue.settle(entry, 'accepted');
    return ownsQueue;
  }

  /** Returns false for the time being if the selector must wait. The queue is then woken once the result is known. */
  #selects(entry: Entry): boolean {
    const isSelected = this.#selected.get(entry) ?? this.#mode.selects?.(entry.stored) ?? true;
    if (isSelected === false) this.#selected.set(entry, false);
    if (!(isSelected instanceof Promise)) return isSelected;
    this.#isSelecting = true;
    isSelected
      .then((result) => {
        this.#selected.set(entry, result);
        this.#isSelecting = false;
        return this.#queue.wake();
      })
      .catch(this.#context.onInternalError);
    return false;
  }

  offered(isStalled: boolean): void {
    const drain = this.#drain;
    const isDrained = this.#credit <= 0 || (this.wantsMessages && (isStalled || drain?.isAtEnd() === true));
    this.#ledger.deliver();
    if (this.#mode.isBrowser) this.#ledger.settleRemaining('accepted');
    if (drain === undefined || drain !== this.#drain || !isDrained) return;
    this.#drain = undefined;
    this.#credit = 0;
    drain.callback();
  }

  fail(failure: Failure): void {
    if (this.#queue.receivers.delete(this)) this.#listener.failed(failure);
  }

  setCredit(credit: number): void {
    this.#credit = credit;
    this.#queue.wake();
  }

  resume(): void {
    this.#queue.wake();
  }

  drain(then: () => void): void {
    this.#drain = { callback: then, isAtEnd: () => false };
    this.#findEnd(this.#drain).catch(this.#context.onInternalError);
    this.#queue.wake();
  }

  settle(delivery: Delivery, settlement: Settlement, transaction?: Transaction): void {
    if (!this.#mode.isBrowser) this.#ledger.settle(delivery, settlement, transaction);
  }

  flush(): Promise<Outcome<null>> {
    return Promise.resolve(done(null));
  }

  close(unsettled: 'released' | 'failed'): Promise<Outcome<null>> {
    this.#drain = undefined;
    this.#queue.receivers.delete(this);
    if (this.#mode.ownsQueue) this.#queue.close();
    this.#ledger.settleRemaining(unsettled);
    return this.flush();
  }

  async #findEnd(drain: Drain): Promise<void> {
    const end = await this.#queue.cursor.markEnd();
    if (end.kind !== 'done') return this.fail(end);
    drain.isAtEnd = end.value;
    return this.#queue.wake();
  }
}
