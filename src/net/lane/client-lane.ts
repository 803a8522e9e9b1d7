import { connect, type Socket } from 'node:net';
import { nextTick } from 'node:process';
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import { scheduler } from 'node:timers/promises';
import { Metadata, status, type ChannelCredentials, type StatusObject } from '@grpc/grpc-js';
import { DecodeError } from '../../bytes/bytes.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { splitAddress } from '../address.ts';
import { messageBytesMax } from '../channel.ts';
import { handshakeCause } from '../connection-causes.ts';
import { clusterLookup } from '../host-resolver.ts';
import { withPrefix } from '../message-parts.ts';
import { LaneStream, type ClientStream } from '../streams.ts';
import { TlsCredentials } from '../tls-credentials.ts';
import {
  controlFrame,
  decodeHeaders,
  decodeStatus,
  encodeCall,
  frameTypes,
  heartbeatSecondsMax,
  laneAlpn,
  preface,
  timeoutMsMax,
} from './frames.ts';
import { LaneInput, type Frame } from './lane-input.ts';
import { LaneOutput } from './lane-output.ts';

export interface LaneCallOptions {
  /** The time after which the call fails. @default none */
  readonly timeoutMs?: number;
  /** The interval of the server's heartbeats. The call fails after four intervals without input. @default 5 */
  readonly heartbeatSeconds?: number;
}

const missedHeartbeatsMax = 4;
/** The client closes an unused lane well before the server would, so that a new call does not race with the server's close. */
const idleSecondsMax = 5;
/** Heartbeats alone stay below this number of bytes per second. */
const dataBytesMin = 1024;

/** The client's end of a call on a lane. */
export class ClientLaneCall extends LaneStream implements ClientStream {
  readonly lane: ClientLane;
  readonly output: LaneOutput;
  isOver = false;

  constructor(lane: ClientLane) {
    super();
    this.lane = lane;
    this.output = lane.output;
  }

  writeParts(parts: readonly Buffer[], onWritten?: () => void): boolean {
    return !this.isOver && this.output.write(withPrefix(parts), onWritten);
  }

  /** Waits for a tick, so that the server does not see an orderly end if the caller also cancels the call. */
  end(): void {
    nextTick(() => this.isOver || this.output.write([controlFrame(frameTypes.end)]));
  }

  cancel(): void {
    if (!this.isOver) this.lane.close('the client cancelled the call', status.CANCELLED);
  }
}

/** The client's end of a lane: a connection that carries one call at a time. Only a call in flight keeps the process alive. */
export class ClientLane {
  readonly output: LaneOutput;
  /** Whether more than heartbeats arrived during the last second. */
  isReceiving = false;
  readonly #socket: Socket;
  readonly #input: LaneInput;
  readonly #timer = setInterval(() => this.#tick(), 1000).unref();
  #call: ClientLaneCall | undefined;
  /** Why this side has closed the lane. */
  #failure: { readonly code: status; readonly details: string } | undefined;
  #deadline: NodeJS.Timeout | undefined;
  #isScheduled = false;
  #heartbeatSeconds = heartbeatSecondsMax;
  #silentTicks = 0;
  #tickBytes = 0;

