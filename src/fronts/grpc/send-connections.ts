import type { Http2Session, Http2Stream, IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import { channelOptions } from '../../net/channel.ts';
import { timeoutMsOf } from '../../net/direct-server.ts';
import { restartReading, stopReading } from '../../net/memory/socket-reads.ts';
import type { SendBackpressure, SendConnection } from './send-backpressure.ts';

/** The calls that one connection may have in flight. */
export const callsMax = 10_000;

/** Since version 1.67, nghttp2 closes a connection after this many refusals in a burst. Node.js has no option for it. */
const refusalsMax = 1000;
const initialWindowSize = channelOptions['grpc-node.flow_control_window'];

/** Applies the backpressure to an HTTP/2 connection. */
export class Http2SendConnection implements SendConnection {
  readonly #session: Http2Session;
  readonly #socket: Socket;
  readonly #endSend = (): void => {
    if (--this.#sends === 0) this.#liftIfDrained();
  };
  readonly #endOther = (): void => void this.#others--;
  /** The calls in flight. */
  #sends = 0;
  #others = 0;
  #callsMax = callsMax;
  #wasLimited = false;
  #isLiftDue = false;

  constructor(session: Http2Session, socket: Socket) {
    this.#session = session;
    this.#socket = socket;
    session.on('localSettings', () => this.#liftIfDrained());
  }

  /** Passes each call that has this path to the backpressure. */
  watch(path: string, backpressure: SendBackpressure): void {
    const { throttle } = backpressure;
    let nextId = 1;
    this.#session.on('stream', (stream: Http2Stream, headers: IncomingHttpHeaders) => {
      // Node.js emits no event for a refused call, but a client uses consecutive odd stream ids.
      const { id = nextId } = stream;
      if (id > nextId && this.#wasLimited) throttle.onRefused(Math.min(callsMax, (id - nextId) / 2));
      nextId = id + 2;
      if (stream.destroyed) return;
      const isSend = headers[':path'] === path;
      stream.on('close', isSend ? this.#endSend : this.#endOther);
      if (isSend)
        backpressure.onSend(this, {
          timeoutMs: timeoutMsOf(headers['grpc-timeout']),
          inFlight: ++this.#sends,
        });
      else this.#others++;
    });
    this.#session.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ERR_HTTP2_ERROR' && this.#callsMax < callsMax) throttle.onRefused(refusalsMax);
    });
    throttle.onConnect(this);
  }

  pause(): void {
    stopReading(this.#socket);
  }

  resume(): void {
    restartReading(this.#socket, 'http2');
  }

  ping(onAcknowledged: () => void): void {
    if (!this.#session.destroyed) this.#session.ping(onAcknowledged);
  }

  limit(sends: number): void {
    [this.#wasLimited, this.#isLiftDue] = [true, false];
    this.#setLimit(sends);
  }

  lift(): void {
    this.#isLiftDue = true;
    this.#liftIfDrained();
  }

  /** Only the first limit after a lift is urgent. Other changes wait for the client, because Node.js allows few unacknowledged settings. */
  #setLimit(sends: number): void {
    const session = this.#session;
    // HTTP/2's limit counts all calls, so it must leave room for long polls.
    const calls = Math.min(callsMax, sends + this.#others);
    if (session.destroyed || calls === this.#callsMax) return;
    if (session.pendingSettingsAck && this.#callsMax < callsMax) return;
    this.#callsMax = calls;
    session.settings({ maxConcurrentStreams: calls });
  }

  /** No send may be in flight, because its response would be lost if the refusals closed the connection. */
  #liftIfDrained(): void {
    const session = this.#session;
    if (!this.#isLiftDue || session.destroyed || session.pendingSettingsAck) return;
    if (this.#sends > 0) return this.#setLimit(0);
    [this.#isLiftDue, this.#callsMax] = [false, callsMax];
    // While the flow control window is empty, the client sends only the headers of its queued calls, and not the refused messages.
    session.settings({ maxConcurrentStreams: callsMax, initialWindowSize: 0 }, () => {
      if (!session.destroyed) session.settings({ initialWindowSize });
    });
  }
}
