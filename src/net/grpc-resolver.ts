import { isIP } from 'node:net';
import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { experimental, Metadata, status } from '@grpc/grpc-js';
import { addressProblem, splitAddress } from './address.ts';
import { hostResolver, type Answer } from './host-resolver.ts';

/** A scheme of our own leaves the application's other gRPC clients with the resolver of grpc-js. */
const scheme = 'flotilla-dns';
/** A channel that cannot connect asks again as soon as it has an answer, so its lookups need a minimum interval. */
const intervalMs = 1000;

/** Gives a gRPC channel the answers of `hostResolver`. */
class GrpcResolver implements experimental.Resolver {
  readonly #address: string;
  readonly #listener: experimental.ResolverListener;
  /** Identifies the resolution in progress. */
  #current: object | undefined;
  #timer: NodeJS.Timeout | undefined;
  #nextMs = 0;

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#address = path;
    this.#listener = listener;
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    if (this.#timer !== undefined) return;
    const waitMs = this.#nextMs - performance.now();
    if (waitMs > 0) this.#timer = setTimeout(() => void this.#resolve(), waitMs).unref();
    else void this.#resolve();
  }

  destroy(): void {
    clearTimeout(this.#timer);
    this.#current = this.#timer = undefined;
    this.#nextMs = 0;
  }

  async #resolve(): Promise<void> {
    const current = (this.#current = {});
    this.#timer = undefined;
    this.#nextMs = performance.now() + intervalMs;
    const { host } = splitAddress(this.#address);
    const first = await hostResolver.resolve(host).catch(() => undefined);
    if (this.#current !== current) return;
    const pending = hostResolver.pending(host);
    this.#report(first);
    // The first answer may be outdated, and a connection attempt to an address that no longer exists can last for minutes.
    const late = await pending?.catch(() => undefined);
    if (this.#current === current && late !== undefined && keyOf(late) !== keyOf(first)) this.#report(late);
  }

  #report(answer: Answer | undefined): void {
    const { port } = splitAddress(this.#address);
    const details = `Name resolution failed for target dns:${this.#address}`;
    const endpoints = answer?.map(({ address: host }) => ({ addresses: [{ host, port }] }));
    const result =
      endpoints === undefined
        ? experimental.statusOrFromError<never>({
            code: status.UNAVAILABLE,
            details,
            metadata: new Metadata(),
          })
        : experimental.statusOrFromValue(endpoints);
    this.#listener(result, {}, null, '');
  }
}

experimental.registerResolver(scheme, GrpcResolver);

function keyOf(answer: Answer = []): string {
  return answer
    .map(({ address }) => address)
    .toSorted()
    .join();
}

/** Returns the gRPC target for `host:port` or `dns:///host:port`. Other targets are left to grpc-js. */
export function grpcTarget(given: string): string {
  const address = given.replace(/^dns:\/\/\//, '');
  if (addressProblem(address) !== undefined) return given;
  // The default resolver of grpc-js waits for `setImmediate` even for an IP address, so it stalls under fake timers.
  const family = isIP(splitAddress(address).host);
  return `${family === 0 ? scheme : `ipv${family}`}:///${address}`;
}
