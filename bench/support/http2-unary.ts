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

const settingId = { maxConcurrentStreams: 3, initialWindowSize: 4 } as const;

interface Call {
  readonly method: string;
  readonly request: Buffer;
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
  readonly #callHeaders: (() => Buffer) | undefined;
  /** The encoded headers, by method. */
  readonly #headers = new Map<string, Buffer>();
  readonly #frames = new FrameReader();
  readonly #calls = new Map<number, Call>();
  /** The calls that exceed the server's limit on concurrent streams, oldest first. */
  readonly #queued = new Set<Call>();
  /** Like the gRPC libraries, the client waits for the server's settings. */
  #streamsMax = 0;
  #streamWindowBytes = firstWindowBytes;
  #hasSettings = false;
  #lastStream = -1;
  /** The connection's remaining send window. The messages that do not fit wait for a window update. */
  #windowBytes = firstWindowBytes;
  /** By stream, oldest first. */
  readonly #waiting = new Map<number, Buffer>();
  #ungrantedBytes = 0;
  #unwritten: Buffer[] = [];

  /**
   * @param headers further headers of every call
   * @param callHeaders encodes the headers that differ between calls
   */
  constructor(
    address: string,
    clientId: string,
    headers: Readonly<Record<string, string>> = {},
    callHeaders?: () => Buffer,
  ) {
    this.#callHeaders = callHeaders;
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
      this.cancelOlder(-1);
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
    if (messagePrefixBytes + request.length > firstWindowBytes)
      throw new RangeError(`a request of ${request.length} bytes is too large`);
    if (this.#socket.destroyed) return Promise.resolve([]);
    return new Promise((resolve) => {
      const call = { method, request, resolve, chunks: [], startMs: performance.now() };
      if (this.#calls.size < this.#streamsMax && this.#queued.size === 0) this.#start(call);
      else this.#queued.add(call);
    });
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** Cancels the calls that started more than `ageMs` ago. */
  cancelOlder(ageMs: number): void {
    const oldestMs = performance.now() - ageMs;
    for (const call of this.#queued) {
      if (call.startMs > oldestMs) break;
      this.#queued.delete(call);
      call.resolve([]);
    }
    for (const [stream, { startMs }] of this.#calls) {
      if (startMs > oldestMs) return;
      this.#write(frame({ type: frameType.reset, flags: 0, stream }, cancelCode));
      this.#end(stream);
    }
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #start(call: Call): void {
    const { method, request } = call;
    const stream = (this.#lastStream += 2);
    const head = { type: frameType.headers, flags: frameFlag.endHeaders, stream };
    this.#calls.set(stream, call);
    const [common, own] = [this.#headersOf(method), this.#callHeaders?.()];
    this.#write(frame(head, own === undefined ? common : Buffer.concat([common, own])));
    this.#waiting.set(stream, request);
    this.#flush();
  }

  #startQueued(): void {
    for (const call of this.#queued) {
      if (this.#calls.size >= this.#streamsMax) return;
      this.#queued.delete(call);
      this.#start(call);
    }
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
    for (const [stream, request] of this.#waiting) {
      const bytes = messagePrefixBytes + request.length;
      if (bytes > this.#windowBytes || bytes > this.#streamWindowBytes) break;
      this.#windowBytes -= bytes;
      this.#write(messageFrames(stream, request));
      this.#waiting.delete(stream);
    }
  }

  #write(bytes: Buffer): void {
    if (this.#unwritten.push(bytes) > 1) return;
    process.nextTick(() => {
      this.#socket.write(Buffer.concat(this.#unwritten));
      this.#unwritten = [];
    });
  }

  #onFrame({ type, flags, stream }: FrameHead, payload: Buffer): void {
    if (type === frameType.data) this.#onData(stream, payload);
    else if (type === frameType.windowUpdate && stream === 0) {
      this.#windowBytes += payload.readUInt32BE();
      this.#flush();
    } else if ((type === frameType.settings || type === frameType.ping) && (flags & frameFlag.ack) === 0)
      this.#acknowledge(type, payload);
    const isLast = type === frameType.data || type === frameType.headers ? flags & frameFlag.endStream : 0;
    if (isLast !== 0 || type === frameType.reset) this.#end(stream);
  }

  #acknowledge(type: number, payload: Buffer): void {
    this.#write(frame({ type, flags: frameFlag.ack, stream: 0 }, type === frameType.ping ? payload : none));
    if (type === frameType.ping) return;
    if (!this.#hasSettings) [this.#hasSettings, this.#streamsMax] = [true, Infinity];
    for (let at = 0; at < payload.length; at += 6) {
      const [id, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
      if (id === settingId.maxConcurrentStreams) this.#streamsMax = value;
      else if (id === settingId.initialWindowSize) this.#streamWindowBytes = value;
    }
    // The rest of the chunk may change the settings again, or refuse waiting calls.
    process.nextTick(() => {
      this.#startQueued();
      this.#flush();
    });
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
    call?.resolve(call.chunks.length === 0 ? [] : splitMessages(Buffer.concat(call.chunks)));
    this.#startQueued();
  }
}
