import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { LinkedSignal, offAbort, onAbort, sleep } from '../../../net/aborts.ts';
import type { Dialer } from '../../../net/dialer.ts';
import { ProduceStream, type ProduceStreamOptions } from './produce-stream.ts';

/** A producer's connection to one server, over which it sends frames (produce requests). */
export interface BrokerStream {
  readonly address: string;
  /**
   * The produce stream, or undefined if the server does not support it. In that case, each produce request is sent as a unary
   * call.
   */
  readonly stream: ProduceStream | undefined;
}

type Options = ProduceStreamOptions & { readonly dialer: Dialer };

/** The initial and maximum backoff between attempts to open a stream with new credentials. */
const pauseMs = { first: 100, last: 30_000 } as const;
const connectTimeoutMs = 5000;

/**
 * A produce stream that is reopened whenever the client's credentials are replaced. The old stream stays in use until the server
 * has accepted the new one, and closes after its last response.
 */
export class RenewedStream implements BrokerStream {
  readonly address: string;
  readonly #options: Options;
  #stream: ProduceStream;

  /** @throws FlotillaError as `ProduceStream.connect` does */
  static async connect(address: string, options: Options): Promise<RenewedStream> {
    const replaced = options.dialer.replacement?.();
    try {
      const target = new RenewedStream(address, options, await ProduceStream.connect(address, options));
      target.#watch(replaced);
      return target;
    } catch (error) {
      // Several sends share one attempt, and some of them may have renewed the credentials already.
      if (FlotillaError.is(error, 'UNAUTHORIZED') && replaced?.aborted === true)
        throw new FlotillaError(
          'UNREACHABLE',
          `the credentials were replaced while connecting: ${error.message}`,
        );
      throw error;
    }
  }

  private constructor(address: string, options: Options, stream: ProduceStream) {
    this.address = address;
    this.#options = options;
    this.#stream = stream;
  }

  get stream(): ProduceStream {
    return this.#stream;
  }

  #watch(replaced: AbortSignal | undefined): void {
    const reopen = (): void => void this.#reopen();
    if (replaced?.aborted === true) return reopen();
    onAbort(replaced, reopen);
    onAbort(this.#stream.closing, () => offAbort(replaced, reopen));
  }

  /** Retries until the old stream ends. The next send then connects as usual, and reports any refusal. */
  async #reopen(): Promise<void> {
    const old = this.#stream;
    const isOpen = (): boolean => !old.closing.aborted;
    const options = { ...this.#options, connectTimeoutMs, signal: old.closing };
    for (let attempt = 0; isOpen(); attempt += 1) {
      const replaced = options.dialer.replacement?.();
      const next = await ProduceStream.connect(this.address, options).catch(() => undefined);
      if (!isOpen()) return next?.close();
      if (next !== undefined) {
        this.#stream = next;
        this.#watch(replaced);
        return old.close();
      }
      using ended = new LinkedSignal(old.closing, replaced);
      await sleep(Math.min(pauseMs.last, pauseMs.first * 2 ** attempt), ended.signal);
    }
  }
}
