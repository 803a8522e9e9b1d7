const noBytes: Buffer = Buffer.alloc(0);

/**
 * The bytes that a connection has received and its parser has yet to consume. The input is untrusted, so the buffer guarantees that:
 *
 * - It allocates at most twice the unread bytes, so a peer cannot reserve memory by announcing a large frame.
 * - It copies in linear time, however the peer divides the stream into chunks.
 * - It never overwrites received bytes, so a parser can return views of them.
 * - It holds no memory while it is empty.
 */
export class InputBuffer {
  #bytes = noBytes;
  #start = 0;
  #end = 0;

  /** The memory that holds `length` unread bytes at `start`. The rest is uninitialized. Any change to the buffer can replace it. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  get start(): number {
    return this.#start;
  }

  get length(): number {
    return this.#end - this.#start;
  }

  /**
   * Adds a chunk, and copies it only if unread bytes precede it. The caller must not modify the chunk afterwards.
   * @param frameBytes the size of the incomplete frame, if it is known. The buffer reserves no room beyond that frame
   */
  push(chunk: Buffer, frameBytes = 0): void {
    if (this.length > 0 || chunk.length === 0) {
      this.#reserve(chunk.length, frameBytes);
      this.#end += chunk.copy(this.#bytes, this.#end);
    } else {
      this.#bytes = chunk;
      this.#end = chunk.length;
    }
  }

  /**
   * Copies the chunk's bytes from `from` until the buffer holds `frameBytes`, and returns the number of copied bytes. Unlike `push`,
   * it keeps no reference to the chunk. If a frame is collected only with this method, `bytes` ends up as exactly that frame.
   */
  fill(chunk: Buffer, from: number, frameBytes: number): number {
    const count = Math.min(frameBytes - this.length, chunk.length - from);
    this.#reserve(count, frameBytes);
    this.#end += chunk.copy(this.#bytes, this.#end, from, from + count);
    return count;
  }

  /** Returns the number of unread bytes before the delimiter, or `length` if there is none. The search skips `skipped` bytes. */
  lengthBefore(delimiter: number, skipped: number): number {
    // A sentinel keeps the search out of the spare room, without the cost of a view.
    if (this.#end < this.#bytes.length) this.#bytes[this.#end] = delimiter;
    const at = this.#bytes.indexOf(delimiter, this.#start + skipped);
    return at === -1 ? this.length : at - this.#start;
  }

  /** `count` must not exceed `length`. */
  consume(count: number): void {
    this.#start += count;
    if (this.#start === this.#end) this.clear();
  }

  clear(): void {
    this.#bytes = noBytes;
    this.#start = 0;
    this.#end = 0;
  }

  #reserve(count: number, frameBytes: number): void {
    if (this.#end + count <= this.#bytes.length) return;
    const needed = this.length + count;
    const grown = Buffer.allocUnsafe(needed <= frameBytes ? Math.min(2 * needed, frameBytes) : 2 * needed);
    this.#end = this.#bytes.copy(grown, 0, this.#start, this.#end);
    this.#start = 0;
    this.#bytes = grown;
  }
}
