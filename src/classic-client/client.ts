import { addressProblem } from '../net/address.ts';
import { ClassicError } from './classic-error.ts';
import { type CallOptions, ClassicConnection, type ConnectionOptions } from './connection.ts';
import type { ClassicRequest } from './request.ts';

export interface ClassicClientOptions extends ConnectionOptions {
  /** The `host:port` addresses that `callNameServer` uses. */
  readonly nameServers?: readonly string[];
}

/**
 * A low-level client of the classic remoting protocol, for Flotilla and RocketMQ. It keeps one connection per address and
 * replaces a closed connection at the next request. It never retries a request to a broker.
 */
export class ClassicClient implements Disposable {
  readonly #options: ClassicClientOptions;
  readonly #connections = new Map<string, ClassicConnection>();
  #preferredNameServer = 0;
  #isClosed = false;

  constructor(options: ClassicClientOptions = {}) {
    this.#options = options;
  }

  async call<Result>(
    address: string,
    request: ClassicRequest<Result>,
    options?: CallOptions,
  ): Promise<Result> {
    return this.#connectionTo(address).call(request, options);
  }

  async oneWay(address: string, request: ClassicRequest<unknown>, options?: CallOptions): Promise<void> {
    return this.#connectionTo(address).oneWay(request, options);
  }

  /**
   * Tries each NameServer once until one responds, starting with the last one that did. The timeout applies to each
   * attempt. The request must be safe to retry.
   */
  async callNameServer<Result>(request: ClassicRequest<Result>, options?: CallOptions): Promise<Result> {
    const all = [...(this.#options.nameServers ?? []).entries()];
    const failures: ClassicError[] = [];
    for (const [index, address] of [...all.splice(this.#preferredNameServer), ...all]) {
      try {
        const result = await this.call(address, request, options);
        this.#preferredNameServer = index;
        return result;
      } catch (error) {
        if (
          !(error instanceof ClassicError) ||
          error.kind === 'error-response' ||
          options?.signal?.aborted === true
        )
          throw error;
        failures.push(error);
      }
    }
    const kind = failures.some((failure) => failure.kind === 'no-response') ? 'no-response' : 'not-sent';
    const reasons =
      failures.length === 0 ? 'none is configured' : failures.map(({ message }) => message).join('; ');
    throw new ClassicError(kind, `no NameServer responded: ${reasons}`);
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #connectionTo(address: string): ClassicConnection {
    if (this.#isClosed) throw new ClassicError('not-sent', 'the client is closed');
    const known = this.#connections.get(address);
    if (known?.isClosed === false) return known;
    const fault = addressProblem(address);
    if (fault !== undefined) throw new ClassicError('not-sent', `cannot connect to ${address}: ${fault}`);
    for (const [other, { isClosed }] of this.#connections) if (isClosed) this.#connections.delete(other);
    const connection = new ClassicConnection(address, this.#options);
    this.#connections.set(address, connection);
    return connection;
  }
}
