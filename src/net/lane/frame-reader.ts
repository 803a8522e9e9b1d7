import { DecodeError } from '../../bytes/bytes.ts';
import { prefixBytes } from '../joined-messages.ts';
import { controlBytesMax, frameTypes, preface } from './frames.ts';

export interface FrameSink {
  /** Returns the buffer for a whole payload. */
  allocate(type: number, bytes: number): Buffer;
  /** Whether the reader may allocate a whole payload of which only a part has arrived. */
  admits(receivedBytes: number, bytes: number): boolean;
  onFrame(type: number, payload: Buffer): void;
}

/** A payload's buffer is at most this many times as large as the part that has arrived, whatever length the prefix declares. */
const aheadFactorMax = 64;
const empty: Buffer = Buffer.alloc(0);

/** Splits a lane's input into frames. Each payload gets its own buffer, into which the socket can read directly. */
export class FrameReader {
  hasPreface = false;
  /** The declared length of the unfinished payload, and how much of it has arrived. */
  length = 0;
  bufferedBytes = 0;
  readonly #dataBytesMax: number;
  readonly #sink: FrameSink;
  readonly #prefix = Buffer.alloc(prefixBytes);
  #prefixBytes = 0;
  #type = 0;
  #payload = empty;

  constructor(dataBytesMax: number, sink: FrameSink) {
    this.#dataBytesMax = dataBytesMax;
    this.#sink = sink;
  }

  /** The allocated bytes that the unfinished payload does not use yet. */
  get roomBytes(): number {
    return this.#payload.length - this.bufferedBytes;
  }

  /** Returns the memory for the next bytes, if any is allocated. The caller may write to it and call `filled` instead of `push`. */
  room(): Buffer | undefined {
    return this.roomBytes === 0 ? undefined : this.#payload.subarray(this.bufferedBytes);
  }

  filled(bytes: number): void {
    this.bufferedBytes += bytes;
    if (this.bufferedBytes < this.length) return;
    const payload = this.#payload;
    this.#payload = empty;
    this.#prefixBytes = this.length = this.bufferedBytes = 0;
    this.#sink.onFrame(this.#type, payload);
  }

  /**
   * Copies the next bytes of the input.
   * @throws DecodeError if the input is malformed. The reader must not be used afterwards.
   */
  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#prefixBytes < prefixBytes) {
        this.#prefix[this.#prefixBytes++] = chunk[at++] ?? 0;
        if (this.#prefixBytes === prefixBytes) this.#onPrefix();
        continue;
      }
      const bytes = Math.min(chunk.length - at, this.length - this.bufferedBytes);
      if (bytes > this.roomBytes) this.#grow(this.bufferedBytes + bytes);
      at += chunk.copy(this.#payload, this.bufferedBytes, at, at + bytes);
      this.filled(bytes);
    }
  }

  #onPrefix(): void {
    if (!this.hasPreface) {
      if (!this.#prefix.equals(preface))
        throw new DecodeError('the other side does not use the lane protocol');
      this.hasPreface = true;
      this.#prefixBytes = 0;
      return;
    }
    const type = this.#prefix.readUInt8(0);
    const length = this.#prefix.readUInt32BE(1);
    const limit = type === frameTypes.data ? this.#dataBytesMax : controlBytesMax;
    if (type > frameTypes.heartbeat) throw new DecodeError('a frame has an unknown type');
    if (length > limit) throw new DecodeError(`a frame has more than ${limit} bytes`);
    this.#type = type;
    this.length = length;
    if (length === 0) this.filled(0);
  }

  #grow(neededBytes: number): void {
    const { length } = this;
    const isWhole =
      length <= 2 * neededBytes ||
      (length <= aheadFactorMax * neededBytes && this.#sink.admits(neededBytes, length));
    const grown = isWhole ? this.#sink.allocate(this.#type, length) : Buffer.allocUnsafe(2 * neededBytes);
    if (this.bufferedBytes > 0) this.#payload.copy(grown, 0, 0, this.bufferedBytes);
    this.#payload = grown;
  }
}
