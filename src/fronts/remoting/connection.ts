import type { Socket } from 'node:net';
import { sizeOf } from '../../bytes/shared-bytes.ts';
import { memoryBudget, smallBytes } from '../../net/memory/budget.ts';
import { deliveryMemory, deliveryMemoryLimits } from '../../net/memory/delivery-memory.ts';
import { Outbox } from '../../net/memory/outbox.ts';
import { readLimiter } from '../../net/memory/read-limiter.ts';
import { socketReadAheadBytes, Upload, uploads } from '../../net/memory/uploads.ts';
import { responseCodes, versions } from '../../proto/remoting/codes.ts';
import {
  decodeCommand,
  encodeCommand,
  encodeForEach,
  noBody,
  type Command,
  type Fields,
  type HeaderEncoding,
} from '../../proto/remoting/command.ts';
import { RemotingFormatError } from '../../proto/remoting/format-error.ts';
import { FrameReader } from '../../proto/remoting/frame-reader.ts';
import type { PeekedSend } from '../../proto/remoting/peek-send.ts';
import type { Clock } from '../../runtime/clock.ts';
import { TransitDelay } from '../transit-delay.ts';
import type { ReadBudget } from './read-budget.ts';
import { lateSendResponse, type Response } from './response.ts';
import { resetSocket } from '../../net/reset-socket.ts';

export const connectionLimits = {
  /** A connection on which the client sends nothing for this long is closed. Clients send a heartbeat every 30 s. */
  idleMs: 120_000,
  /** The maximum number and total size of the unanswered requests of one connection. Beyond them, the server stops reading. */
  requests: 10_000,
  requestBytes: 32 * 1024 * 1024,
  /** The part of `requestBytes` for one-way requests. It is low, because an overloaded leader cannot shed them. */
  oneWayBytes: 4 * 1024 * 1024,
  /** The maximum size of the responses that one client has not read. Beyond it, the server stops reading and drops bodies. */
  unreadBytes: 8 * 1024 * 1024,
  /** The maximum number of the server's requests that one client has not answered. */
  calls: 1000,
} as const;

export interface ServerRequest {
  readonly code: number;
  readonly fields: Fields;
  readonly body?: Buffer;
}

interface ConnectionEvents {
  /** Called for each frame before it is decoded. If the listener returns a send, the connection refuses it as late. */
  shed(frame: Buffer): PeekedSend | undefined;
  /** Called for each other request. The listener must call `respond` exactly once, even for a one-way request. */
  request(command: Command, respond: (response: Response | undefined) => void): void;
  closed(): void;
  failed(error: unknown): void;
}

/** How long a request may plausibly wait in socket buffers while the server is not busy. */
const jitterMs = 250;
/** How long the responses to shed sends are collected for one write. Producers retry without a pause, so this is also their backoff. */
const shedDelayMs = 100;
const requestOverheadBytes = 512;
const noFields: Fields = {};
const notReading: Response = {
  code: responseCodes.systemBusy,
  remark: 'OVERLOADED: the client is not reading its responses fast enough',
};

