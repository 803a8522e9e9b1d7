import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { responseCodes, versions } from '../../proto/remoting/codes.ts';
import {
  encodeCommand,
  noBody,
  type Command,
  type Fields,
  type HeaderEncoding,
} from '../../proto/remoting/command.ts';
import { RemotingFormatError } from '../../proto/remoting/format-error.ts';
import { FrameReader } from '../../proto/remoting/frame-reader.ts';
import type { Response } from './response.ts';

export const connectionLimits = {
  /** A connection on which the client sends nothing for this long is closed. Clients send a heartbeat every 30 s. */
  idleMs: 120_000,
  /** The maximum number and total size of the unanswered requests of one connection. Beyond them, the server stops reading. */
  requests: 10_000,
  requestBytes: 32 * 1024 * 1024,
  /** The maximum size of the responses that one client has not read. Beyond it, the server stops reading and drops bodies. */
  unreadBytes: 8 * 1024 * 1024,
  /** The maximum size of all connections' incomplete frames, unanswered requests and unread responses. */
  totalBytes: 512 * 1024 * 1024,
  /** The maximum number of the server's requests that one client has not answered. */
  calls: 1000,
} as const;

/** The bytes that all connections of a front hold. */
export interface Budget {
  used: number;
}

export interface ServerRequest {
  readonly code: number;
  readonly fields: Fields;
  readonly body?: Buffer;
}

interface ConnectionEvents {
  /** Called for each request. The listener must call `respond` exactly once, even for a one-way request. */
  request(command: Command, respond: (response: Response | undefined) => void): void;
  closed(): void;
  failed(error: unknown): void;
}

const requestOverheadBytes = 512;
const noFields: Fields = {};
const notReading: Response = {
  code: responseCodes.systemBusy,
  remark: 'OVERLOADED: the client is not reading its responses fast enough',
};

/** One classic client's connection. It splits the stream into requests, writes responses, and bounds the memory of both. */
export class Connection {
  readonly #socket: Socket;
  readonly #budget: Budget;
  readonly #events: ConnectionEvents;
  readonly #reader = new FrameReader();
  readonly #calls = new Map<number, (response: Command | undefined) => void>();
  #encoding: HeaderEncoding = 'json';
  #requests = 0;
  #requestBytes = 0;
  /** This connection's part of `Budget.used`. */
  #charged = 0;
  #opaque = 0;
  #isCorked = false;
  #lastReadMs = performance.now();

  constructor(socket: Socket, budget: Budget, events: ConnectionEvents) {
    this.#socket = socket;
    this.#budget = budget;
    this.#events = events;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#onClose());
    socket.resume();
  }

  /** Whether every request has been answered and every response has been written. */
  get isIdle(): boolean {
    return this.#socket.destroyed || (this.#requests === 0 && this.#socket.writableLength === 0);
  }

