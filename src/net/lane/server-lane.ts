import type { Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import { DecodeError } from '../../bytes/bytes.ts';
import { allocateSlab } from '../../bytes/slabs.ts';
import { socketReadAheadBytes } from '../memory/uploads.ts';
import { readDirectly } from './direct-reads.ts';
import { decodeCall, frameTypes, heartbeatSecondsMax, preface } from './frames.ts';
import { LaneInput, type Frame } from './lane-input.ts';
import { LaneOutput } from './lane-output.ts';
import { LaneUpload } from './lane-upload.ts';
import { LaneCall } from './server-call.ts';

export interface LaneMethod {
  /** After a unary call, the lane stays open for another call. */
  readonly isUnary: boolean;
  serve(call: LaneCall): void;
}

export interface LaneLimits {
  readonly messageBytesMax: number;
  /** The server closes a lane whose client has been silent for this long. */
  readonly silentSecondsMax: number;
  /** Whether unfinished requests count against the memory budget. */
  readonly isBudgeted: boolean;
}

/** How long a client may take to start a call, or to close a lane whose last call has ended. */
export const idleSecondsMax = 10;
/** A lane yields to the event loop after this many frames, so that a burst of small requests does not stall the process. */
export const framesPerTurn = 64;

/** The server's end of a lane: a connection that carries one call at a time. */
export class ServerLane {
  readonly output: LaneOutput;
  readonly peer: string;
  readonly socket: Socket;
  readonly #methodOf: (path: string) => LaneMethod;
  readonly #silentSecondsMax: number;
  readonly #input: LaneInput;
  readonly #upload: LaneUpload | undefined;
  #call: LaneCall | undefined;
  #isUnary = false;
  #acceptsCalls = true;
  #isDispatching = false;
  #isYielding = false;
  #heartbeatSeconds = heartbeatSecondsMax;
  #silentTicks = 0;
  #idleTicks = 0;
  #bytesWritten = 0;

  constructor(socket: Socket, methodOf: (path: string) => LaneMethod, limits: LaneLimits) {
    this.socket = socket;
    this.#methodOf = methodOf;
    this.#silentSecondsMax = limits.silentSecondsMax;
    this.peer = `${socket.remoteAddress}:${socket.remotePort}`;
    this.output = new LaneOutput(socket);
    this.#input = new LaneInput(limits.messageBytesMax, {
      allocate: (type, bytes) =>
        type === frameTypes.data && this.#call?.usesSlabs === true
          ? allocateSlab(bytes)
          : Buffer.allocUnsafe(bytes),
      admits: (receivedBytes, bytes) => this.#upload?.admits(receivedBytes, bytes) ?? true,
      onRead: (bytes) => this.#onRead(bytes),
    });
    if (limits.isBudgeted)
      this.#upload = new LaneUpload({
        readAheadBytes: socketReadAheadBytes,
        isHeldBack: () => this.#call?.isPaused === true,
        proceed: () => this.regulate(),
        // Earlier requests may be in flight, so the client must not receive an error code that means "refused".
        refuse: this.destroy,
      });
  }

  start(): void {
    const socket = this.socket.setNoDelay(true);
    socket.on('error', this.destroy).on('end', this.destroy);
    socket.on('drain', () => this.#call?.emit('drain'));
    socket.once('close', () => {
      this.#upload?.close();
      this.#closeCall(false);
    });
    this.output.write([preface]);
    // Reading emits the bytes that the socket has buffered, which must be parsed before it reads directly.
    socket.on('data', this.#input.push);
    while (socket.read() !== null);
    readDirectly(socket, this.#input);
    this.regulate();
  }

  /** Must be called every second. Counting ticks keeps a stall of this process from looking like a silent client. */
  tick(): void {
    // A paused lane cannot see the client's heartbeats, so it checks that the client keeps reading.
    const bytesWritten = this.socket.bytesWritten - this.socket.writableLength;
    this.#silentTicks = this.#isPaused && bytesWritten !== this.#bytesWritten ? 0 : this.#silentTicks + 1;
    this.#bytesWritten = bytesWritten;
    if (this.#call === undefined) this.#idleTicks += 1;
    else this.output.tick(this.#heartbeatSeconds);
    const hasTimedOut = this.#silentTicks > this.#silentSecondsMax;
    if (hasTimedOut && this.#call !== undefined) this.#call.hasTimedOut = true;
    if (hasTimedOut || this.#idleTicks > idleSecondsMax) this.destroy();
  }

  /** Closes the lane once its current call has ended. */
  drain(): void {
    this.#acceptsCalls = false;
    if (this.#call === undefined) this.socket.end();
  }

  readonly destroy = (): void => {
    this.socket.destroy();
    this.#upload?.close();
  };

  /** Dispatches the queued frames, and reads more unless the handler or the memory budget has paused the lane. */
  regulate(): void {
    if (this.#isDispatching) return;
    this.#isDispatching = true;
    try {
      this.#dispatch();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#reject(error.message);
    } finally {
      this.#isDispatching = false;
    }
    if (this.#isPaused) this.socket.pause();
    else this.socket.resume();
  }

  onStatusWritten(): void {
    this.#closeCall(true);
    // The lane keeps reading until the client closes it, because closing with unread input could discard the status.
    if (!this.#acceptsCalls) this.socket.end();
    this.regulate();
  }

  /** The client may receive a unary call's status, and start the next call, before this process learns that the status was written. */
  get #holdsFrames(): boolean {
    const call = this.#call;
    return this.#isYielding || (call !== undefined && (call.hasStatus ? this.#isUnary : call.isPaused));
  }

  get #isPaused(): boolean {
    return this.#holdsFrames || this.#upload?.isPaused === true;
  }

  #onRead(bytes: number): boolean {
    this.#silentTicks = 0;
    this.#upload?.update(this.#input.reader, bytes);
    this.regulate();
    return !this.#isPaused;
  }

  #dispatch(): void {
    for (let count = 0; !this.#holdsFrames && !this.socket.destroyed; count++) {
      if (count === framesPerTurn) return this.#yield();
      const frame = this.#input.next();
      if (frame === undefined) return;
      const call = this.#call;
      if (frame.type === frameTypes.heartbeat) continue;
      if (call === undefined) this.#startCall(frame);
      else if (!call.hasStatus) call.deliver(frame, this.#isUnary);
    }
  }

  #yield(): void {
    this.#isYielding = true;
    setImmediate(() => {
      this.#isYielding = false;
      this.regulate();
    });
  }

  #startCall({ type, payload }: Frame): void {
    if (!this.#acceptsCalls) return;
    if (type !== frameTypes.call) throw new DecodeError('expected a call frame');
    const start = decodeCall(payload);
    const method = this.#methodOf(start.path);
    const call = (this.#call = new LaneCall(this, start));
    this.#acceptsCalls = this.#isUnary = method.isUnary;
    this.#heartbeatSeconds = start.heartbeatSeconds;
    this.#idleTicks = 0;
    method.serve(call);
  }

  #reject(details: string): void {
    if (this.#call === undefined && this.#acceptsCalls) return this.destroy();
    this.#acceptsCalls = false;
    this.#call?.emit('error', { code: status.INVALID_ARGUMENT, details });
  }

  #closeCall(isStatusWritten: boolean): void {
    const call = this.#call;
    this.#call = undefined;
    call?.close(isStatusWritten && !this.socket.destroyed);
  }
}
