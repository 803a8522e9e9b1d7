import { largeBytes } from '../../bytes/shared-bytes.ts';
import { holdsEqualShare, memoryBudget, type MemoryBudget } from './budget.ts';
import { HeldBuffers } from './held-buffers.ts';

export const deliveryMemoryLimits = {
  /** A smaller batch of messages never waits for memory, and a client that holds less is never disconnected. */
  smallBytes: largeBytes,
  /** How much a client must consume to make progress. Heartbeats alone do not reach it. */
  progressBytes: 16 << 10,
  /** How long a client may hold deliveries without progress while other clients wait for memory. */
  stallMs: 10_000,
  /** The same timeout while deliveries exceed their limit by a quarter. */
  overrunStallMs: 2000,
} as const;

const tickMs = 1000;
const overrunRatio = 1.25;
/** The total size of the slices that all backlogged clients write at a time, and the bounds of one slice. */
const slices = { totalBytes: 8 << 20, minBytes: 16 << 10, maxBytes: 1 << 20 } as const;

/** A client for which the process holds deliveries. */
export interface Recipient {
  /** The time without progress. It grows by ticks, so a stalled broker does not disconnect its clients. */
  stalledMs: number;
  /** Returns the memory that the client keeps alive, including what it shares with others. */
  retainedBytes(): number;
  /** Releases the client's memory and disconnects it. */
  evict(): void;
}

/** A consumer that waits for memory. `grant` must reserve the memory before it returns. */
interface Waiter {
  grant(): void;
}

/**
 * The part of the memory budget that holds messages on their way to clients (S47). An `Account` charges one client's buffers to it,
 * and an `Admission` makes a consumer wait while it is full.
 */
export class DeliveryMemory {
  readonly budget: MemoryBudget;
  readonly buffers: HeldBuffers = new HeldBuffers();
  /** The clients that hold any memory. */
  readonly recipients: Set<Recipient> = new Set();
  /** The number of outboxes with a large backlog. */
  backlogs = 0;
  readonly #waiters: Waiter[] = [];
  readonly #onNextChange: (() => void)[] = [];
  #servesNewest = false;
  /** Whether the last search for stalled clients found any, so that there may be more. */
  #isEvicting = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(budget: MemoryBudget) {
    this.budget = budget;
  }

  get isFull(): boolean {
    return this.budget.isFull('deliveries');
  }

  /** Whether a consumer must wait. It can also have to wait below the limit, if the broker has several processes. */
  get mustWait(): boolean {
    const { budget } = this;
    return (
      this.isFull ||
      budget.awaitsConfirmation('deliveries') ||
      holdsEqualShare(budget.used.deliveries, budget.limitOf('deliveries'), budget.others.waiting.deliveries)
    );
  }

  get hasWaiters(): boolean {
    return this.#waiters.length > 0;
  }

  /** Whether memory that needs no admission, such as small or decompressed messages, has grown well beyond the limit. */
  get isOverrun(): boolean {
    return this.budget.total('deliveries') > overrunRatio * this.budget.limitOf('deliveries');
  }

  /** How many bytes one client may pass to its socket at a time. */
  get sliceBytes(): number {
    const share = Math.floor(slices.totalBytes / this.backlogs);
    return Math.max(slices.minBytes, Math.min(share, slices.maxBytes));
  }

  /** Returns the size of the batch to request. At the limit, it is so small that a consumer of small messages does not wait. */
  batchBytes(wanted: number): number {
    return this.isFull ? Math.min(wanted, deliveryMemoryLimits.smallBytes / 2) : wanted;
  }

  charge(bytes: number): void {
    if (bytes === 0) return;
    this.budget.add('deliveries', bytes);
    if (this.isFull) this.#startTicks();
  }

  refund(bytes: number): void {
    if (bytes === 0) return;
    this.budget.add('deliveries', -bytes);
    this.#grant();
  }

  enqueue(waiter: Waiter): void {
    this.budget.waits.deliveries += 1;
    this.#waiters.push(waiter);
    this.budget.onChange?.();
    this.#startTicks();
  }

  dequeue(waiter: Waiter): void {
    const index = this.#waiters.indexOf(waiter);
    if (index >= 0) this.#waiters.splice(index, 1);
    this.budget.onChange?.();
  }

  /** Resolves when memory has been freed, or the other processes' usage has changed. */
  nextChange(): Promise<void> {
    return new Promise((resolve) => void this.#onNextChange.push(resolve));
  }

  /** Called when the usage of the broker's other processes has changed. */
  wake(): void {
    this.#grant();
    if (!this.isFull) return;
    this.#startTicks();
    if (this.#isEvicting && this.#stallLimitMs < Infinity) this.#evictStalled();
  }

  /** Runs every second at the limit. It disconnects stalled clients, largest first, for as long as their memory is needed. */
  tick(): void {
    this.#grant();
    if (!this.isFull) {
      clearInterval(this.#timer);
      this.#timer = undefined;
      return;
    }
    for (const recipient of this.recipients) recipient.stalledMs += tickMs;
    this.#evictStalled();
  }

  #evictStalled(): void {
    this.#isEvicting = false;
    const stalled = [...this.recipients]
      .filter(({ stalledMs }) => stalledMs >= this.#stallLimitMs)
      .map((recipient) => ({ recipient, bytes: recipient.retainedBytes() }));
    for (const { recipient, bytes } of stalled.sort((a, b) => b.bytes - a.bytes)) {
      if (bytes < deliveryMemoryLimits.smallBytes || recipient.stalledMs < this.#stallLimitMs) continue;
      this.budget.refusals.deliveries += 1;
      this.#isEvicting = true;
      recipient.evict();
    }
  }

  get #stallLimitMs(): number {
    if (this.isOverrun) return deliveryMemoryLimits.overrunStallMs;
    const isWanted = this.hasWaiters || this.budget.others.waiting.deliveries > 0;
    return isWanted && this.isFull ? deliveryMemoryLimits.stallMs : Infinity;
  }

  #startTicks(): void {
    this.#timer ??= setInterval(() => this.tick(), tickMs).unref();
  }

  /** Alternates between the oldest waiter, so that none starves, and the newest, so that a fast consumer can pass many slow ones. */
  #grant(): void {
    if (this.#onNextChange.length > 0) for (const resolve of this.#onNextChange.splice(0)) resolve();
    while (this.#waiters.length > 0 && !this.mustWait) {
      (this.#servesNewest ? this.#waiters.pop() : this.#waiters.shift())?.grant();
      this.#servesNewest = !this.#servesNewest;
    }
  }
}

export const deliveryMemory: DeliveryMemory = new DeliveryMemory(memoryBudget);
