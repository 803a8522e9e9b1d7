import type { Duplex } from 'node:stream';
import { deserialize, serialize } from 'node:v8';
import type { ErrorCode } from '../../../errors/codes.ts';
import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { FramedSocket } from './framed-socket.ts';

/** A typed call between a broker's core and a worker. Its arguments and its result are copied with `v8.serialize`. */
export interface Method<Args extends readonly unknown[], Result> {
  readonly name: string;
  /** Never set. It only carries the types. */
  readonly signature?: (...args: Args) => Result;
}

export function method<Args extends readonly unknown[], Result = void>(name: string): Method<Args, Result> {
  return { name };
}

interface Request {
  readonly kind: 'request';
  readonly name: string;
  readonly args: readonly unknown[];
  /** Undefined if the sender expects no response. */
  readonly id?: number;
}

type Message =
  | Request
  | { readonly kind: 'result'; readonly id: number; readonly value: unknown }
  | { readonly kind: 'error'; readonly id: number; readonly code: ErrorCode; readonly message: string };

interface PendingCall {
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

const decode: (frame: Buffer) => Message = deserialize;

/** One end of the control connection between a broker's core and one of its workers. */
export class Link {
  readonly #socket: Duplex;
  readonly #onFault: ((error: unknown) => void) | undefined;
  readonly #frames: FramedSocket;
  readonly #handlers = new Map<string, (request: Request) => void>();
  /** The requests that arrived before their method had a handler. */
  #early: Request[] = [];
  readonly #pending = new Map<number, PendingCall>();
  #lastId = 0;
  #hasEnded = false;

  /** @param onFault receives the error of a notification's handler. @default it becomes an unhandled rejection */
  constructor(socket: Duplex, onFault?: (error: unknown) => void) {
    this.#socket = socket;
    this.#onFault = onFault;
    this.#frames = new FramedSocket(socket, (frame) => this.#onMessage(decode(frame)));
    socket.once('close', () => {
      this.#hasEnded = true;
      for (const { reject } of this.#pending.values()) reject(ended());
      this.#pending.clear();
    });
  }

  /** Whether the other side has yet to read so much that new messages, such as a revocation, would have to wait. */
  get #isBacklogged(): boolean {
    return this.#socket.writableLength > 0;
  }

  /** Handles the other side's calls and notifications of a method. */
  serve<Args extends readonly unknown[], Result>(
    { name }: Method<Args, Result>,
    handler: (...args: Args) => NoInfer<Result> | Promise<NoInfer<Result>>,
  ): void {
    this.#register(name, ({ id, args }) => {
      const result = Promise.resolve().then((): unknown => Reflect.apply(handler, undefined, args));
      void (id === undefined ? result.catch(this.#onFault) : this.#respond(id, result));
    });
  }

  /**
   * Handles calls with large results that the caller can also get elsewhere. It responds with undefined if the link is backlogged,
   * either when the call arrives or when its result is ready.
   */
  serveUnlessBacklogged<Args extends readonly unknown[], Result>(
    { name }: Method<Args, Result | undefined>,
    handler: (...args: Args) => Promise<NoInfer<Result> | undefined> | undefined,
  ): void {
    this.#register(name, ({ id, args }) => {
      if (id === undefined) return;
      const result = Promise.resolve().then((): unknown =>
        this.#isBacklogged ? undefined : Reflect.apply(handler, undefined, args),
      );
      void this.#respond(id, result, true);
    });
  }

  /** Receives updates of pushed state. The handler may run inside `CoreLink.catchUp`, so it must only assign data. */
  follow<Args extends readonly unknown[]>(
    { name }: Method<Args, void>,
    handler: (...args: Args) => void,
  ): void {
    this.#register(name, ({ args }) => void Reflect.apply(handler, undefined, args));
  }

  /** Rejects with the handler's error, or with OUTCOME_UNKNOWN if the other process has ended. */
  call<Args extends readonly unknown[], Result>(
    { name }: Method<Args, Result>,
    ...args: NoInfer<Args>
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#hasEnded) throw ended();
      const id = (this.#lastId += 1);
      this.#send({ kind: 'request', name, args, id });
      this.#pending.set(id, { resolve, reject });
    });
  }

  notify<Args extends readonly unknown[]>({ name }: Method<Args, unknown>, ...args: NoInfer<Args>): void {
    this.#send({ kind: 'request', name, args });
  }

  /** Takes bytes that the caller has read from the socket's file descriptor. */
  receive(chunk: Buffer): void {
    this.#frames.receive(chunk);
  }

  #register(name: string, handle: (request: Request) => void): void {
    this.#handlers.set(name, handle);
    const early = this.#early;
    this.#early = [];
    for (const request of early) this.#onMessage(request);
  }

  async #respond(id: number, result: Promise<unknown>, isDroppable = false): Promise<void> {
    try {
      const value = await result;
      // No `await` may separate the check from the write, or all results that are ready together would pass it.
      this.#send({ kind: 'result', id, value: isDroppable && this.#isBacklogged ? undefined : value });
    } catch (error) {
      const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
      this.#send({ kind: 'error', id, code, message: toError(error).message });
    }
  }

  #send(message: Message): void {
    this.#frames.write(serialize(message));
  }

  #onMessage(message: Message): void {
    if (message.kind === 'request') {
      const handle = this.#handlers.get(message.name);
      if (handle === undefined) this.#early.push(message);
      else handle(message);
      return;
    }
    const call = this.#pending.get(message.id);
    if (call === undefined) return;
    this.#pending.delete(message.id);
    if (message.kind === 'result') Reflect.apply(call.resolve, undefined, [message.value]);
    else call.reject(new FlotillaError(message.code, message.message));
  }
}

function ended(): FlotillaError {
  return new FlotillaError(
    'OUTCOME_UNKNOWN',
    "one of the broker's processes ended before it responded; retry",
  );
}
