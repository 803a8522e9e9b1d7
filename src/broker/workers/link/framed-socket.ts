import type { Duplex } from 'node:stream';
import { InputBuffer } from '../../../bytes/input-buffer.ts';

const prefixBytes = 4;

/** Exchanges length-prefixed frames between a broker's core and one of its workers, which trust each other. */
export class FramedSocket {
  readonly #socket: Duplex;
  readonly #onFrame: (frame: Buffer) => void;
  readonly #input = new InputBuffer();
  #frameBytes = 0;

  constructor(socket: Duplex, onFrame: (frame: Buffer) => void) {
    this.#socket = socket;
    this.#onFrame = onFrame;
    // A `close` event follows each error.
    socket.on('data', (chunk: Buffer) => this.receive(chunk)).on('error', () => undefined);
  }

  /** Writes one frame that consists of the given parts. */
  write(...parts: readonly Buffer[]): void {
    const socket = this.#socket;
    if (!socket.writable) return;
    const prefix = Buffer.allocUnsafe(prefixBytes);
    prefix.writeUInt32LE(parts.reduce((sum, { length }) => sum + length, 0));
    socket.cork();
    for (const part of [prefix, ...parts]) socket.write(part);
    socket.uncork();
  }

  /** Takes the next bytes of the socket. The frames are views of them. */
  receive(chunk: Buffer): void {
    const input = this.#input;
    input.push(chunk, this.#frameBytes);
    this.#frameBytes = 0;
    while (input.length >= prefixBytes) {
      const { bytes, start } = input;
      const frameBytes = prefixBytes + bytes.readUInt32LE(start);
      if (input.length < frameBytes) {
        this.#frameBytes = frameBytes;
        return;
      }
      input.consume(frameBytes);
      this.#onFrame(bytes.subarray(start + prefixBytes, start + frameBytes));
    }
  }
}
