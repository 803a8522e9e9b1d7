import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions as TlsOptions } from 'node:tls';
import { toError } from '../errors/flotilla-error.ts';
import { splitAddress } from '../net/address.ts';
import { clusterLookup } from '../net/host-resolver.ts';
import { type Language, responseCodes, versions } from '../proto/remoting/codes.ts';
import { type Command, encodeCommand, type HeaderEncoding, noBody } from '../proto/remoting/command.ts';
import { FrameReader } from '../proto/remoting/frame-reader.ts';
import { type ClassicCredentials, signFields } from '../proto/remoting/signature.ts';
import { ClassicError } from './classic-error.ts';
import type { ClassicRequest } from './request.ts';

/** The response to a request from the server. */
export type Reply = Pick<Command, 'code'> & Partial<Pick<Command, 'remark' | 'fields' | 'body'>>;

export interface ConnectionOptions {
  /** Enables TLS. */
  readonly tls?: TlsOptions | undefined;
  readonly credentials?: ClassicCredentials | undefined;
  /** Returns the token for the `SecurityToken` field. It is called for every request. */
  readonly token?: (() => string) | undefined;
  /** The default is `json`. */
  readonly encoding?: HeaderEncoding;
  /** The default is `JAVA`. */
  readonly language?: Language;
  /** The default is the version of RocketMQ 4.9.8. */
  readonly version?: number;
  /** The timeout for connecting, and the default timeout of a request. The default is 5 seconds. */
  readonly timeoutMs?: number;
  /** The limit of requests in flight on one connection. The default is 10,000. */
  readonly maxInFlight?: number;
  /**
   * Handles a request from the server. Undefined is sent as "not supported", and a one-way request gets no response.
   * If the handler throws, the connection closes and its requests fail with that error as their cause.
   */
  readonly onRequest?: (
    request: Command,
    connection: ClassicConnection,
  ) => Reply | undefined | Promise<Reply | undefined>;
}

export interface CallOptions {
  /** Includes the time to connect. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface InFlight {
  isWritten: boolean;
  write(): void;
  resolve(response: Command): void;
  fail(cause: Error): void;
}

/** A request fails without being sent if this many bytes are waiting for the server to read them. */
const maxUnsentBytes = 64 * 1024 * 1024;

/** One connection to a broker or NameServer. It does not reconnect. Requests reject with `ClassicError`. */
export class ClassicConnection implements Disposable {
  readonly address: string;
  readonly #options: ConnectionOptions;
  readonly #timeoutMs: number;
  readonly #socket: Socket;
  readonly #connectTimer: NodeJS.Timeout;
  readonly #inFlight = new Map<number, InFlight>();
  #lastOpaque = 0;
  #isConnected = false;
  /** Whether a request has timed out since the server last sent data. */
  #isSuspect = false;
  #closeCause: Error | undefined;

