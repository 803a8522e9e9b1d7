import { keep } from './slabs.ts';

/** From this size, the recipients of a message share its bytes. Smaller messages are cheaper to copy. */
export const largeBytes: number = 64 << 10;

export function sizeOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((bytes, part) => bytes + part.length, 0);
}

interface WeakView {
  readonly memory: WeakRef<ArrayBufferLike>;
  readonly start: number;
  readonly length: number;
}

/**
 * Caches the large results of one conversion, such as decompression, so that all recipients of a message share one result. The
 * cache needs no limit, because it holds both the sources and the results weakly. Neither may be modified, so their slabs are never reused.
 */
export class ConversionCache {
  readonly #results = new WeakMap<ArrayBufferLike, Map<string, WeakView>>();

  /** @param source identifies the result by its place in memory, not by its content */
  get(source: Buffer, convert: () => Buffer): Buffer {
    const results = this.#results.get(source.buffer);
    const known = results?.get(rangeOf(source));
    const memory = known?.memory.deref();
    if (known !== undefined && memory !== undefined) return Buffer.from(memory, known.start, known.length);
    const result = convert();
    if (result.length < largeBytes) return result;
    keep(source);
    keep(result);
    const view = { memory: new WeakRef(result.buffer), start: result.byteOffset, length: result.length };
    this.#results.set(source.buffer, (results ?? new Map<string, WeakView>()).set(rangeOf(source), view));
    return result;
  }
}

function rangeOf({ byteOffset, length }: Buffer): string {
  return `${byteOffset}+${length}`;
}

/** Returns a cheap lookup key for large bytes. Different bytes can have the same key, so the caller must compare them too. */
export function sampleOf(bytes: Buffer): string {
  return bytes.toString('latin1', 0, 64) + bytes.toString('latin1', bytes.length - 32) + bytes.length;
}

/** Like `Buffer.equals`, but does not read two views of the same memory. */
export function isSame(a: Buffer, b: Buffer): boolean {
  return (a.buffer === b.buffer && a.byteOffset === b.byteOffset && a.length === b.length) || a.equals(b);
}
