import { crc32 as zlibCrc32 } from 'node:zlib';
import { historyBytes, loadFoldModule, stepBytes } from './crc32-module.ts';

type Crc32 = (bytes: Uint8Array, initial: number) => number;

/** Below this size, zlib is always faster than folding. */
export const foldBytesMin = 16 << 10;
/** The input is copied into the module's memory in chunks of this size. */
const chunkBytes = 24 << 10;

let largeCrc32: Crc32 | undefined;

/** Returns the same checksum as `zlib.crc32`. It is faster for large inputs if this build of zlib uses no CRC or SIMD instructions. */
export function crc32(bytes: Uint8Array, initial = 0): number {
  if (bytes.length < foldBytesMin) return zlibCrc32(bytes, initial);
  largeCrc32 ??= fastestCrc32();
  return largeCrc32(bytes, initial);
}

/**
 * Creates a CRC-32 function for inputs of at least `foldBytesMin`. Returns undefined if WebAssembly is unavailable.
 *
 * x^300 + x^155 + x^117 + x^89 + 1 is a multiple of the CRC-32 polynomial, and so is its 128th power. The checksum therefore stays
 * the same if the first 16-byte word is removed and XORed into the words 145, 183, 211 and 300 places later. This folding leaves
 * about 300 words for zlib. The method is Sam Russell's Chorba algorithm.
 */
export function foldingCrc32(): Crc32 | undefined {
  const loaded = loadFoldModule();
  if (loaded === undefined) return undefined;
  const { fold, memory } = loaded;
  const scratch = new Uint8Array(memory.buffer);
  const firstWord = new DataView(memory.buffer, historyBytes);
  return (bytes, initial) => {
    const restBytes = historyBytes + (bytes.length % stepBytes);
    const foldedBytes = bytes.length - restBytes;
    scratch.fill(0, 0, historyBytes);
    for (let at = 0; at < foldedBytes; at += chunkBytes) {
      const length = Math.min(chunkBytes, foldedBytes - at);
      scratch.set(bytes.subarray(at, at + length), historyBytes);
      if (at === 0) firstWord.setInt32(0, firstWord.getInt32(0, true) ^ ~initial, true);
      fold(historyBytes, 0, historyBytes + length);
      scratch.copyWithin(0, length, length + historyBytes);
    }
    // The remaining words must not be folded into each other, so zeros take their place after the history.
    const restAt = 2 * historyBytes;
    scratch.fill(0, historyBytes, restAt);
    scratch.set(bytes.subarray(foldedBytes), restAt);
    fold(restAt, 0, restAt + historyBytes);
    // The first word already contains the initial value. zlib inverts its argument, so it starts from zero here.
    return zlibCrc32(scratch.subarray(restAt, restAt + restBytes), 0xffff_ffff);
  };
}

/** Measures both implementations, because zlib's speed depends on the processor and on how Node.js was built. */
function fastestCrc32(): Crc32 {
  const folding = foldingCrc32();
  if (folding === undefined) return zlibCrc32;
  const sample = new Uint8Array(128 << 10);
  // The factor allows for V8 optimizing the loop only later.
  return shortestMs(folding, sample) < 1.5 * shortestMs(zlibCrc32, sample) ? folding : zlibCrc32;
}

function shortestMs(checksum: Crc32, sample: Uint8Array): number {
  let shortest = Infinity;
  for (let run = 0; run < 5; run++) {
    const start = performance.now();
    checksum(sample, 0);
    shortest = Math.min(shortest, performance.now() - start);
  }
  return shortest;
}