  constructor(address: string, options: ConnectionOptions = {}) {
    this.address = address;
    this.#options = options;
    this.#timeoutMs = options.timeoutMs ?? 5000;
    this.#socket = openSocket(address, options.tls, () => this.#onConnect());
    this.#connectTimer = setTimeout(
      () => this.#fail(new Error(`no connection within ${this.#timeoutMs} ms`)),
      this.#timeoutMs,
    );
    const reader = new FrameReader();
    this.#socket.on('data', (chunk: Buffer) => {
      this.#isSuspect = false;
      try {
        reader.push(chunk, (command) => this.#onCommand(command));
      } catch (error) {
        this.#fail(toError(error));
      }
    });
    this.#socket.on('error', (error) => this.#fail(error));
    for (const event of ['end', 'close'])
      this.#socket.on(event, () => this.#fail(new Error('the server closed the connection')));
  }

  get isClosed(): boolean {
    return this.#closeCause !== undefined;
  }

  async call<Result>(request: ClassicRequest<Result>, options: CallOptions = {}): Promise<Result> {
    const response = await this.#send(request, false, options);
    if (!request.accepts(response.code)) {
      const message = this.#describe(request, `response code ${response.code} ${response.remark}`.trim());
      throw new ClassicError('error-response', message, { responseCode: response.code });
    }
    try {
      return request.read(response);
    } catch (cause) {
      throw new ClassicError(
        'no-response',
        this.#describe(request, `invalid response: ${toError(cause).message}`),
        { cause },
      );
    }
  }

  /** Resolves when the operating system has accepted the request. The server may still never receive it. */
  async oneWay(request: ClassicRequest<unknown>, options: CallOptions = {}): Promise<void> {
    await this.#send(request, true, options);
  }

  /** Closes the connection at once and fails the requests in flight. */
  close(): void {
    this.#fail(new Error('the client closed the connection'));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Resolves with the response or, for a one-way request, with the request itself. */
  #send(request: ClassicRequest<unknown>, isOneWay: boolean, options: CallOptions): Promise<Command> {
    const { signal, timeoutMs = this.#timeoutMs + (request.holdMs ?? 0) } = options;
    const command = this.#commandOf(request, isOneWay);
    return new Promise((resolve, reject) => {
      const onAbort = (): void => entry.fail(toError(signal?.reason));
      const wasSuspect = this.#isSuspect;
      const timer = setTimeout(() => {
        entry.fail(new Error(`timed out after ${timeoutMs} ms`));
        // After two timeouts in succession, the connection may be half-open.
        if (wasSuspect && this.#isSuspect) this.#fail(new Error('the server stopped responding'));
        this.#isSuspect = true;
      }, timeoutMs);
      const release = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', onAbort);
        this.#inFlight.delete(command.opaque);
      };
      const entry: InFlight = {
        isWritten: false,
        write: () => {
          try {
            this.#write(command, isOneWay ? () => entry.resolve(command) : undefined);
            entry.isWritten = true;
          } catch (error) {
            entry.fail(toError(error));
          }
        },
        resolve: (response) => {
          release();
          resolve(response);
        },
        fail: (cause) => {
          release();
          reject(
            new ClassicError(
              entry.isWritten ? 'no-response' : 'not-sent',
              this.#describe(request, cause.message),
              { cause },
            ),
          );
        },
      };
      signal?.addEventListener('abort', onAbort);
      if (signal?.aborted === true) onAbort();
      else this.#admit(command.opaque, entry);
    });
  }

  #admit(opaque: number, entry: InFlight): void {
    const { maxInFlight = 10_000 } = this.#options;
    if (this.#closeCause !== undefined) entry.fail(this.#closeCause);
    else if (this.#inFlight.size >= maxInFlight)
      entry.fail(new Error(`${maxInFlight} requests are already in flight`));
    else {
      this.#inFlight.set(opaque, entry);
      if (this.#isConnected) entry.write();
    }
  }

  #commandOf({ code, fields, body }: ClassicRequest<unknown>, isOneWay: boolean): Command {
    const { credentials, token, encoding = 'json' } = this.#options;
    this.#lastOpaque = (this.#lastOpaque + 1) | 0;
    const all = token === undefined ? fields : { ...fields, SecurityToken: token() };
    const signed = credentials === undefined ? all : signFields(all, body, credentials);
    return {
      code,
      opaque: this.#lastOpaque,
      isResponse: false,
      isOneWay,
      ...this.#sender(),
      remark: '',
      fields: signed,
      body,
      encoding,
    };
  }

  #sender(): Pick<Command, 'language' | 'version'> {
    return { language: this.#options.language ?? 'JAVA', version: this.#options.version ?? versions.v4_9_8 };
  }

  /** Writes nothing if it throws. */
  #write(command: Command, onWritten?: () => void): void {
    const socket = this.#socket;
    if (socket.writableLength > maxUnsentBytes)
      throw new Error('the server is not reading from the connection');
    const head = encodeCommand(command);
    socket.cork();
    socket.write(head);
    socket.write(command.body, (error) => (error instanceof Error ? this.#fail(error) : onWritten?.()));
    socket.uncork();
  }

  #onConnect(): void {
    clearTimeout(this.#connectTimer);
    this.#isConnected = true;
    this.#socket.setNoDelay();
    for (const entry of this.#inFlight.values()) entry.write();
  }

  /** A response has no entry if its request has timed out or was aborted. */
  #onCommand(command: Command): void {
    if (command.isResponse) this.#inFlight.get(command.opaque)?.resolve(command);
    else this.#serve(command).catch((error: unknown) => this.#fail(toError(error)));
  }

  async #serve(request: Command): Promise<void> {
    const reply = (await this.#options.onRequest?.(request, this)) ?? {
      code: responseCodes.requestCodeNotSupported,
    };
    if (request.isOneWay || this.isClosed) return;
    this.#write({
      ...request,
      ...this.#sender(),
      isResponse: true,
      remark: '',
      fields: {},
      body: noBody,
      ...reply,
    });
  }

  #fail(cause: Error): void {
    this.#closeCause ??= cause;
    clearTimeout(this.#connectTimer);
    this.#socket.destroy();
    for (const entry of this.#inFlight.values()) entry.fail(cause);
  }

  #describe(request: ClassicRequest<unknown>, reason: string): string {
    return `request ${request.code} to ${this.address} failed: ${reason}`;
  }
}

function openSocket(address: string, tls: TlsOptions | undefined, onConnect: () => void): Socket {
  const { host, port } = splitAddress(address);
  const target = { host, port, lookup: clusterLookup };
  if (tls === undefined) return connect(target, onConnect);
  return connectTls({ ...target, ...(isIP(host) === 0 ? { servername: host } : {}), ...tls }, onConnect);
}
