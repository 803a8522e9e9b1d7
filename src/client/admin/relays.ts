import type { ReusedClient } from '../../net/reused-client.ts';

/** A gRPC client and the address that it connects to. */
export interface Link {
  readonly address: string;
  readonly client: ReusedClient;
}

/**
 * How long a connection attempt to a broker's own address runs before the client also tries another path. From outside the
 * cluster's network, such an attempt often gets no response at all.
 */
export const headStartMs = 250;

/** The servers that can relay admin calls to a broker that the client cannot connect to. Connections are opened on first use. */
export class Relays implements Disposable {
  readonly #addresses: readonly string[];
  readonly #open: (address: string) => ReusedClient;
  #links: readonly Link[] | undefined;
  #isClosed = false;

  constructor(addresses: readonly string[], open: (address: string) => ReusedClient) {
    this.#addresses = addresses;
    this.#open = open;
  }

  /**
   * Yields each relay as its connection becomes ready, for as long as the direct connection is not ready. The head start applies
   * only until a relay has been needed once.
   * @param deadlineMs the deadline for connecting, in ms since 1970
   */
  async *insteadOf(direct: Link, deadlineMs: number): AsyncGenerator<Link> {
    const startMs = Math.min(deadlineMs, Date.now() + headStartMs);
    if (this.#links === undefined && (await direct.client.problem(startMs)) === undefined) return;
    if (this.#isClosed) return;
    this.#links ??= this.#addresses.map((address) => ({ address, client: this.#open(address) }));
    let untried = this.#links.filter(({ address }) => address !== direct.address);
    while (untried.length > 0 && Date.now() < deadlineMs) {
      const ready = await firstConnected([direct, ...untried], deadlineMs);
      if (ready === undefined || ready === direct) return;
      yield ready;
      untried = untried.filter((link) => link !== ready);
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const { client } of this.#links ?? []) client.close();
  }
}

/** Returns the link that connects first, or undefined if all fail. Among links that are already connected, the earliest wins. */
function firstConnected(links: readonly Link[], deadlineMs: number): Promise<Link | undefined> {
  return new Promise((resolve) => {
    const attempts = links.map(async (link) => {
      if ((await link.client.problem(deadlineMs)) === undefined) resolve(link);
    });
    void Promise.allSettled(attempts).then(() => resolve(undefined));
  });
}
