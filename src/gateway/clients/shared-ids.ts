import { leaseLimits } from '../../store/consumers/lease-limits.ts';

/**
 * Where a request came from, which lets the gateway tell apart clients that share a client id. `authority` is the server address
 * that the client dialed, and `group` is its consumer group ('' for a producer).
 */
export interface ClientOrigin {
  readonly connection: string;
  readonly authority: string;
  readonly group: string;
}

const callersMax = 16;

/**
 * Detects when several consumers use the same client id, by tracking where the id's recent requests came from. Ids collide, for
 * example, when containers have the same host name and process id.
 */
export class SharedIdDetector {
  readonly #callers = new Map<string, ClientOrigin & { readonly seenMs: number }>();

  note(origin: ClientOrigin, nowMs: number): void {
    const key = `${origin.connection} ${origin.group}`;
    this.#callers.delete(key);
    this.#callers.set(key, { ...origin, seenMs: nowMs });
    const [oldest] = this.#callers.keys();
    if (oldest !== undefined && this.#callers.size > callersMax) this.#callers.delete(oldest);
  }

  /**
   * Removes a client that is shutting down, and returns whether another client still uses the same id. A client has only one
   * consumer group, and only one connection to each server address. Requests for a different consumer group, or on a second
   * connection to the same address, therefore come from another client.
   */
  leave({ connection, authority, group }: ClientOrigin, nowMs: number): boolean {
    for (const [key, other] of this.#callers) {
      const isSameGroup = group === '' || other.group === group;
      const isSame = isSameGroup && (other.connection === connection || other.authority !== authority);
      if (isSame || nowMs - other.seenMs > leaseLimits.clientAliveMs) this.#callers.delete(key);
    }
    return this.#callers.size > 0;
  }
}
