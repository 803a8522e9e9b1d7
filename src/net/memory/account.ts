import {
  deliveryMemory,
  deliveryMemoryLimits,
  type DeliveryMemory,
  type Recipient,
} from './delivery-memory.ts';

export const evictionText =
  'the client stopped consuming its messages while the broker was out of memory for deliveries; consume faster or raise memory.budgetBytes';

/** Charges the buffers that the process holds for one client to the memory budget. */
export class Account implements Recipient {
  stalledMs = 0;
  readonly #memory: DeliveryMemory;
  readonly #disconnect: () => void;
  /** How often each buffer is held. An idle client has no map. */
  #held: Map<Buffer, number> | undefined;
  #progressBytes = 0;
  #isClosed = false;

  /** @param disconnect called if the client stalls while its memory is needed. It must drop the buffers. */
  constructor(disconnect: () => void, memory: DeliveryMemory = deliveryMemory) {
    this.#disconnect = disconnect;
    this.#memory = memory;
  }

  retainedBytes(): number {
    const allocations = new Set(Array.from(this.#held?.keys() ?? [], ({ buffer }) => buffer));
    return [...allocations].reduce((sum, { byteLength }) => sum + byteLength, 0);
  }

  hold(bytes: Buffer): void {
    if (this.#isClosed) return;
    if (this.#held === undefined) this.#memory.recipients.add(this);
    this.#held ??= new Map();
    const count = this.#held.get(bytes) ?? 0;
    this.#held.set(bytes, count + 1);
    if (count === 0) this.#memory.charge(this.#memory.buffers.add(bytes));
  }

  /** Holds the bytes, or an equal buffer that another client holds. The caller must use and release the returned buffer. */
  share(bytes: Buffer): Buffer {
    const shared = this.#memory.buffers.deduplicate(bytes);
    this.hold(shared);
    return shared;
  }

  release(bytes: Buffer): void {
    const held = this.#held;
    const count = held?.get(bytes);
    if (held === undefined || count === undefined) return;
    if (count > 1) held.set(bytes, count - 1);
    else this.#drop(held, bytes);
  }

  /** Records that the client has consumed some bytes. */
  progressed(bytes: number): void {
    this.#progressBytes += bytes;
    if (this.#progressBytes < deliveryMemoryLimits.progressBytes) return;
    this.#progressBytes = 0;
    this.stalledMs = 0;
  }

  /** Releases all buffers, and ignores later ones. */
  close(): void {
    this.#isClosed = true;
    const held = this.#held;
    if (held !== undefined) for (const bytes of held.keys()) this.#drop(held, bytes);
  }

  evict(): void {
    this.close();
    this.#disconnect();
  }

  #drop(held: Map<Buffer, number>, bytes: Buffer): void {
    held.delete(bytes);
    if (held.size === 0) {
      this.#held = undefined;
      this.stalledMs = 0;
      this.#memory.recipients.delete(this);
    }
    this.#memory.refund(this.#memory.buffers.remove(bytes));
  }
}
