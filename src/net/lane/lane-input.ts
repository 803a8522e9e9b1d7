import { DecodeError } from '../../bytes/bytes.ts';
import type { DirectReads } from './direct-reads.ts';
import { FrameReader, type FrameSink } from './frame-reader.ts';

export interface Frame {
  readonly type: number;
  readonly payload: Buffer;
}

interface InputOwner extends Omit<FrameSink, 'onFrame'> {
  /** Called after each read. Returns false to stop reading. */
  onRead(bytes: number): boolean;
}

/** All lanes read the starts of their frames into this buffer, so that an idle lane needs none. */
let scratch: Buffer | undefined;
const scratchBytes = 64 << 10;

/** Queues the frames that arrive on a socket. No handler runs during parsing, because it could make another lane overwrite `scratch`. */
export class LaneInput implements DirectReads {
  readonly reader: FrameReader;
  readonly #owner: InputOwner;
  readonly #frames: Frame[] = [];
  #fault: DecodeError | undefined;

  constructor(dataBytesMax: number, owner: InputOwner) {
    this.#owner = owner;
    this.reader = new FrameReader(dataBytesMax, {
      onFrame: (type, payload) => this.#frames.push({ type, payload }),
      ...owner,
    });
  }

  readonly buffer = (): Buffer => this.reader.room() ?? (scratch ??= Buffer.allocUnsafeSlow(scratchBytes));

  readonly callback = (bytes: number, buffer: Uint8Array): boolean => {
    if (buffer === scratch) return this.push(scratch.subarray(0, bytes));
    this.reader.filled(bytes);
    return this.#owner.onRead(bytes);
  };

  /** Takes a chunk from a socket that does not read directly. */
  readonly push = (chunk: Buffer): boolean => {
    try {
      if (this.#fault === undefined) this.reader.push(chunk);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#fault = error;
    }
    return this.#owner.onRead(chunk.length);
  };

  get hasFrames(): boolean {
    return this.#frames.length > 0;
  }

  /**
   * Removes and returns the oldest complete frame.
   * @throws DecodeError if the input is malformed at this point
   */
  next(): Frame | undefined {
    if (this.#fault !== undefined && !this.hasFrames) throw this.#fault;
    return this.#frames.shift();
  }
}
