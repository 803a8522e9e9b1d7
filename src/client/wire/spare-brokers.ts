/** Client addresses of brokers, as a server has named them last. All connections of a client share them. */
export interface NamedBrokers {
  addresses: readonly string[];
}

/**
 * Lets a client go on when the addresses that it was given are gone, such as its only NameServer. Named brokers may be out of its reach,
 * so one of them gets a turn only after all given addresses have failed.
 */
export class SpareBrokers {
  readonly #given: readonly string[];
  readonly #named: NamedBrokers;
  /** Attempts to connect that failed in a row. */
  #failures = 0;
  #at = 0;

  constructor(given: readonly string[], named: NamedBrokers) {
    this.#given = given;
    this.#named = named;
  }

  learn(addresses: readonly string[]): void {
    if (addresses.length > 0)
      this.#named.addresses = addresses.filter((address) => !this.#given.includes(address));
  }

  /** Where to connect now. Undefined: a given address has its turn. */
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
