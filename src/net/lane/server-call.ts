import type { Socket } from 'node:net';
import { Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { DecodeError } from '../../bytes/bytes.ts';
import { withPrefix } from '../message-parts.ts';
import { LaneStream, type CallOutbox, type ServerStream } from '../streams.ts';
import { encodeHeaders, encodeStatus, frameTypes, type CallStart } from './frames.ts';
import type { Frame } from './lane-input.ts';
import type { LaneOutput } from './lane-output.ts';

interface CallHost {
  readonly output: Pick<LaneOutput, 'write'> & { readonly outbox: CallOutbox };
  readonly isShared?: boolean;
  readonly socket: Socket;
  readonly peer: string;
  /** Starts or stops reading, after the call's `isPaused` has changed. */
  regulate(): void;
  onStatusWritten(): void;
}

/** The server's end of a call on a lane. It has the members of a grpc-js call that the handlers use. */
export class LaneCall extends LaneStream implements ServerStream {
  readonly metadata: Metadata;
  readonly output: CallHost['output'];
  /** The decoded request of a unary call. */
  request: unknown;
  /** Whether large messages arrive in slabs, which the `data` listener must unpin (S71). */
  usesSlabs = false;
  isPaused = false;
  /** Whether the client has sent all its messages. */
  hasAllRequests = false;
  /** Whether the handler has ended the call. */
  hasStatus = false;
  cancelled = false;
  /** Whether the call was over before both sides had ended it. */
  wasReset = false;
  /** Whether the server closed the lane because the client was unresponsive. */
  hasTimedOut = false;
  readonly #host: CallHost;
  readonly #deadlineMs: number;
  #hasHeaders = false;

  constructor(host: CallHost, { metadata, timeoutMs }: CallStart) {
    super();
    this.#host = host;
    this.output = host.output;
    this.metadata = metadata;
    this.#deadlineMs = performance.now() + timeoutMs;
    this.on('error', (failure: Partial<StatusObject>) => this.finish(failure));
  }

  get socket(): Socket {
    return this.#host.socket;
  }

  /** Whether the call is on a shared lane, whose heartbeats replace those of its calls. */
  get isShared(): boolean {
    return this.#host.isShared === true;
  }

  getPeer(): string {
    return this.#host.peer;
  }

  /** A lane does not carry the host that the client dialed. */
  getHost(): undefined {
    return undefined;
  }

  getDeadline(): number {
    return Date.now() + (this.#deadlineMs - performance.now());
  }

  sendMetadata(headers: Metadata): void {
    if (!this.#hasHeaders && !this.hasStatus) this.output.write([encodeHeaders(headers)]);
    this.#hasHeaders = true;
  }

  writeParts(parts: readonly Buffer[], onWritten?: () => void): boolean {
    return !this.hasStatus && this.output.write(withPrefix(parts), onWritten);
  }

  pause(): void {
    this.isPaused = true;
    this.#host.regulate();
  }

  resume(): void {
    this.isPaused = false;
    this.#host.regulate();
  }

  end(): void {
    this.finish({ code: status.OK });
  }

  /** Sends the call's status after the messages that were already written. */
  finish({ code = status.UNKNOWN, details = '', metadata = new Metadata() }: Partial<StatusObject>): void {
    if (this.hasStatus) return;
    this.hasStatus = true;
    this.output.write([encodeStatus({ code, details, metadata })], () => this.#host.onStatusWritten());
  }

  /**
   * Passes a frame from the client to the handler.
   * @throws DecodeError if the frame is not allowed at this point
   */
  deliver({ type, payload }: Frame, isUnary: boolean): void {
    if (this.hasAllRequests) throw new DecodeError('a frame follows the last request of the call');
    if (type === frameTypes.data) {
      this.hasAllRequests = isUnary;
      this.emit('data', payload);
    } else if (type === frameTypes.end && !isUnary) {
      this.hasAllRequests = true;
      this.emit('end');
    } else throw new DecodeError('expected a data frame');
  }

  /** Called by the lane when the call is over. */
  close(isStatusWritten: boolean): void {
    this.hasStatus = this.cancelled = true;
    this.wasReset = !isStatusWritten || !this.hasAllRequests;
    this.emit('cancelled');
  }
}
