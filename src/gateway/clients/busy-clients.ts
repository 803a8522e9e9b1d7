import type { BusyClients } from '../../model/brokers.ts';
import { clientIdOf } from '../../model/identity/client-key.ts';
import type { Clock } from '../../runtime/clock.ts';

/**
 * How long after its last request a client still counts as using this process. The time exceeds the 30-second interval at which
 * the official RocketMQ clients refresh their routes.
 */
const busyMs = 35_000;
/** The minimum interval between two updates of a client's last-activity time. */
const updateIntervalMs = 1000;
const reportedIdsMax = 5;
const sampledMax = 1000;
const clientsMax = 100_000;

/** The number of one process's busy clients, and the keys of the most recently active ones. */
export interface BusySample {
  readonly count: number;
  readonly newest: readonly string[];
}

/** Adds up the busy clients of a broker's processes. A client that is in several samples counts once. */
export function mergeBusyClients(samples: readonly BusySample[]): BusyClients {
  const keys = new Set(samples.flatMap(({ newest }) => newest));
  return {
    count: samples.reduce((sum, { count, newest }) => sum + count - newest.length, keys.size),
    ids: [...keys].slice(-reportedIdsMax).map(clientIdOf),
  };
}

/**
 * Tracks the clients that send or receive messages through this process. A drain waits for these clients to leave, because
 * stopping the process would interrupt them. Route queries and heartbeats do not count as activity.
 */
export class BusyClientTable {
  /** When each client was last active, in monotonic ms, oldest first. */
  readonly #notedMs = new Map<string, number>();
  readonly #clock: Clock;
  #forgottenMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  note(clientId: string): void {
    const now = this.#clock.monotonicMs();
    const before = this.#notedMs.get(clientId);
    if (before !== undefined && now - before < updateIntervalMs) return;
    this.#notedMs.delete(clientId);
    // Finding the oldest entry of a map is slow after many deletions.
    if (now - this.#forgottenMs >= updateIntervalMs) this.#forget(now);
    if (this.#notedMs.size < clientsMax) this.#notedMs.set(clientId, now);
  }

  /** Removes a client that has shut down. */
  remove(clientId: string): void {
    this.#notedMs.delete(clientId);
  }

  sample(): BusySample {
    this.#forget(this.#clock.monotonicMs());
    return { count: this.#notedMs.size, newest: [...this.#notedMs.keys()].slice(-sampledMax) };
  }

  #forget(now: number): void {
    this.#forgottenMs = now;
    for (const [clientId, notedMs] of this.#notedMs) {
      if (now - notedMs <= busyMs) return;
      this.#notedMs.delete(clientId);
    }
  }
}
