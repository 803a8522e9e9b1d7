import { hostResolver } from '../../net/host-resolver.ts';

/** The broker addresses that a server most recently advertised. All connections of one SDK client share this object. */
export interface NamedBrokers {
  addresses: readonly string[];
}

/**
 * Lets a client fall back to brokers that servers have advertised, in case all configured addresses are down. This happens, for
 * example, when the client's only NameServer fails. Configured addresses are always tried first, because an advertised address
 * may not be reachable from the client.
 */
export class SpareBrokers {
  readonly #given: readonly string[];
  readonly #named: NamedBrokers;
  /** The number of consecutive failed connection attempts. */
  #failures = 0;
  #at = 0;

  constructor(given: readonly string[], named: NamedBrokers) {
    this.#given = given;
    this.#named = named;
  }

  /** Records the brokers that a server has advertised, and resolves every name that a failover may need. */
  learn(addresses: readonly string[]): void {
    hostResolver.prefetch([...this.#given, ...addresses]);
    if (addresses.length > 0)
      this.#named.addresses = addresses.filter((address) => !this.#given.includes(address));
  }

  /**
   * Returns the address of an advertised broker to try next. Returns undefined if the caller should try a configured address
   * instead.
   */
  next(): string | undefined {
    const { addresses } = this.#named;
    const isDue = (this.#failures + 1) % (this.#given.length + 1) === 0;
    return isDue && addresses.length > 0 ? addresses[this.#at++ % addresses.length] : undefined;
  }

  failed(): void {
    this.#failures += 1;
  }

  succeeded(): void {
    this.#failures = 0;
  }
}
