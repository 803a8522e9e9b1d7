import type { status } from '@grpc/grpc-js';
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { errorCodeTrailer } from '../../../src/proto/error-trailer.ts';

/** The result of one call as it appeared on the wire. */
export interface RawResponse {
  /** The HTTP status, or undefined if the stream was reset before any header. */
  readonly http: number | undefined;
  /** The gRPC status, or undefined if none arrived. */
  readonly grpc: status | undefined;
  readonly details: string;
  /** The Flotilla error code in the trailer, or '' if there is none. */
  readonly code: string;
  readonly messages: readonly Buffer[];
  /** The HTTP/2 error code with which the stream ended, or 0 for a normal end. */
  readonly reset: number;
}

export interface RawCall {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  /** Bytes on the stream, each a DATA frame or more; `grpcFrame` makes them. */
  readonly data: readonly Buffer[];
}

/** The longest that a call may take before it counts as hanging. */
const timeoutMs = 15_000;

/** A gRPC message frame: compressed flag, length, bytes. */
export function grpcFrame(
  bytes: Buffer,
  { flag = 0, length = bytes.length }: { flag?: number; length?: number } = {},
): Buffer {
  const header = Buffer.alloc(5);
  header[0] = flag;
  header.writeUInt32BE(length >>> 0, 1);
  return Buffer.concat([header, bytes]);
}

/** A plain HTTP/2 connection, which can send what a gRPC library would refuse to send. */
export class RawConnection implements Disposable {
  readonly #session: ClientHttp2Session;

  private constructor(session: ClientHttp2Session) {
    this.#session = session;
  }

  static async open(address: string): Promise<RawConnection> {
    const session = connect(`http://${address}`, { maxSessionMemory: 1000, settings: { enablePush: false } });
    session.setMaxListeners(0);
    await new Promise<void>((resolve, reject) => {
      session.once('connect', () => resolve());
      session.once('error', reject);
    });
    session.on('error', () => undefined);
    return new RawConnection(session);
  }

  /** False once the server has closed the connection. */
  get usable(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  /** Opens a stream and leaves it to the caller, who must listen for its errors. */
  open({ path, headers = {} }: Omit<RawCall, 'data'>): ClientHttp2Stream {
    const stream = this.#session.request(
      {
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        ...copied(headers),
      },
      { endStream: false },
    );
    stream.on('error', () => undefined);
    return stream;
  }

  /** Makes a call and half-closes the stream. */
  call(request: RawCall): Promise<RawResponse> {
    const stream = this.open(request);
    const response = responseOf(stream, request.path);
    for (const bytes of request.data) stream.write(bytes);
    stream.end();
    return response;
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}

function copied(headers: NonNullable<RawCall['headers']>): Record<string, string | string[]> {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, typeof value === 'string' ? value : [...value]]),
  );
}

/** Waits for the end of a stream. */
export function responseOf(stream: ClientHttp2Stream, what: string): Promise<RawResponse> {
  return new Promise((resolve, reject) => {
    const heads: Record<string, unknown>[] = [];
    const chunks: Buffer[] = [];
    stream.on('response', (head: Record<string, unknown>) => heads.push(head));
    stream.on('trailers', (head: Record<string, unknown>) => heads.push(head));
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    const timer = setTimeout(() => {
      stream.close(constants.NGHTTP2_CANCEL);
      reject(new Error(`no end of ${what} within ${timeoutMs} ms`));
    }, timeoutMs);
    stream.once('close', () => {
      clearTimeout(timer);
      const all = Object.fromEntries(heads.flatMap((head) => Object.entries(head)));
      const grpc = all['grpc-status'];
      const text = (name: string): string => (typeof all[name] === 'string' ? all[name] : '');
      resolve({
        http: numberOf(all[':status']),
        grpc: grpc === undefined ? undefined : Number(grpc),
        details: text('grpc-message'),
        code: text(errorCodeTrailer),
        messages: split(Buffer.concat(chunks)),
        reset: stream.rstCode,
      });
    });
  });
}

function numberOf(value: unknown): number | undefined {
  return value === undefined ? undefined : Number(value);
}

function split(bytes: Buffer): Buffer[] {
  const messages: Buffer[] = [];
  for (let at = 0; at + 5 <= bytes.length;) {
    const end = at + 5 + bytes.readUInt32BE(at + 1);
    messages.push(bytes.subarray(at + 5, end));
    at = end;
  }
  return messages;
}

/** The number of calls per connection. HTTP/2 closes a connection that has too many invalid streams. */
const callsPerConnection = 50;

/** Replaces its connection regularly. */
export class RawConnections implements Disposable {
  readonly #address: string;
  #current: RawConnection | undefined;
  #calls = 0;

  constructor(address: string) {
    this.#address = address;
  }

  async call(request: RawCall): Promise<RawResponse> {
    if (this.#current?.usable !== true || this.#calls >= callsPerConnection) {
      this.#current?.[Symbol.dispose]();
      this.#current = await RawConnection.open(this.#address);
      this.#calls = 0;
    }
    this.#calls += 1;
    return this.#current.call(request);
  }

  [Symbol.dispose](): void {
    this.#current?.[Symbol.dispose]();
  }
}
