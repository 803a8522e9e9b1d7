import type { Clock, Scheduled } from '../../runtime/clock.ts';
import type { Connections } from './connections.ts';

/** The pool closes a visitor's cluster connections after they have been unused for this long. */
const idleMs = 30_000;

interface PooledLink {
  readonly link: Connections;
  usedMs: number;
}

/**
 * Keeps each dashboard visitor's cluster connections open between page requests. The connections open on the visitor's first
 * request and close when they are idle.
 */
export class LinkPool implements AsyncDisposable {
  readonly #clock: Clock;
  readonly #links = new Map<string, PooledLink>();
  #idleTimer: Scheduled | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns pooled connections, opening them if necessary.
   * @param parts everything that distinguishes these connections from others, such as the user and the addresses
   */
  linkOf(parts: readonly unknown[], open: () => Connections): Connections {
    const key = JSON.stringify(parts);
    const usedMs = this.#clock.monotonicMs();
    const known = this.#links.get(key);
    if (known !== undefined) {
      known.usedMs = usedMs;
      return known.link;
    }
    const link = open();
    this.#links.set(key, { link, usedMs });
    this.#idleTimer ??= this.#clock.every(idleMs / 2, () => this.#closeIdle());
    return link;
  }

  #closeIdle(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { link, usedMs }] of this.#links) {
      if (nowMs - usedMs < idleMs) continue;
      this.#links.delete(key);
      void link[Symbol.asyncDispose]();
    }
    if (this.#links.size === 0) this.#stopIdleTimer();
  }

  #stopIdleTimer(): void {
    this.#idleTimer?.[Symbol.dispose]();
    this.#idleTimer = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopIdleTimer();
    const links = [...this.#links.values()];
    this.#links.clear();
    await Promise.all(links.map(({ link }) => link[Symbol.asyncDispose]()));
  }
}
