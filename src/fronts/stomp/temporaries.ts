import { done, type Outcome } from '../../errors/outcome.ts';
import type { Client, Destination } from '../destinations/contracts.ts';
import { invalid, quote } from './frame.ts';

export function isTemporaryAddress(address: string): boolean {
  return address.startsWith('/temp-queue/') || address.startsWith('/temp-topic/');
}

/** Maps one connection's `/temp-queue/` and `/temp-topic/` addresses to temporary destinations, whose names are random. */
export class TemporaryAddresses {
  readonly #client: Client;
  readonly #destinations = new Map<string, Destination>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Whether the address is temporary, and has no destination yet. */
  isMissing(address: string): boolean {
    return isTemporaryAddress(address) && !this.#destinations.has(address);
  }

  /** Returns undefined if the address is not temporary. */
  resolve(address: string): Destination | undefined {
    if (!isTemporaryAddress(address)) return undefined;
    return (
      this.#destinations.get(address) ??
      invalid(
        `${quote(address)} does not exist on this connection; subscribe to it first, or send to a message's reply-to`,
      )
    );
  }

  async create(address: string): Promise<Outcome<Destination>> {
    const created = await this.#client.createTemporary(
      address.startsWith('/temp-queue/') ? 'queue' : 'topic',
    );
    if (created.kind === 'done') this.#destinations.set(address, created.value);
    return created;
  }

  async delete(address: string): Promise<Outcome<null>> {
    const destination = this.#destinations.get(address);
    this.#destinations.delete(address);
    return destination === undefined ? done(null) : this.#client.deleteTemporary(destination);
  }
}
