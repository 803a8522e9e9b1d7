import { toError } from '../errors/flotilla-error.ts';

export const waitingRequestsMax = 4096;

/** Limits how many requests run at once. */
export class Slots {
  #free: number;
  readonly #parent: Slots | undefined;
  readonly #waiting = new Set<() => void>();

  /** @param parent a wider limit, in which each request also needs a slot */
  constructor(count: number, parent?: Slots) {
    this.#free = count;
    this.#parent = parent;
  }

  /** Runs the work in a slot, and holds the slot until the work has ended, even if the signal aborts earlier. */
  async use<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (this.#free > 0) this.#free -= 1;
    else await this.#wait(signal);
    try {
      signal?.throwIfAborted();
      return await (this.#parent?.use(work, signal) ?? work());
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free += 1;
      else next();
    }
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    if (this.#waiting.size >= waitingRequestsMax)
      throw new Error(`${waitingRequestsMax} requests are already waiting`);
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#waiting.delete(start);
        reject(toError(signal?.reason));
      };
      const start = (): void => {
        this.#waiting.delete(start);
        signal?.removeEventListener('abort', abort);
        resolve();
      };
      this.#waiting.add(start);
      signal?.addEventListener('abort', abort, { once: true });
    });
  }
}

/**
 * The threads of libuv's pool that may wait for another machine: for a name server, or for a shared file system. Such a call cannot be
 * cancelled, so one of the four threads is reserved for log reads and LevelDB.
 */
export const remoteThreads: Slots = new Slots(3);
