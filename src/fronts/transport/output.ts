const noBytes: Buffer = Buffer.alloc(0);
const firstBufferBytes = 64;
const largestBufferBytes = 64 << 10;
/** Payloads of this size are queued by reference, so that all their subscribers share one copy. */
const sharedBytes = 8 << 10;

/** Collects the packets for one connection until they are written together. It holds no buffer while it is empty. */
export class Output {
  /** The number of bytes collected. */
  bytes = 0;
  #chunks: Buffer[] | undefined;
  #buffer = noBytes;
  #at = 0;

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#at++] = value;
  }

  uint16(value: number): void {
    this.byte(value >>> 8);
    this.byte(value & 0xff);
  }

  uint32(value: number): void {
    this.uint16(value >>> 16);
    this.uint16(value & 0xff_ff);
  }

  varint(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest >>>= 7) this.byte((rest & 0x7f) | 0x80);
    this.byte(rest);
  }

  /** The caller must not modify the bytes afterwards. */
  append(bytes: Buffer): void {
    if (bytes.length >= sharedBytes) this.appendChunk(bytes);
    else if (bytes.length > 0) {
      this.#reserve(bytes.length);
      this.#buffer.set(bytes, this.#at);
      this.#at += bytes.length;
    }
  }

  /** Queues the bytes by reference, as a chunk of their own. */
  appendChunk(bytes: Buffer): void {
    this.#seal().push(bytes);
    this.bytes += bytes.length;
  }

  /** Removes and returns the collected bytes. */
  take(): Buffer[] {
    const chunks = this.#seal();
    this.#chunks = undefined;
    this.#buffer = noBytes;
    this.bytes = 0;
    return chunks;
  }

  #reserve(bytes: number): void {
    this.bytes += bytes;
    if (this.#at + bytes <= this.#buffer.length) return;
    const size = Math.min(Math.max(firstBufferBytes, 2 * this.bytes), largestBufferBytes);
    const grown = Buffer.allocUnsafe(size);
    // Small buffers are merged, so that a few packets leave as one chunk.
    if (this.#at + bytes <= size) this.#buffer.copy(grown, 0, 0, this.#at);
    else this.#seal();
    this.#buffer = grown;
  }

  #seal(): Buffer[] {
    this.#chunks ??= [];
    if (this.#at > 0) {
      this.#chunks.push(this.#buffer.subarray(0, this.#at));
      this.#buffer = this.#buffer.subarray(this.#at);
      this.#at = 0;
    }
    return this.#chunks;
  }
}

export function varintBytes(value: number): number {
  if (value < 0x40_00) return value < 0x80 ? 1 : 2;
  return value < 0x20_00_00 ? 3 : 4;
}
