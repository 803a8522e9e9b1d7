import { InputBuffer } from '../../../bytes/input-buffer.ts';
import { AmqpError } from '../errors.ts';
import { limits } from '../limits.ts';
import { Decoder } from './decoder.ts';

/** The size of a protocol header, and of a frame header. */
export const headerBytes = 8;
export const frameTypes = { amqp: 0, sasl: 1 } as const;

export interface Frame {
  readonly type: number;
  readonly channel: number;
  /** The performative and the payload, or undefined for a heartbeat. */
  readonly body: Decoder | undefined;
}

/** Splits a client's bytes into protocol headers and frames. */
export class FrameReader {
  readonly #input = new InputBuffer();

  get bufferedBytes(): number {
    return this.#input.length;
  }

  clear(): void {
    this.#input.clear();
  }

  push(chunk: Buffer): void {
    this.#input.push(chunk);
  }

  /** Returns undefined until the whole header has arrived. */
  protocolHeader(): Buffer | undefined {
    const { bytes, start, length } = this.#input;
    if (length < headerBytes) return undefined;
    this.#input.consume(headerBytes);
    return bytes.subarray(start, start + headerBytes);
  }

  /**
   * Returns undefined until the whole frame has arrived.
   * @throws AmqpError as soon as the frame's header is invalid
   */
  frame(): Frame | undefined {
    const { bytes, start, length } = this.#input;
    if (length < headerBytes) return undefined;
    const size = bytes.readUInt32BE(start);
    const bodyOffset = 4 * bytes.readUInt8(start + 4);
    if (size > limits.frameBytes)
      throw framingError(`a frame of ${size} bytes exceeds the max-frame-size of ${limits.frameBytes}`);
    if (bodyOffset < headerBytes || bodyOffset > size)
      throw framingError("a frame's size or data offset is invalid");
    if (length < size) return undefined;
    this.#input.consume(size);
    return {
      type: bytes.readUInt8(start + 5),
      channel: bytes.readUInt16BE(start + 6),
      body: bodyOffset === size ? undefined : new Decoder(bytes, start + bodyOffset, start + size),
    };
  }
}

export function framingError(description: string): AmqpError {
  return new AmqpError('amqp:connection:framing-error', description);
}
