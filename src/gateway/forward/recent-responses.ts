import { leaseLimits } from '../../store/consumers/lease-limits.ts';

const keptMs = leaseLimits.lostResponsesMs;

/**
 * Tracks which clients were recently sent leased messages over one stream from a leader to a gateway. If the stream breaks, these
 * clients may not have received their messages.
 */
export class RecentResponses {
  /** The monotonic time of each client's last response, oldest first. */
  readonly #respondedMs = new Map<string, number>();

  add(clientId: string, nowMs: number): void {
    this.#respondedMs.delete(clientId);
    this.#respondedMs.set(clientId, nowMs);
    this.#forget(nowMs);
  }

  clients(nowMs: number): Iterable<string> {
    this.#forget(nowMs);
    return this.#respondedMs.keys();
  }

  #forget(nowMs: number): void {
    for (const [clientId, ms] of this.#respondedMs) {
      if (ms >= nowMs - keptMs) return;
      this.#respondedMs.delete(clientId);
    }
  }
}
