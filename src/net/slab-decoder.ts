import { allocateSlab, unpin } from '../bytes/slabs.ts';
import { field, prefixBytes } from './joined-messages.ts';
import { LaneCall } from './lane/server-call.ts';

type Listener = (request: Buffer) => void;

/**
 * Passes each request of a server's streaming call to the listener, in a slab that it borrows (S71). This replaces a private field of
 * grpc-js. If the field is missing or a request has begun to arrive, the call keeps using ordinary buffers.
 */
export function receiveInSlabs(
  call: { on(event: 'data', listener: Listener): unknown },
  listener: Listener,
): void {
  call.on('data', (request) => {
    listener(request);
    unpin(request);
  });
  if (call instanceof LaneCall) call.usesSlabs = true;
  const owner = field(call, 'call');
  const decoder = field(owner, 'decoder');
  const bytesMax = field(decoder, 'maxReadMessageLength');
  if (owner instanceof Object && typeof bytesMax === 'number' && field(decoder, 'readState') === 0)
    Reflect.set(owner, 'decoder', new SlabDecoder(bytesMax < 0 ? Infinity : bytesMax));
}

/** Splits a stream into gRPC messages. It allocates only for a complete message, so a declared length costs no memory. */
export class SlabDecoder {
  readonly #bytesMax: number;
  readonly #prefix = Buffer.alloc(prefixBytes);
  #prefixLength = 0;
  #chunks: Buffer[] = [];
  #missingBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the messages that this chunk completes, including their prefixes. @throws Error if a message is too large */
  write(chunk: Buffer): Buffer[] {
    this.#checkSize();
    const messages: Buffer[] = [];
    for (let at = 0; at < chunk.length;) {
      at += this.#prefixLength < prefixBytes ? this.#readPrefix(chunk, at) : this.#readBody(chunk, at);
      if (this.#prefixLength === prefixBytes && this.#missingBytes === 0) messages.push(this.#join());
    }
    return messages;
  }

  #readPrefix(chunk: Buffer, at: number): number {
    const count = chunk.copy(this.#prefix, this.#prefixLength, at);
    this.#prefixLength += count;
    if (this.#prefixLength === prefixBytes) this.#missingBytes = this.#prefix.readUInt32BE(1);
    this.#checkSize();
    return count;
  }

  #readBody(chunk: Buffer, at: number): number {
    const count = Math.min(chunk.length - at, this.#missingBytes);
    this.#chunks.push(count === chunk.length ? chunk : chunk.subarray(at, at + count));
    this.#missingBytes -= count;
    return count;
  }

  #checkSize(): void {
    if (this.#missingBytes > this.#bytesMax)
      throw new Error(
        `a message of ${this.#missingBytes} bytes exceeds the limit of ${this.#bytesMax} bytes`,
      );
  }

  #join(): Buffer {
    const message = allocateSlab(prefixBytes + this.#prefix.readUInt32BE(1));
    let at = this.#prefix.copy(message);
    for (const chunk of this.#chunks) at += chunk.copy(message, at);
    this.#chunks = [];
    this.#prefixLength = 0;
    return message;
  }
}
