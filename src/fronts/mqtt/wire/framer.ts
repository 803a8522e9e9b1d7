import { InputBuffer } from '../../../bytes/input-buffer.ts';
import { malformed, Reader } from './reader.ts';

/** Packets are decoded synchronously, so all connections share one reader. */
const sharedReader = new Reader();

/** How many packets a connection processes in one turn of the event loop. One WebSocket message can hold two million. */
export const packetsPerTurn = 32_768;

/** Splits a byte stream into packets. */
export class Framer {
  /** The first byte of the next packet. Valid after `readHeader` has returned true, like `packetBytes`. */
  first = 0;
  /** The size of the next packet, including its fixed header. */
  packetBytes = 0;
  #headerBytes = 0;
  /** The number of buffered bytes that `lookAhead` has already visited. */
  #visitedBytes = 0;
  readonly #input = new InputBuffer();

  get bufferedBytes(): number {
    return this.#input.length;
  }

  push(chunk: Buffer): void {
    this.#input.push(chunk, this.packetBytes);
  }

  /**
   * Reads a packet's fixed header without consuming it. Returns false if the header is incomplete.
   * @param offset the number of buffered bytes before the packet
   */
  readHeader(offset = 0): boolean {
    const { bytes } = this.#input;
    const start = this.#input.start + offset;
    let length = 0;
    for (let index = 1; offset + index < this.bufferedBytes; index += 1) {
      const byte = bytes.readUInt8(start + index);
      length |= (byte & 0x7f) << (7 * (index - 1));
      if (byte < 0x80) {
        this.first = bytes.readUInt8(start);
        this.#headerBytes = index + 1;
        this.packetBytes = this.#headerBytes + length;
        return true;
      }
      if (index === 4) malformed('the remaining length is longer than 4 bytes');
    }
    return false;
  }

  /**
   * Returns a reader for the bytes after the fixed header, without consuming them. The next call on any framer reuses the reader.
   * @param bytes how many of those bytes must have arrived. If they have not, the result is undefined
   */
  peek(bytes: number, offset = 0): Reader | undefined {
    const input = this.#input;
    const end = offset + Math.min(this.packetBytes, this.#headerBytes + bytes);
    if (end > input.length) return undefined;
    sharedReader.buffer = input.bytes;
    sharedReader.at = input.start + offset + this.#headerBytes;
    sharedReader.end = input.start + end;
    return sharedReader;
  }

  /** Like `peek`, but for the whole packet, which it consumes. */
  take(): Reader | undefined {
    const reader = this.peek(this.packetBytes);
    if (reader === undefined) return undefined;
    this.#input.consume(this.packetBytes);
    this.#visitedBytes = Math.max(0, this.#visitedBytes - this.packetBytes);
    return reader;
  }

  /** Visits the complete packets that no earlier call has visited, without consuming them. */
  lookAhead(visit: (first: number, reader: Reader) => void): void {
    for (let count = 0; count < packetsPerTurn && this.readHeader(this.#visitedBytes); count += 1) {
      const reader = this.peek(this.packetBytes, this.#visitedBytes);
      if (reader === undefined) return;
      this.#visitedBytes += this.packetBytes;
      visit(this.first, reader);
    }
  }

  clear(): void {
    this.#input.clear();
    this.#visitedBytes = 0;
  }
}
