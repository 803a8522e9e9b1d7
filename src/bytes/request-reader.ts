import { DecodeError, Reader } from './bytes.ts';

/** The number of protobuf fields that a client may send. A field needs only two bytes, so a limit on bytes does not bound the work. */
export const fieldLimits = {
  message: 32_768,
  request: 65_536,
  /** A request that carries many messages or acknowledgements. It fits 1,024 messages with 128 properties each. */
  batch: 524_288,
} as const;

/** Returns a reader that throws `DecodeError` after `fields` protobuf fields, including those read through `sub`. */
export function requestReader(bytes: Buffer, fields: number = fieldLimits.request): Reader {
  // A field has two varints: its tag, and its value or length.
  const varints = 2 * fields;
  return bytes.length <= varints
    ? new Reader(bytes)
    : new CountingReader({ bytes, varints }, 0, bytes.length);
}

interface Input {
  readonly bytes: Buffer;
  /** The number of varints that may still be read. */
  varints: number;
}

class CountingReader extends Reader {
  readonly #input: Input;

  constructor(input: Input, start: number, end: number) {
    super(input.bytes, start, end);
    this.#input = input;
  }

  override varint(): number {
    if (--this.#input.varints < 0) throw new DecodeError('the request has too many fields; split it');
    return super.varint();
  }

  override sub(bytes: number): Reader {
    this.skip(bytes);
    return new CountingReader(this.#input, this.position - bytes, this.position);
  }
}
