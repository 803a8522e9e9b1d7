import { totalmem } from 'node:os';

const MiB = 1024 * 1024;

/** The part of the budget that is guaranteed to each use, so that no use can starve another. */
const shares = {
  /** Unfinished requests that have no reservation. */
  uploads: 1 / 4,
  /** The reservations of unfinished requests, and complete requests until they have an outcome. */
  sends: 1 / 4,
  /** Messages that stay in memory until a client acts: those of open transactions, and requests that await a reply. */
  transactions: 1 / 8,
  /** Messages that clients have yet to read. */
  deliveries: 3 / 8,
} as const;

export type MemoryUse = keyof typeof shares;

/** A connection may always hold this much input, so that acknowledgements and small requests never wait for memory. */
export const smallBytes: number = 16 * 1024;

const zeros = (): Record<MemoryUse, number> => ({ uploads: 0, sends: 0, transactions: 0, deliveries: 0 });

function sumOf({ uploads, sends, transactions, deliveries }: Record<MemoryUse, number>): number {
  return uploads + sends + transactions + deliveries;
}

/**
 * Whether a process must leave freed memory to the `rivals`, which are the other processes that have waiting clients. A process
 * is the first to see the memory that it frees, so it would otherwise keep that memory for its own clients.
 */
export function holdsEqualShare(heldBytes: number, limitBytes: number, rivals: number): boolean {
  return rivals > 0 && heldBytes >= limitBytes / (rivals + 1);
}

/** The size classes of uploads. */
export type UploadSize = 'large' | 'medium';
/** The queues in which clients wait for memory. */
export type MemoryQueue = UploadSize | 'deliveries';

/** What one process, or several together, hold of a budget. */
export interface BudgetUsage {
  /** The bytes of each use, and the part of `sends` that each size class has reserved. */
  readonly bytes: Record<MemoryUse | UploadSize, number>;
  /** The number of processes that have clients in each queue. */
  readonly waiting: Record<MemoryQueue, number>;
}

export function noUsage(): BudgetUsage {
  return { bytes: { ...zeros(), large: 0, medium: 0 }, waiting: { large: 0, medium: 0, deliveries: 0 } };
}

/**
 * Accounts for the memory that the clients of all fronts occupy (S46). A broker's core and its gateway workers share one limit, so
 * each counts what the others have reported. See README.md in this folder.
 */
export class MemoryBudget {
  limitBytes: number;
  /** What this process holds. */
  readonly used: Record<MemoryUse, number> = zeros();
  /** What the broker's other processes hold. */
  others: BudgetUsage = noUsage();
  /** In a gateway worker, how far each use may grow before the core has confirmed the worker's next report. */
  ceilings: Record<MemoryUse, number> | undefined;
  /** Called whenever the usage or a queue of this process may have changed. */
  onChange: (() => void) | undefined;
  /** How often a client had to wait for memory. */
  readonly waits: Record<MemoryUse, number> = zeros();
  /** How often a client was refused or disconnected for lack of memory. */
  readonly refusals: Record<MemoryUse, number> = zeros();

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  /** Applies `memory.budgetBytes`, if it is set. */
  configure(limitBytes = this.limitBytes): void {
    this.limitBytes = limitBytes;
  }

  /** Counts memory without checking the limit. A negative number releases it. */
  add(use: MemoryUse, bytes: number): void {
    this.used[use] += bytes;
    this.onChange?.();
  }

  /** Returns what all processes hold together. */
  total(use: MemoryUse): number {
    return this.used[use] + this.others.bytes[use];
  }

  /** Counts memory if it fits. Otherwise counts a refusal and returns false. */
  tryAdd(use: MemoryUse, bytes: number): boolean {
    const fits = this.total(use) + bytes <= this.limitOf(use);
    if (fits) this.add(use, bytes);
    else this.refusals[use] += 1;
    return fits;
  }

  /** Counts or releases a request to a leader. Small ones are bounded by their number, and long polls would block sends. */
  addRequest(bytes: number): void {
    if (Math.abs(bytes) > smallBytes) this.add('sends', bytes);
  }

  /** Returns how much a use may hold now: its share, or up to half of the budget if the other uses leave room. */
  limitOf(use: MemoryUse): number {
    const { limitBytes } = this;
    const otherUses = sumOf(this.used) + sumOf(this.others.bytes) - this.total(use);
    return Math.max(limitBytes * shares[use], Math.min(limitBytes - otherUses, limitBytes / 2));
  }

  isFull(use: MemoryUse): boolean {
    return this.total(use) >= this.limitOf(use);
  }

  /** Whether a use has reached its ceiling. Clients may wait for this reason, but must not be refused. */
  awaitsConfirmation(use: MemoryUse): boolean {
    return this.ceilings !== undefined && this.used[use] >= this.ceilings[use];
  }

  /** Whether a connection with this size of sends in flight must stop reading until some of them have completed. */
  pausesSender(inFlightBytes: number): boolean {
    return inFlightBytes > smallBytes && this.isFull('sends');
  }
}

/** Returns the memory limit of the process's container, or the machine's memory if there is no such limit. */
export function availableBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity);
}

/** The rest of the memory is needed for caches, the replicated state, connections and garbage. */
export function defaultBudgetBytes(available = availableBytes()): number {
  return Math.min(Math.max(Math.floor(available / 4), 64 * MiB), 512 * MiB);
}

/** The budget as this process sees it. */
export const memoryBudget = new MemoryBudget(defaultBudgetBytes());
