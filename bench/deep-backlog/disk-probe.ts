import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

/**
 * Times small synced writes that are independent of the broker. If they stall together with the broker's sends, the cause is the disk
 * or the host. The probe has its own thread, so that pauses of the load generator do not count.
 */
export class DiskProbe implements AsyncDisposable {
  readonly #worker: Worker;
  readonly #failed = new AbortController();

  /** @param path a new file on the broker's file system */
  constructor(path: string) {
    this.#worker = new Worker(new URL('disk-probe-thread.js', import.meta.url), { workerData: path });
    this.#worker.on('error', (error) => this.#failed.abort(error));
  }

  /** Probes for `ms`, and returns the duration of the longest write in ms. */
  async longestSync(ms: number): Promise<number> {
    this.#worker.postMessage(ms, []);
    const reply: unknown[] = await once(this.#worker, 'message', { signal: this.#failed.signal });
    return Number(reply[0]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }
}