/** One classic client's connection. It splits the stream into requests, writes responses, and bounds the memory of both. */
export class Connection {
  readonly #clock: Clock;
  readonly #socket: Socket;
  readonly #outbox: Outbox;
  readonly #events: ConnectionEvents;
  readonly #budget: ReadBudget;
  readonly #reader = new FrameReader();
  readonly #upload = new Upload({
    readAheadBytes: socketReadAheadBytes,
    isHeldBack: () => this.#isFull,
    proceed: () => this.#account(),
    // The protocol has no response for an incomplete frame.
    refuse: () => this.close(),
  });
  readonly #calls = new Map<number, (response: Command | undefined) => void>();
  /** The request ids of the shed sends that await their response. */
  readonly #shed = new Map<HeaderEncoding, number[]>();
  #encoding: HeaderEncoding = 'json';
  #requests = 0;
  #requestBytes = 0;
  #oneWayBytes = 0;
  /** The part of `#requestBytes` that counts against the memory budget. */
  #chargedBytes = 0;
  #opaque = 0;
  #isFlushScheduled = false;
  #lastReadMs: number;
  #isDeferred = false;
  #transit = new TransitDelay();

  constructor(clock: Clock, socket: Socket, events: ConnectionEvents, budget: ReadBudget) {
    this.#budget = budget;
    this.#clock = clock;
    this.#lastReadMs = clock.monotonicMs();
    this.#socket = socket;
    this.#outbox = new Outbox(socket, { evict: () => this.close(), onWritten: this.#account });
    this.#events = events;
    readLimiter.add(socket);
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#onClose());
    socket.resume();
  }

  /** Whether every request has been answered and every response has been written. */
  get isIdle(): boolean {
    return this.#socket.destroyed || (this.#requests === 0 && this.#outbox.bytes === 0);
  }

  /**
   * Estimates how long a request has waited in socket buffers. It cannot have waited for longer than the server has been busy, so a
   * longer time comes from the client's clock or network, and starts a new measurement.
   * @param sentMs the send time on the client's clock
   */
  waitedMs(sentMs: number): number {
    const waitedMs = this.#transit.measure(sentMs, this.#lastReadMs);
    if (waitedMs <= this.#budget.busyMs(this.#lastReadMs) + jitterMs) return waitedMs;
    this.#transit = new TransitDelay();
    return 0;
  }

  closeIfSilent(nowMs: number): void {
    if (nowMs - this.#lastReadMs > connectionLimits.idleMs) this.close();
  }

  /** Closes the connection with a TCP reset. After an orderly close, a Java 4.x client would wait 30 s for its pulls. */
  close(): void {
    resetSocket(this.#socket);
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
        timer[Symbol.dispose]();
        this.#calls.delete(opaque);
        resolve(response);
      };
      const timer = this.#clock.after(timeoutMs, () => end(undefined));
      this.#calls.set(opaque, end);
    });
  }

  get #isCongested(): boolean {
    return this.#outbox.bytes > connectionLimits.unreadBytes;
  }

  #onData(chunk: Buffer): void {
    this.#lastReadMs = this.#clock.monotonicMs();
    if (this.#budget.defers(this.#lastReadMs, this.#proceed)) this.#isDeferred = true;
    try {
      this.#reader.split(chunk, this.#onFrame);
    } catch (error) {
      // The protocol has no response for an invalid frame.
      if (!(error instanceof RemotingFormatError)) this.#events.failed(error);
      return this.close();
    }
    uploads.update(this.#upload, this.#reader.bufferedBytes, this.#reader.expectedBytes, chunk.length);
    this.#account();
  }

  readonly #proceed = (): void => {
    this.#isDeferred = false;
    this.#account();
  };

  readonly #onFrame = (frame: Buffer): void => {
    const send = this.#events.shed(frame);
    if (send === undefined) return this.#onCommand(decodeCommand(frame));
    if (this.#shed.size === 0) this.#clock.after(shedDelayMs, () => this.#respondToShed());
    const opaques = this.#shed.get(send.encoding);
    if (opaques === undefined) this.#shed.set(send.encoding, [send.opaque]);
    else opaques.push(send.opaque);
    this.#requests += 1;
  };

  #respondToShed(): void {
    for (const [encoding, opaques] of this.#shed) {
      this.#outbox.add([encodeForEach(commandOf(lateSendResponse, 0, encoding), opaques)]);
      this.#requests -= opaques.length;
    }
    this.#shed.clear();
    this.#outbox.flush();
    this.#account();
  }

  #onCommand(command: Command): void {
    if (command.isResponse) return this.#calls.get(command.opaque)?.(command);
    const { opaque, isOneWay, encoding } = command;
    let bytes = command.body.length + requestOverheadBytes;
    for (const name in command.fields) bytes += name.length + (command.fields[name]?.length ?? 0);
    this.#encoding = encoding;
    this.#requests += 1;
    this.#requestBytes += bytes;
    if (isOneWay) this.#oneWayBytes += bytes;
    // Ordinary pulls are not charged, because they would keep the connection paused for as long as they wait.
    const chargedBytes = command.body.length > 0 || bytes > smallBytes ? bytes : 0;
    this.#charge(chargedBytes);
    return this.#events.request(command, (response) => {
      this.#requests -= 1;
      this.#requestBytes -= bytes;
      if (isOneWay) this.#oneWayBytes -= bytes;
      this.#charge(-chargedBytes);
      if (response !== undefined && !isOneWay) this.#respond(response, opaque, encoding);
      response?.release?.();
      this.#account();
    });
  }

  /** Only requests that change nothing have a response with a body, so the client can repeat them. */
  #dropsBody({ body, parts }: Response): boolean {
    if (body === undefined && parts === undefined) return false;
    return (
      this.#isCongested || (this.#outbox.bytes >= deliveryMemoryLimits.smallBytes && deliveryMemory.isFull)
    );
  }

  #respond(wanted: Response, opaque: number, encoding: HeaderEncoding): void {
    const response = this.#dropsBody(wanted) ? notReading : wanted;
    try {
      this.#write(commandOf(response, opaque, encoding), response.parts);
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
  #write(command: Command, body: readonly Buffer[] = [command.body]): void {
    const bodyBytes = sizeOf(body);
    const head = encodeCommand(command, bodyBytes);
    this.#outbox.add(bodyBytes === 0 ? [head] : [head, ...body]);
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    process.nextTick(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isFlushScheduled = false;
    this.#outbox.flush();
  };

  /** Whether the connection must wait for the outcomes of its requests before it reads more. */
  get #isFull(): boolean {
    return (
      this.#requests >= connectionLimits.requests ||
      this.#requestBytes > connectionLimits.requestBytes ||
      this.#oneWayBytes > connectionLimits.oneWayBytes
    );
  }

  #charge(bytes: number): void {
    this.#chargedBytes += bytes;
    memoryBudget.add('sends', bytes);
  }

  /** Pauses or resumes reading. */
  readonly #account = (): void => {
    const socket = this.#socket;
    const { state, isPaused } = this.#upload;
    const lacksMemory = isPaused || (state !== 'reserved' && memoryBudget.pausesSender(this.#chargedBytes));
    if (this.#isFull || lacksMemory || this.#isCongested || this.#isDeferred) socket.pause();
    else if (socket.isPaused()) socket.resume();
  };

  #onClose(): void {
    for (const end of this.#calls.values()) end(undefined);
    this.#outbox.close();
    uploads.close(this.#upload);
    this.#events.closed();
  }
}

function commandOf(response: Response, opaque: number, encoding: HeaderEncoding): Command {
  const { code = responseCodes.success, remark = '', fields = noFields, body = noBody } = response;
  return {
    code,
    opaque,
    isResponse: true,
    isOneWay: false,
    language: 'JAVA',
    version: versions.v4_9_8,
    remark,
    fields,
    body,
    encoding,
  };
}
