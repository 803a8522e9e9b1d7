import { encodeFrame } from '../../../proto/frame.ts';
import type { BatchInfo } from '../raft-log.ts';

/**
 * Encodes Raft messages as network frames for all peers. Caught-up followers receive identical appends, so the encoder caches the
 * last frame and reuses it.
 */
export class FrameEncoder {
  #fixed: Buffer = Buffer.alloc(0);
  #batches: readonly BatchInfo[] = [];
  #frame: Buffer = Buffer.alloc(0);

  /**
   * Returns the frame for a Raft message and the batches that it carries.
   * @param fixed the encoded message without its batches
   */
  encode(fixed: Buffer, batches: readonly BatchInfo[]): Buffer {
    if (batches.length === 0) return encodeFrame([fixed]);
    if (!this.#isCached(fixed, batches)) {
      this.#fixed = fixed;
      this.#batches = batches;
      this.#frame = encodeFrame([fixed, ...batches.map((batch) => batch.data)]);
    }
    return this.#frame;
  }

  /**
   * Whether the cached frame encodes this message and these batches. Batches are compared by identity, because the log returns
   * the same object for an entry as long as the entry is cached.
   */
  #isCached(fixed: Buffer, batches: readonly BatchInfo[]): boolean {
    const last = this.#batches;
    if (batches.length !== last.length || !fixed.equals(this.#fixed)) return false;
    return batches.every((batch, at) => batch === last[at]);
  }
}
