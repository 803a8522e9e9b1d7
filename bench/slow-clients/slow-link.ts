import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

const sliceBytes = 64 * 1024;
/** Only a message body is larger than this. */
const headerBytesMax = 1024;

export interface Pace {
  readonly bytesPerSecond: number;
  /** The number of bytes after which the client hangs with its connection open. */
  readonly stallAfterBytes: number;
  /** The client logs in at once, but writes no message body until this promise resolves. */
  readonly start?: Promise<unknown>;
}

/** Reads and writes a socket or an HTTP/2 stream at a limited rate. Reads and writes throw once the stream has ended. */
export class SlowLink {
  readonly #stream: Duplex;
  readonly #chunks: AsyncIterator<Buffer, unknown>;
  readonly #pace: Pace;
  readonly #closed: Promise<void>;
  #unread: Buffer = Buffer.alloc(0);
  #bytes = 0;
  #abortWrite: ((error: Error) => void) | undefined;

  constructor(stream: Duplex, pace: Pace) {
    this.#stream = stream.on('error', () => undefined);
    stream.once('aborted', () => this.#abortWrite?.(new Error('reset')));
    this.#chunks = stream[Symbol.asyncIterator]();
    this.#pace = pace;
    this.#closed = new Promise((resolve) => stream.once('close', resolve));
  }

  async write(...parts: readonly Buffer[]): Promise<void> {
    for (const part of parts) {
      if (part.length > headerBytesMax) await this.#pace.start;
      for (let at = 0; at < part.length; at += sliceBytes) {
        const slice = part.subarray(at, at + sliceBytes);
        // A write to an HTTP/2 stream never completes if the server resets the stream without an error.
        const error = await new Promise((resolve) => {
          this.#abortWrite = resolve;
          this.#stream.write(slice, resolve);
        });
        if (error instanceof Error) throw new Error('closed by the broker');
        await this.#throttle(slice.length);
      }
    }
  }

  /** Closes the sending direction. */
  end(): void {
    this.#stream.end();
  }

  async read(bytes: number): Promise<Buffer> {
    while (this.#unread.length < bytes) await this.#fill();
    const result = this.#unread.subarray(0, bytes);
    this.#unread = this.#unread.subarray(bytes);
    return result;
  }

  /** Returns the text up to and including the delimiter. */
  async readUntil(delimiter: string): Promise<string> {
    while (!this.#unread.includes(delimiter)) await this.#fill();
    return (await this.read(this.#unread.indexOf(delimiter) + delimiter.length)).toString();
  }

  /** Discards input as it arrives, so that the load generator never holds a whole message. */
  async skip(bytes: number): Promise<void> {
    for (let left = bytes; left > 0;) {
      if (this.#unread.length === 0) await this.#fill();
      left -= (await this.read(Math.min(left, this.#unread.length))).length;
    }
  }

  async #fill(): Promise<void> {
    const next = await this.#chunks.next();
    if (next.done === true) throw new Error('closed by the broker');
    this.#unread = this.#unread.length === 0 ? next.value : Buffer.concat([this.#unread, next.value]);
    await this.#throttle(next.value.length);
  }

  async #throttle(bytes: number): Promise<void> {
    this.#bytes += bytes;
    const ms = (1000 * bytes) / this.#pace.bytesPerSecond;
    if (this.#bytes > this.#pace.stallAfterBytes) await this.#closed;
    else if (ms >= 1) await sleep(ms, undefined, { ref: false });
  }
}
