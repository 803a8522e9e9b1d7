import { splitAddress } from '../../../net/address.ts';
import { responseCodes } from '../../../proto/remoting/codes.ts';
import type { Command } from '../../../proto/remoting/command.ts';
import type { Response } from '../response.ts';

/** How long a failure is remembered. It covers the client's timeout for the offset query and its next request. */
const rememberedMs = 15_000;
const entriesMax = 100_000;

interface Client {
  readonly address: string;
}

/**
 * Remembers the offset queries that failed. The Java 4.x and C++ clients take a failed query to mean that the consumer group is
 * new, and then ask for the end of the queue. If that request succeeded, they would skip the whole backlog. The key has the
 * client's host and not its connection, because a client reconnects after a timeout.
 */
export class FailedQueries {
  /** When each failure is forgotten, oldest first. */
  readonly #untilMs = new Map<string, number>();

  /** Records the response to an offset query. Undefined means that the query got no response. */
  note(client: Client, query: Command, response: Response | undefined): void {
    this.#untilMs.delete(keyOf(client, query));
    if (
      response !== undefined &&
      (response.code === undefined || response.code === responseCodes.queryNotFound)
    )
      return;
    const nowMs = performance.now();
    for (const [key, untilMs] of this.#untilMs) {
      if (untilMs > nowMs && this.#untilMs.size < entriesMax) break;
      this.#untilMs.delete(key);
    }
    this.#untilMs.set(keyOf(client, query), nowMs + rememberedMs);
  }

  has(client: Client, request: Command): boolean {
    return (this.#untilMs.get(keyOf(client, request)) ?? 0) > performance.now();
  }
}

function keyOf({ address }: Client, { fields }: Command): string {
  return `${splitAddress(address).host} ${fields['queueId']} ${fields['topic']}`.slice(0, 256);
}
