import { pin, unpin } from '../../bytes/slabs.ts';
import { ConversionCache, isSame, largeBytes, sampleOf } from '../../bytes/shared-bytes.ts';

interface Allocation {
  references: number;
  /** The keys of its views in `HeldBuffers.#large`. */
  samples: string[] | undefined;
}

/**
 * Counts the references to buffers. A view keeps its whole allocation alive, so the allocation is what counts, and it counts once
 * however many clients hold views of it. A held slab is pinned, because `deduplicate` can return it.
 */
export class HeldBuffers {
  readonly #allocations = new Map<ArrayBufferLike, Allocation>();
  readonly #large = new Map<string, Buffer>();
  /** Spares the further recipients of a copy from comparing it again. */
  readonly #compared = new ConversionCache();

  has(bytes: Buffer): boolean {
    return this.#allocations.has(bytes.buffer);
  }

  /** Replaces large bytes with an equal buffer that is already held, such as an earlier read of the same message. */
  deduplicate(bytes: Buffer): Buffer {
    if (bytes.length < largeBytes || this.has(bytes)) return bytes;
    const held = this.#large.get(sampleOf(bytes));
    if (held === undefined) return bytes;
    return this.#compared.get(bytes, () => (isSame(held, bytes) ? held : bytes));
  }

  /** Returns the number of bytes by which the held memory grows. */
  add(bytes: Buffer): number {
    const memory = bytes.buffer;
    const allocation = this.#allocations.get(memory) ?? { references: 0, samples: undefined };
    const sample = bytes.length < largeBytes ? undefined : sampleOf(bytes);
    if (sample !== undefined && !this.#large.has(sample)) {
      this.#large.set(sample, bytes);
      (allocation.samples ??= []).push(sample);
    }
    if ((allocation.references += 1) > 1) return 0;
    pin(bytes);
    this.#allocations.set(memory, allocation);
    return memory.byteLength;
  }

  /** Returns the number of bytes by which the held memory shrinks. */
  remove(bytes: Buffer): number {
    const memory = bytes.buffer;
    const allocation = this.#allocations.get(memory);
    if (allocation === undefined || (allocation.references -= 1) > 0) return 0;
    this.#allocations.delete(memory);
    for (const sample of allocation.samples ?? []) this.#large.delete(sample);
    unpin(bytes);
    return memory.byteLength;
  }
}
