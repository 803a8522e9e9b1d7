import {
  status as grpcStatus,
  type handleBidiStreamingCall,
  type handleServerStreamingCall,
  type ServerWritableStream,
} from '@grpc/grpc-js';
import { isUndecodable, type Undecodable } from '../../proto/decoding.ts';
import { writeMessages } from '../../net/joined-messages.ts';
import { statusText } from '../../proto/status-text.ts';
import type { CallHead, Respond, UnaryHandler } from '../../net/unary-server.ts';
import { firstPart, wholeHeader } from '../grpc/headers.ts';
import type { Cancellation } from '../../gateway/call-limits.ts';
import type { CallContext, StreamResponse } from './context.ts';

/**
 * The abort reason for all canceled calls. The calls share one error object, because creating an error captures a stack trace,
 * which costs more than the call itself. That cost would be frequent, because grpc-js also cancels calls that finish normally.
 */
const clientGone = new Error('the client canceled the call or its connection broke');

/** The context of a gRPC call. It creates its AbortSignal on demand, because most calls need no signal. */
class GrpcContext implements CallContext, Cancellation {
  readonly #call: CallHead;
  readonly deadlineMs: number;
  #controller: AbortController | undefined;

  constructor(call: CallHead) {
    this.#call = call;
    this.deadlineMs = performance.now() + (Number(call.getDeadline()) - Date.now());
  }

  header(name: string): string {
    return firstPart(wholeHeader(this.#call.metadata, name));
  }

  get authorization(): string {
    return wholeHeader(this.#call.metadata, 'authorization');
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      const controller = new AbortController();
      this.#controller = controller;
      if (this.#call.cancelled) controller.abort(clientGone);
      else this.#call.once('cancelled', () => controller.abort(clientGone));
    }
    return this.#controller.signal;
  }

  get cancellation(): Cancellation {
    return this;
  }

  get aborted(): boolean {
    return this.#call.cancelled;
  }

  addEventListener(...args: Parameters<AbortSignal['addEventListener']>): void {
    this.signal.addEventListener(...args);
  }

  removeEventListener(...args: Parameters<AbortSignal['removeEventListener']>): void {
    this.#controller?.signal.removeEventListener(...args);
  }

  get authority(): string {
    return this.#call.getHost() ?? '';
  }

  get connection(): string {
    return this.#call.getPeer();
  }
}

/** Reports an error that no handler expected. The client gets gRPC INTERNAL. */
export type OnInternalError = (error: unknown) => void;

const internal = { code: grpcStatus.INTERNAL, details: 'internal error' };

export function unary<Req, Res>(
  handle: (request: Req, context: CallContext) => Promise<Res>,
  onInternalError: OnInternalError,
): UnaryHandler<Req, Res> {
  return (call, respond) => {
    void respondWith(handle(call.request, new GrpcContext(call)), respond, onInternalError);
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
  onInternalError: OnInternalError,
): handleServerStreamingCall<Req, Buffer> {
  return (call) => {
    const context = new GrpcContext(call);
    handle(call.request, context)
      .then((frames) => writeAll(call, frames, context.signal))
      .catch((error: unknown) => {
        onInternalError(error);
        call.emit('error', internal);
      });
  };
}

async function writeAll<Req>(
  call: ServerWritableStream<Req, Buffer>,
  { frames, undelivered, over }: StreamResponse,
  signal: AbortSignal,
): Promise<void> {
  let delivered = false;
  try {
    delivered = await writeMessages(call, frames, signal);
  } finally {
    over?.();
    if (!delivered) undelivered?.();
  }
  if (delivered) call.end();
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
  onInternalError: OnInternalError,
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
      new GrpcContext(call),
    );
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
