import { setMaxListeners } from 'node:events';
import { FlotillaError, toError } from '../errors/flotilla-error.ts';
import type { Slots } from '../net/slots.ts';
import { DiagnosedError } from './diagnosed-error.ts';

/** The time that a request may wait for its turn, and then the time that it may take apart from its body. */
export const requestTimeoutMs = 30_000;
/** The slowest transfer that a deadline allows. */
export const bytesPerSecondMin: number = 128 * 1024;
/** How long closing a store waits for its aborted requests, which never end if a mount hangs. */
const closeTimeoutMs = 2000;

/** The deadline of a running request. */
export interface Deadline {
  /** Aborts when the request times out, the caller aborts it or the store closes. */
  readonly signal: AbortSignal;
  /** Extends the deadline by the time that a transfer of this size may take. */
  allow(bytes: number): void;
}

export type Verb = 'write' | 'read' | 'list' | 'delete';

const adviceByCode = {
  STORAGE_FAILED: "check that the archive's store is reachable, accepts requests and has free space",
  CONFIG_INVALID: "correct the archive's URL, endpoint, region or credentials",
} as const;

/** Gives the requests of one store their slots, deadlines and errors. */
export class Requests {
  readonly #url: string;
  readonly #slots: Slots;
  readonly #timeoutMs: number;
  readonly #running = new Map<AbortController, Promise<unknown>>();
  #isClosed = false;

  constructor(url: string, slots: Slots, timeoutMs: number) {
    this.#url = url;
    this.#slots = slots;
    this.#timeoutMs = timeoutMs;
  }

  /** Rejects as soon as the request is aborted or times out, even if `work` cannot be interrupted. */
  async run<T>(
    verb: Verb,
    key: string,
    signal: AbortSignal,
    work: (deadline: Deadline) => Promise<T>,
  ): Promise<T> {
    const what = `cannot ${verb} ${this.#url}/${key}`;
    if (signal.aborted || this.#isClosed) throw failure(what, aborted());
    const request = new AbortController();
    const abort = (): void => request.abort(aborted());
    const timer = new RequestTimer(request, this.#timeoutMs);
    // A caller may use one signal for many concurrent requests, which Node.js would report as a leak.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', abort, { once: true });
    try {
      return await new Promise<T>((resolve, reject) => {
        request.signal.addEventListener('abort', () => reject(toError(request.signal.reason)));
        const ended = this.#slots.use(() => work(timer.restart()), request.signal).then(resolve, reject);
        this.#running.set(request, ended);
        void ended.then(() => this.#running.delete(request));
      });
    } catch (error) {
      throw failure(what, error);
    } finally {
      timer.stop();
      signal.removeEventListener('abort', abort);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const request of this.#running.keys()) request.abort(aborted());
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise((resolve) => (timer = setTimeout(resolve, closeTimeoutMs)));
    await Promise.race([Promise.all(this.#running.values()), timeout]);
    clearTimeout(timer);
  }
}

class RequestTimer implements Deadline {
  readonly signal: AbortSignal;
  readonly #request: AbortController;
  #allowedMs: number;
  #startMs = performance.now();
  #timer: NodeJS.Timeout;

  constructor(request: AbortController, timeoutMs: number) {
    this.signal = request.signal;
    this.#request = request;
    this.#allowedMs = timeoutMs;
    this.#timer = setTimeout(() => this.#check(), timeoutMs);
  }

  restart(): this {
    this.#startMs = performance.now();
    return this;
  }

  allow(bytes: number): void {
    this.#allowedMs += (1000 * bytes) / bytesPerSecondMin;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #check(): void {
    const leftMs = this.#startMs + this.#allowedMs - performance.now();
    if (leftMs > 0) this.#timer = setTimeout(() => this.#check(), Math.min(leftMs, requestTimeoutMs));
    else this.#request.abort(new Error(`the request timed out after ${Math.ceil(this.#allowedMs / 1000)} s`));
  }
}

function aborted(): FlotillaError {
  return new FlotillaError('CLOSED', 'the request was aborted');
}

function failure(what: string, error: unknown): FlotillaError {
  const message = `${what}: ${toError(error).message}`;
  if (error instanceof DiagnosedError) return new DiagnosedError(error.code, message, { next: error.next });
  if (FlotillaError.is(error, 'CLOSED')) return new FlotillaError('CLOSED', message);
  const code = FlotillaError.is(error, 'CONFIG_INVALID') ? 'CONFIG_INVALID' : 'STORAGE_FAILED';
  return new FlotillaError(code, message, { next: adviceByCode[code] });
}
