import { InputBuffer } from '../../bytes/input-buffer.ts';
import { type Command, decodeCommand, frameSize, headerSize, maxFrameBytes, prefixBytes } from './command.ts';
import { RemotingFormatError } from './format-error.ts';

/** Leaves room for 32 KiB of properties in which JSON escapes every character. */
export const maxHeaderBytes = 256 * 1024;

/** Splits the bytes of a connection into commands. It copies only the frames that span chunks. */
export class FrameReader {
  readonly #maxBytes: number;
  readonly #partial = new InputBuffer();
  /** The size of the incomplete frame, or 0 while its prefix is incomplete. */
  #size = 0;

  /** `maxBytes` limits the size of a frame, including its prefix. It cannot exceed the protocol's limit of 16 MiB. */
  constructor(maxBytes = maxFrameBytes) {
    this.#maxBytes = Math.min(maxBytes, maxFrameBytes);
  }

  /** The received bytes of the incomplete frame. The reader holds at most twice as much memory. */
  get bufferedBytes(): number {
    return this.#partial.length;
  }

  /** The size of the incomplete frame, or 0 if it is not known yet. */
  get expectedBytes(): number {
    return this.#size;
  }

  /**
   * Calls `onCommand` for each frame that `chunk` completes. Bodies can be views of `chunk`.
   * Throws `RemotingFormatError` at the first invalid frame, after which the caller must close the connection.
   */
  push(chunk: Buffer, onCommand: (command: Command) => void): void {
    this.split(chunk, (frame) => onCommand(decodeCommand(frame)));
  }

  /** Like `push`, but validates only the prefixes and does not decode the frames. */
  split(chunk: Buffer, onFrame: (frame: Buffer) => void): void {
    let at = 0;
    while (at < chunk.length) {
      const size =
        this.#partial.length === 0 && chunk.length - at >= prefixBytes
          ? this.#checkedSize(chunk, at)
          : Infinity;
      if (size <= chunk.length - at) {
        onFrame(chunk.subarray(at, at + size));
        at += size;
      } else {
        at += this.#collect(chunk, at);
        if (this.#partial.length === this.#size) onFrame(this.#takeFrame());
      }
    }
  }

  #checkedSize(bytes: Buffer, at: number): number {
    const size = frameSize(bytes, at);
    if (size > this.#maxBytes)
      throw new RemotingFormatError(`the frame has ${size} bytes, but the limit is ${this.#maxBytes}`);
    const header = headerSize(bytes, at);
    if (header > maxHeaderBytes)
      throw new RemotingFormatError(`the header has ${header} bytes, but the limit is ${maxHeaderBytes}`);
    return size;
  }

  /** Copies bytes up to the end of the prefix or, if the size is known, of the frame. Returns their number. */
  #collect(chunk: Buffer, at: number): number {
    const count = this.#partial.fill(chunk, at, this.#size === 0 ? prefixBytes : this.#size);
    const { bytes, start, length } = this.#partial;
    if (this.#size === 0 && length === prefixBytes) this.#size = this.#checkedSize(bytes, start);
    return count;
  }

  #takeFrame(): Buffer {
    const frame = this.#partial.bytes;
    this.#partial.clear();
    this.#size = 0;
    return frame;
  }
}