  closeIfSilent(nowMs: number): void {
    if (nowMs - this.#lastReadMs > connectionLimits.idleMs) this.close();
  }

  /** Closes the connection with a TCP reset. After an orderly close, a Java 4.x client would wait 30 s for its pulls. */
  close(): void {
    const socket = this.#socket;
    if (socket instanceof TLSSocket || socket.destroyed || socket.writableEnded) socket.destroy();
    else socket.resetAndDestroy();
  }

  /** Sends a one-way request. It is dropped if the client is not reading, because the server repeats all such requests. */
  notify(request: ServerRequest): void {
    if (!this.#isCongested) this.#send(request, true);
  }

  /** Sends a request. Resolves to the response, or to undefined if none arrives within `timeoutMs`. */
  call(request: ServerRequest, timeoutMs: number): Promise<Command | undefined> {
    if (this.#isCongested || this.#socket.destroyed || this.#calls.size >= connectionLimits.calls)
      return Promise.resolve(undefined);
    const opaque = this.#send(request, false);
    return new Promise((resolve) => {
      const end = (response: Command | undefined): void => {
        clearTimeout(timer);
        this.#calls.delete(opaque);
        resolve(response);
      };
      const timer = setTimeout(end, timeoutMs, undefined);
      this.#calls.set(opaque, end);
    });
  }

  get #isCongested(): boolean {
    const unread = this.#socket.writableLength;
    return (
      unread > connectionLimits.unreadBytes || (unread > 0 && this.#budget.used > connectionLimits.totalBytes)
    );
  }

  #onData(chunk: Buffer): void {
    this.#lastReadMs = performance.now();
    try {
      this.#reader.push(chunk, this.#onCommand);
    } catch (error) {
      // The protocol has no response for an invalid frame.
      if (!(error instanceof RemotingFormatError)) this.#events.failed(error);
      return this.close();
    }
    this.#account();
    // Pausing would not free an incomplete frame, so the front sheds the connections that hold more than a socket read.
    if (this.#budget.used > connectionLimits.totalBytes && this.#reader.bufferedBytes > 64 * 1024)
      this.close();
  }

  readonly #onCommand = (command: Command): void => {
    if (command.isResponse) return this.#calls.get(command.opaque)?.(command);
    const { opaque, isOneWay, encoding } = command;
    let bytes = command.body.length + requestOverheadBytes;
    for (const name in command.fields) bytes += name.length + (command.fields[name]?.length ?? 0);
    this.#encoding = encoding;
    this.#requests += 1;
    this.#requestBytes += bytes;
    return this.#events.request(command, (response) => {
      this.#requests -= 1;
      this.#requestBytes -= bytes;
      if (response !== undefined && !isOneWay) this.#respond(response, opaque, encoding);
      this.#account();
    });
  };

  #respond(wanted: Response, opaque: number, encoding: HeaderEncoding): void {
    // Only requests that change nothing have a response with a body, so the client can repeat them.
    const response = wanted.body !== undefined && this.#isCongested ? notReading : wanted;
    const { code = responseCodes.success, remark = '', fields = noFields, body = noBody } = response;
    const header = {
      code,
      opaque,
      isResponse: true,
      isOneWay: false,
      language: 'JAVA',
      version: versions.v4_9_8,
    } as const;
    try {
      this.#write({ ...header, remark, fields, body, encoding });
    } catch (error) {
      if (!(error instanceof RemotingFormatError)) throw error;
      this.#respond(
        { code: responseCodes.systemError, remark: `the response cannot be sent: ${error.message}` },
        opaque,
        encoding,
      );
    }
  }

  #send({ code, fields, body = noBody }: ServerRequest, isOneWay: boolean): number {
    const opaque = (this.#opaque = (this.#opaque + 1) | 0);
    const header = {
      code,
      opaque,
      isResponse: false,
      isOneWay,
      language: 'JAVA',
      version: versions.v4_9_8,
    } as const;
    this.#write({ ...header, remark: '', fields, body, encoding: this.#encoding });
    this.#account();
    return opaque;
  }

  /** Writes a frame. All frames of one event loop turn share one system call. */
  #write(command: Command): void {
    const socket = this.#socket;
    if (!socket.writable) return;
    const head = encodeCommand(command);
    if (!this.#isCorked) {
      this.#isCorked = true;
      socket.cork();
      process.nextTick(this.#uncork);
    }
    socket.write(head);
    if (command.body.length > 0) socket.write(command.body);
  }

  readonly #uncork = (): void => {
    this.#isCorked = false;
    // The callback of the empty write runs when the kernel has accepted all earlier bytes.
    if (this.#socket.writable) this.#socket.write(noBody, this.#account);
    this.#socket.uncork();
  };

  /** Updates this connection's part of the budget, and pauses or resumes reading. */
  readonly #account = (): void => {
    const socket = this.#socket;
    const buffered = socket.destroyed ? 0 : 2 * this.#reader.bufferedBytes + socket.writableLength;
    this.#budget.used += this.#requestBytes + buffered - this.#charged;
    this.#charged = this.#requestBytes + buffered;
    const isFull =
      this.#requests >= connectionLimits.requests || this.#requestBytes > connectionLimits.requestBytes;
    const isOverBudget = this.#requests > 0 && this.#budget.used > connectionLimits.totalBytes;
    if (isFull || isOverBudget || this.#isCongested) socket.pause();
    else if (socket.isPaused()) socket.resume();
  };

  #onClose(): void {
    for (const end of this.#calls.values()) end(undefined);
    this.#account();
    this.#events.closed();
  }
}
