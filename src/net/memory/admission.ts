import { sizeOf } from '../../bytes/shared-bytes.ts';
import { deliveryMemory, deliveryMemoryLimits, type DeliveryMemory } from './delivery-memory.ts';

/** How long memory stays reserved for a consumer. Another consumer may have taken the messages that it waited for. */
const reservationMs = 2000;
/** How long a consumer keeps its uncharged messages while it waits for the core's confirmation. */
const confirmationMs = 250;
/** The size of the shared messages that are admitted in one turn of the event loop, so that a fan-out does not delay Raft. */
const bytesPerTurn = 32 << 20;

/**
 * Decides whether one consumer may deliver the messages that it has read (S47). Their size is unknown before the read, so a consumer
 * that is refused drops them or gives them back, and reads again when memory has been reserved for it.
 */
export class Admission {
  readonly #memory: DeliveryMemory;
  readonly #onReserved: () => void;
  #state: 'idle' | 'waiting' | 'reserved' | 'closed' = 'idle';
  #wantedBytes = 0;
  #expiry: NodeJS.Timeout | undefined;

  /** @param onReserved called when a refused consumer should read again */
  constructor(onReserved: () => void, memory: DeliveryMemory = deliveryMemory) {
    this.#onReserved = onReserved;
    this.#memory = memory;
  }

  get isWaiting(): boolean {
    return this.#state === 'waiting';
  }

  /**
   * Returns the records, or equal ones that other clients hold. They stay charged until the next turn of the event loop, by which the
   * caller must have passed them to an `Account`. Returns undefined if the consumer must wait.
   */
  admitNow(records: readonly Buffer[]): readonly Buffer[] | undefined {
    if (isSmall(records)) return records;
    const memory = this.#memory;
    const { buffers } = memory;
    const shared = records.map((record) => buffers.deduplicate(record));
    const isRefused = this.#areHeld(shared) ? memory.isOverrun : memory.mustWait;
    if (isRefused && this.#state !== 'reserved') return this.#wait(sizeOf(records));
    for (const record of shared) memory.charge(buffers.add(record));
    setImmediate(() => {
      for (const record of shared) memory.refund(buffers.remove(record));
    });
    this.#endReservation();
    return shared;
  }

  /** Like `admitNow`, but spreads the recipients of the same large messages over several turns of the event loop. */
  async admit(records: readonly Buffer[]): Promise<readonly Buffer[] | undefined> {
    if (isSmall(records)) return records;
    const shared = records.map((record) => this.#memory.buffers.deduplicate(record));
    if (this.#areHeld(shared)) await pace(sizeOf(shared));
    else if (this.#needsConfirmation()) return this.#admitWhenConfirmed(shared);
    return this.admitNow(shared);
  }

  /** Called by the `DeliveryMemory` when it is this consumer's turn. */
  grant(): void {
    this.#state = 'reserved';
    this.#memory.charge(this.#wantedBytes);
    this.#expiry = setTimeout(() => this.#endReservation(), reservationMs).unref();
    queueMicrotask(this.#onReserved);
  }

  close(): void {
    if (this.isWaiting) this.#memory.dequeue(this);
    this.#endReservation();
    this.#state = 'closed';
  }

  #needsConfirmation(): boolean {
    const memory = this.#memory;
    return this.#state === 'idle' && memory.budget.awaitsConfirmation('deliveries') && !memory.isFull;
  }

  /** The core confirms a report within one round trip, which costs less than giving the messages back and reading them again. */
  async #admitWhenConfirmed(records: readonly Buffer[]): Promise<readonly Buffer[] | undefined> {
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<'timeout'>((resolve) => {
      timer = setTimeout(() => resolve('timeout'), confirmationMs);
    });
    while (this.#needsConfirmation())
      if ((await Promise.race([this.#memory.nextChange(), timeout])) === 'timeout') break;
    clearTimeout(timer);
    return this.admitNow(records);
  }

  #areHeld(records: readonly Buffer[]): boolean {
    return records.every((record) => this.#memory.buffers.has(record));
  }

  #wait(bytes: number): undefined {
    if (this.#state !== 'idle') return;
    this.#state = 'waiting';
    this.#wantedBytes = bytes;
    this.#memory.enqueue(this);
  }

  #endReservation(): void {
    if (this.#state !== 'reserved') return;
    this.#state = 'idle';
    clearTimeout(this.#expiry);
    this.#memory.refund(this.#wantedBytes);
  }
}

/** Whether the records need no admission. */
export function isSmall(records: readonly Buffer[]): boolean {
  return sizeOf(records) < deliveryMemoryLimits.smallBytes;
}

/** The last turn of the event loop for which admissions are scheduled, and their size. */
let turn = { start: Promise.resolve(), bytes: 0 };

function pace(bytes: number): Promise<void> {
  if (turn.bytes >= bytesPerTurn)
    turn = { start: turn.start.then(() => new Promise((resolve) => setImmediate(resolve))), bytes: 0 };
  turn.bytes += bytes;
  return turn.start;
}
