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

/** Accounts for the memory that the clients of all fronts occupy (S46). See docs/reference/resources.md. */
export class MemoryBudget {
  limitBytes: number;
  readonly used: Record<MemoryUse, number> = zeros();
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
  }

  /** Counts memory if it fits. Otherwise counts a refusal and returns false. */
  tryAdd(use: MemoryUse, bytes: number): boolean {
    const fits = this.used[use] + bytes <= this.limitOf(use);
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
    const { limitBytes, used } = this;
    const others = used.uploads + used.sends + used.transactions + used.deliveries - used[use];
    return Math.max(limitBytes * shares[use], Math.min(limitBytes - others, limitBytes / 2));
  }

  isFull(use: MemoryUse): boolean {
    return this.used[use] >= this.limitOf(use);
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

/** The budget of this process. */
export const memoryBudget = new MemoryBudget(defaultBudgetBytes());
