import {
  status as grpcStatus,
  type handleBidiStreamingCall,
  type handleServerStreamingCall,
} from '@grpc/grpc-js';
import { remainingMs } from '../../net/grpc-deadline.ts';
import { isUndecodable, type Undecodable } from '../../proto/decoding.ts';
import { writeMessages } from '../../net/joined-messages.ts';
import { statusText } from '../../proto/status-text.ts';
import type { Respond, StreamHandler, UnaryHandler } from '../../net/direct-server.ts';
import type { CallHead, Responses } from '../../net/http2-call.ts';
import { callSecurity, type SocketSecurity } from '../../net/socket-security.ts';
import type { Clock } from '../../runtime/clock.ts';
import { firstPart, wholeHeader } from '../grpc/headers.ts';
import { CancelSignal, type Cancellation } from '../../gateway/api.ts';
import { disableReadAhead } from '../grpc/request-buffers.ts';
import type { CallContext, StreamResponse } from './context.ts';

/** The context of a gRPC call. It listens for the call's cancellation only on demand, because most calls need no listener. */
class GrpcContext implements CallContext, Cancellation {
  readonly #call: CallHead;
  readonly protocol = 'grpc';
  readonly deadlineMs: number;
  #signal: CancelSignal | undefined;

  constructor(clock: Clock, call: CallHead) {
    this.#call = call;
    this.deadlineMs = clock.monotonicMs() + remainingMs(call);
  }

  header(name: string): string {
    return firstPart(wholeHeader(this.#call.metadata, name));
  }

  get authorization(): string {
    return wholeHeader(this.#call.metadata, 'authorization');
  }

  get cancellation(): Cancellation {
    return this;
  }

  get aborted(): boolean {
    return this.#call.cancelled;
  }

  addEventListener(type: 'abort', listener: () => void): void {
    if (this.#call.cancelled) return;
    if (this.#signal === undefined) {
      const signal = new CancelSignal();
      this.#signal = signal;
      this.#call.once('cancelled', () => signal.abort());
    }
    this.#signal.addEventListener(type, listener);
  }

  removeEventListener(type: 'abort', listener: () => void): void {
    this.#signal?.removeEventListener(type, listener);
  }

  get authority(): string {
    return this.#call.getHost() ?? '';
  }

  get connection(): string {
    return this.#call.getPeer();
  }

  get address(): string {
    return this.connection;
  }

  get security(): SocketSecurity | undefined {
    return callSecurity(this.#call);
  }
}

/** Reports an error that no handler expected. The client gets gRPC INTERNAL. */
export type OnInternalError = (error: unknown) => void;

interface Host {
  readonly clock: Clock;
  readonly onInternalError: OnInternalError;
}

const internal = { code: grpcStatus.INTERNAL, details: 'internal error' };

export function unary<Req, Res>(
  handle: (request: Req, context: CallContext) => Promise<Res>,
  { clock, onInternalError }: Host,
): UnaryHandler<Req, Res> {
  return (call, respond) => {
    void respondWith(handle(call.request, new GrpcContext(clock, call)), respond, onInternalError);
  };
}

async function respondWith<Res>(
  response: Promise<Res>,
  respond: Respond<Res>,
  onInternalError: OnInternalError,
): Promise<void> {
  try {
    respond(null, await response);
  } catch (error) {
    onInternalError(error);
    respond(internal);
  }
}

/**
 * Wraps a handler that returns serialized responses, so that it serves a server-streaming gRPC method. The responses are written
 * as fast as the client reads them.
 */
export function serverStream<Req>(
  handle: (request: Req, context: CallContext) => Promise<StreamResponse>,
  { clock, onInternalError }: Host,
): StreamHandler<Req> {
  return (call, responses) => {
    handle(call.request, new GrpcContext(clock, call))
      .then((response) => writeAll(responses, response))
      .catch((error: unknown) => {
        onInternalError(error);
        responses.end(internal);
      });
  };
}

async function writeAll(
  responses: Responses,
  { frames, retained, undelivered, over }: StreamResponse,
): Promise<void> {
  let delivered = false;
  try {
    delivered = await responses.write(frames, retained);
  } finally {
    over?.();
    if (!delivered) undelivered?.();
  }
  if (delivered) responses.end();
}

/** Adapts a server-streaming handler to grpc-js, which serves the calls that `DirectServer` does not, such as compressed ones. */
export function onGrpcJs<Req>(handle: StreamHandler<Req>): handleServerStreamingCall<Req, Buffer> {
  return (call) =>
    handle(call, {
      write: (messages, retained) => writeMessages(call, messages, retained),
      end: (failure) => void (failure === undefined ? call.end() : call.emit('error', failure)),
    });
}

/** The server's sending side of a bidirectional gRPC stream. Messages sent after the stream has ended are dropped. */
interface BidiStream<Res> {
  send(response: Res): void;
  /**
   * Sends a message that the server initiates, as opposed to a response. Returns false without sending if the client is gone or
   * is not reading fast enough.
   */
  push(response: Res): boolean;
  end(): void;
  fail(code: keyof typeof grpcStatus, message: string): void;
  /** Ends the stream because of an unexpected error. */
  failInternally(error: unknown): void;
}

export function bidiStream<Req, Res>(
  open: (
    stream: BidiStream<Res>,
    context: CallContext,
  ) => { onCommand(request: Req): void; onClose(broke: boolean): void },
  { clock, onInternalError }: Host,
): handleBidiStreamingCall<Req, Res> {
  return (call) => {
    let over = false;
    const finish = (act: () => void): void => {
      if (over) return;
      over = true;
      act();
    };
    const fail = (code: keyof typeof grpcStatus, message: string): void =>
      finish(() => {
        call.emit('error', { code: grpcStatus[code], details: statusText(message) });
      });
    const receiver = open(
      {
        send(response) {
          // Stop reading requests while the client is not reading responses. Without new requests, no more responses can pile up.
          if (!over && !call.write(response)) {
            call.pause();
            call.once('drain', () => call.resume());
          }
        },
        push(response) {
          if (over || call.cancelled || call.writableNeedDrain) return false;
          call.write(response);
          return true;
        },
        end: () => finish(() => call.end()),
        fail,
        failInternally(error) {
          onInternalError(error);
          fail('INTERNAL', internal.details);
        },
      },
      new GrpcContext(clock, call),
    );
    disableReadAhead(call);
    call.on('data', (request: Req | Undecodable) => {
      if (over) return;
      if (isUndecodable(request)) fail('INVALID_ARGUMENT', 'the stream message cannot be decoded');
      else receiver.onCommand(request);
    });
    call.once('end', () => receiver.onClose(false));
    // Track whether the stream finished normally, because grpc-js emits `cancelled` after a normal end too.
    let finished = false;
    call.once('finish', () => (finished = true));
    call.once('cancelled', () => receiver.onClose(!finished));
    call.on('error', () => receiver.onClose(false));
  };
}