  /** @param address host:port */
  constructor(address: string, credentials: ChannelCredentials) {
    const onread = (this.#input = new LaneInput(messageBytesMax, {
      // Applications keep views of these buffers, so they are never reused.
      allocate: (_type, bytes) => Buffer.allocUnsafe(bytes),
      admits: () => true,
      onRead: (bytes) => this.#onRead(bytes),
    }));
    const target = { onread, lookup: clusterLookup, ...splitAddress(address) };
    const isSecure = credentials instanceof TlsCredentials;
    assert(isSecure || !credentials._isSecure(), 'a lane with TLS needs TlsCredentials');
    const socket = (this.#socket = isSecure ? credentials.connect(target, laneAlpn) : connect(target));
    let cause = 'the server closed the connection';
    let isHandshaking = false;
    socket
      .once('connect', () => (isHandshaking = isSecure))
      .once('secureConnect', () => (isHandshaking = false));
    socket.on(
      'error',
      (error) => (cause = isHandshaking || 'reason' in error ? handshakeCause(error) : error.message),
    );
    socket.on('data', onread.push).on('end', () => socket.destroy());
    socket.on('drain', () => this.#call?.emit('drain'));
    socket.once('close', () => this.#onClose(cause));
    this.output = new LaneOutput(socket.setNoDelay(true).unref());
    this.output.write([preface]);
  }

  /** Whether the server has responded in the lane protocol. */
  get isAccepted(): boolean {
    return this.#input.reader.hasPreface;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  get isBusy(): boolean {
    return this.#call !== undefined;
  }

  /** Starts a call. A unary call consists of one `write`, without `end`, and may be followed by another call. */
  call(path: string, metadata: Metadata, options: LaneCallOptions = {}): ClientLaneCall {
    assert(!this.isBusy, 'a lane carries one call at a time');
    const { timeoutMs = Infinity, heartbeatSeconds = heartbeatSecondsMax } = options;
    this.#heartbeatSeconds = heartbeatSeconds;
    this.#silentTicks = 0;
    if (timeoutMs <= timeoutMsMax)
      this.#deadline = setTimeout(
        () => this.close('Deadline exceeded', status.DEADLINE_EXCEEDED),
        Math.max(0, timeoutMs),
      );
    this.#socket.ref();
    this.output.write([encodeCall({ path, metadata, timeoutMs, heartbeatSeconds })]);
    return (this.#call = new ClientLaneCall(this));
  }

  /** Closes the connection. A call in flight fails with this status in a later turn. */
  close(details = 'the client closed the connection', code = status.UNAVAILABLE): void {
    this.#failure ??= { code, details };
    this.output.flush();
    this.#socket.destroy();
  }

  /**
   * Defers the frames to a later turn. If application code threw during the socket's read callback, Node.js would not switch to the
   * next buffer, and would overwrite a frame that the application already has.
   */
  #onRead(bytes: number): boolean {
    this.#tickBytes += bytes;
    // Unlike `setImmediate`, this function is not replaced by an application's fake timers.
    if (!this.#isScheduled) void scheduler.yield().then(this.#dispatch);
    this.#isScheduled = true;
    return true;
  }

  readonly #dispatch = (): void => {
    this.#isScheduled = false;
    try {
      while (this.#failure === undefined) {
        const frame = this.#input.next();
        if (frame === undefined) return;
        this.#onFrame(frame);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.close(error.message);
    }
  };

  #onFrame({ type, payload }: Frame): void {
    if (type === frameTypes.data) this.#call?.emit('data', payload);
    else if (type === frameTypes.headers) this.#call?.emit('metadata', decodeHeaders(payload));
    else if (type === frameTypes.status) this.#endCall(decodeStatus(payload));
    else if (type !== frameTypes.heartbeat)
      throw new DecodeError('the server sent a frame that only clients may send');
  }

  #onClose(details: string): void {
    clearInterval(this.#timer);
    this.#dispatch();
    this.#endCall({ code: status.UNAVAILABLE, details, metadata: new Metadata(), ...this.#failure });
  }

  #endCall(result: StatusObject): void {
    const call = this.#call;
    if (call === undefined) return;
    this.#call = undefined;
    clearTimeout(this.#deadline);
    this.#socket.unref();
    call.isOver = true;
    if (result.code === status.OK) call.emit('end');
    else call.emit('error', Object.assign(new Error(result.details), result));
    call.emit('status', result);
  }

  /** Counting ticks keeps a handler that blocks this process from making the server appear dead. */
  #tick(): void {
    this.isReceiving = this.#tickBytes >= dataBytesMin;
    this.#silentTicks = this.#tickBytes > 0 ? 0 : this.#silentTicks + 1;
    this.#tickBytes = 0;
    const limit = this.isBusy ? missedHeartbeatsMax * this.#heartbeatSeconds : idleSecondsMax;
    if (this.#silentTicks >= limit) this.close('the server stopped responding');
    else if (this.isBusy) this.output.tick(heartbeatSecondsMax);
  }
}
