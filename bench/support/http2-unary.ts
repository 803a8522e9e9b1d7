import { connect, type Socket } from 'node:net';
import { decodeStatusOnly, okCode } from '../../chaos/client/responses.ts';
import { splitAddress } from '../../src/net/address.ts';
import {
  frame,
  frameFlag,
  FrameReader,
  frameType,
  type FrameHead,
  messageFrames,
  messagePrefixBytes,
  pathHeader,
  preface,
  repeatedHeaders,
  splitMessages,
} from './http2-frames.ts';

/** The initial flow control window of a stream and of the connection. */
const firstWindowBytes = 65_535;
const grantBytes = 1 << 29;
const none: Buffer = Buffer.alloc(0);
const cancelCode = Buffer.of(0, 0, 0, 8);

interface Call {
  readonly resolve: (responses: Buffer[]) => void;
  readonly chunks: Buffer[];
  readonly startMs: number;
}

/**
 * A minimal HTTP/2 client for calls with one request message. It uses so little CPU that the benchmark measures the servers, not
 * the load generator. Calls made in the same event loop turn are written together. A request and all its responses must each fit
 * in a stream's initial window.
 */
export class Http2Sender implements Disposable {
  readonly #socket: Socket;
  readonly #repeated: ReturnType<typeof repeatedHeaders>;
  /** The encoded headers, by method. */
  readonly #headers = new Map<string, Buffer>();
  readonly #frames = new FrameReader();
  readonly #calls = new Map<number, Call>();
  #lastStream = -1;
  /** The connection's remaining send window. The messages that do not fit wait for a window update. */
  #windowBytes = firstWindowBytes;
  /** By stream, oldest first. */
  readonly #waiting = new Map<number, { readonly frames: Buffer; readonly bytes: number }>();
  #ungrantedBytes = 0;
  #isCorked = false;

  /** @param headers further headers of every call */
  constructor(address: string, clientId: string, headers: Readonly<Record<string, string>> = {}) {
    this.#repeated = repeatedHeaders({
      ':method': 'POST',
      ':scheme': 'http',
      ':authority': address,
      'content-type': 'application/grpc',
      te: 'trailers',
      'grpc-timeout': '10S',
      'x-mq-client-id': clientId,
      ...headers,
    });
    this.#socket = connect({ ...splitAddress(address), noDelay: true });
    this.#socket.on('error', () => undefined);
    this.#socket.on('close', () => {
      for (const stream of this.#calls.keys()) this.#end(stream);
    });
    const onFrame = (head: FrameHead, payload: Buffer): void => this.#onFrame(head, payload);
    this.#socket.on('data', (chunk: Buffer) => this.#frames.read(chunk, onFrame));
    this.#write(Buffer.from(preface));
    this.#write(frame({ type: frameType.settings, flags: 0, stream: 0 }, none));
    this.#grant(2 * grantBytes);
  }

  /** Sends an encoded `SendMessageRequest`. Returns whether all of its messages were acknowledged. */
  async send(request: Buffer): Promise<boolean> {
    const response = await this.call('SendMessage', request);
    return response !== undefined && decodeStatusOnly(response).code === okCode;
  }

  /** Makes a unary call to the client API. Returns the encoded response, or undefined if there is none. */
  async call(method: string, request: Buffer): Promise<Buffer | undefined> {
    return (await this.stream(method, request))[0];
  }

  /** Makes a server-streaming call to the client API. Returns the encoded responses when the call has ended. */
  stream(method: string, request: Buffer): Promise<Buffer[]> {
    const bytes = messagePrefixBytes + request.length;
    if (bytes > firstWindowBytes) throw new RangeError(`a request of ${request.length} bytes is too large`);
    if (this.#socket.destroyed) return Promise.resolve([]);
    const stream = (this.#lastStream += 2);
    const head = { type: frameType.headers, flags: frameFlag.endHeaders, stream };
    this.#write(frame(head, this.#headersOf(method)));
    this.#waiting.set(stream, { frames: messageFrames(stream, request), bytes });
    this.#flush();
    const startMs = performance.now();
    return new Promise((resolve) => this.#calls.set(stream, { resolve, chunks: [], startMs }));
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** Cancels the calls that started more than `ageMs` ago. */
  cancelOlder(ageMs: number): void {
    const oldestMs = performance.now() - ageMs;
    for (const [stream, { startMs }] of this.#calls) {
      if (startMs > oldestMs) return;
      this.#write(frame({ type: frameType.reset, flags: 0, stream }, cancelCode));
      this.#end(stream);
    }
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #headersOf(method: string): Buffer {
    const known = this.#headers.get(method);
    if (known !== undefined) return known;
    const path = pathHeader(`/apache.rocketmq.v2.MessagingService/${method}`);
    this.#headers.set(method, Buffer.concat([path, this.#repeated.again]));
    const isFirst = this.#headers.size === 1;
    return Buffer.concat([path, isFirst ? this.#repeated.first : this.#repeated.again]);
  }

  #flush(): void {
    for (const [stream, { frames, bytes }] of this.#waiting) {
      if (bytes > this.#windowBytes) break;
      this.#windowBytes -= bytes;
      this.#write(frames);
      this.#waiting.delete(stream);
    }
  }

  #write(bytes: Buffer): void {
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#socket.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        this.#socket.uncork();
      });
    }
    this.#socket.write(bytes);
  }

  #onFrame({ type, flags, stream }: FrameHead, payload: Buffer): void {
    if (type === frameType.data) this.#onData(stream, payload);
    else if (type === frameType.windowUpdate && stream === 0) {
      this.#windowBytes += payload.readUInt32BE();
      this.#flush();
    } else if ((type === frameType.settings || type === frameType.ping) && (flags & frameFlag.ack) === 0)
      this.#write(frame({ type, flags: frameFlag.ack, stream }, type === frameType.ping ? payload : none));
    const isLast = type === frameType.data || type === frameType.headers ? flags & frameFlag.endStream : 0;
    if (isLast !== 0 || type === frameType.reset) this.#end(stream);
  }

  #onData(stream: number, payload: Buffer): void {
    this.#calls.get(stream)?.chunks.push(payload);
    this.#ungrantedBytes += payload.length;
    if (this.#ungrantedBytes > grantBytes) this.#grant(this.#ungrantedBytes);
  }

  /** Increases the server's send window by `bytes`. */
  #grant(bytes: number): void {
    const payload = Buffer.alloc(4);
    payload.writeUInt32BE(bytes);
    this.#write(frame({ type: frameType.windowUpdate, flags: 0, stream: 0 }, payload));
    this.#ungrantedBytes = 0;
  }

  #end(stream: number): void {
    const call = this.#calls.get(stream);
    this.#calls.delete(stream);
    this.#waiting.delete(stream);
    call?.resolve(splitMessages(Buffer.concat(call.chunks)));
  }
}
