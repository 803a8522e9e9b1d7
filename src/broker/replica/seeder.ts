import { join } from 'node:path';
import {
  loadStateFile,
  stateHeaderBytes,
  type StateDescriptor,
} from '../../commitlog/floor/boundary-states.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import { paths, type DataDir } from '../../commitlog/format/paths.ts';
import { decodeSeedOffer } from '../../commitlog/floor/seed-payload.ts';
import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { mark } from '../../marks/marks.ts';
import type { Index, NodeId, SeedOrder } from '../../raft/core/types.ts';
import { fetchBytesMax, type Transport } from '../../raft/driver/transport/transport.ts';
import { delay, type Clock } from '../../runtime/clock.ts';
import { withAsyncFile } from '../../runtime/disk.ts';
import { isDiskError } from '../../runtime/disk-error.ts';
import type { Store } from '../../store/store.ts';
import { Pacer } from '../../runtime/pacer.ts';
import { runPaced } from '../../runtime/steps.ts';

/** The pause between fetching two chunks of a snapshot, which leaves most of the leader's disk and network bandwidth to clients. */
const pauseMs = 15;

export interface SeedProgress {
  readonly fromBroker: NodeId;
  readonly doneBytes: number;
  readonly totalBytes: number;
}

/** A peer's floor, and the state snapshot at that floor. */
export interface SnapshotSource {
  readonly from: NodeId;
  readonly floor: { readonly index: Index; readonly end: number };
  readonly state: StateDescriptor;
}

interface SeederDeps extends DataDir {
  readonly clock: Clock;
  readonly transport: Pick<Transport, 'fetch'>;
  readonly store: Store;
  readonly logger: LogSink;
  /** Downloads the leader's queue files, which hold the retained messages below its floor. */
  fetchFiles(
    leader: NodeId,
    signal: AbortSignal,
    onProgress: (doneBytes: number, totalBytes: number) => void,
  ): Promise<void>;
  /** Called when a snapshot download ends. If `ok` is true, the snapshot is synced to disk and ready to be installed in the store. */
  onFetched(order: SeedOrder, ok: boolean): void;
}

/**
 * Downloads the leader's queue files and state snapshot, when this replica needs log entries that the leader has deleted (S33).
 *
 * A partial download can resume, even after a restart or from another leader. This works because the snapshot at a given floor is
 * identical on all replicas, and the name of the partial file includes the snapshot's checksum.
 */
export class Seeder implements AsyncDisposable {
  readonly #deps: SeederDeps;
  #abort = new AbortController();
  #running: Promise<void> = Promise.resolve();
  #progress: SeedProgress | undefined;
  #closed = false;

  constructor(deps: SeederDeps) {
    this.#deps = deps;
  }

  /** The progress of the current snapshot download, or undefined if none is running. */
  get progress(): SeedProgress | undefined {
    return this.#progress;
  }

  /** Cancels any running snapshot download and starts the download that `order` describes. If `order` is undefined, only cancels. */
  order(order: SeedOrder | undefined): void {
    this.#abort.abort();
    this.#abort = new AbortController();
    const { signal } = this.#abort;
    if (order === undefined || this.#closed) return;
    this.#running = this.#running.then(() => this.#serve(order, signal));
  }

  /** Runs a task that calls `fetch`, so that it never overlaps a seed. The next order aborts the task. */
  runExclusive(task: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = this.#abort;
    const result = this.#running
      .then(() => task(signal))
      .finally(() => {
        this.#progress = undefined;
      });
    this.#running = result.catch(() => undefined);
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#abort.abort();
    await this.#running;
  }

  async #serve(order: SeedOrder, signal: AbortSignal): Promise<void> {
    const { logger } = this.#deps;
    const what = { from: order.from, floor: order.floor.index };
    try {
      signal.throwIfAborted();
      logger.info(
        what,
        'the leader no longer has the entries that this replica needs; fetching a snapshot of its state instead',
      );
      assert(Buffer.isBuffer(order.payload), "a seed order contains the leader's seed offer");
      await this.fetch({ from: order.from, ...decodeSeedOffer(order.payload) }, signal);
      logger.info(what, 'fetched the state of the leader');
      this.#deps.onFetched(order, true);
    } catch (error) {
      if (signal.aborted) return;
      logger.warn({ err: error, ...what }, 'could not fetch the state of the leader');
      this.#deps.onFetched(order, false);
    } finally {
      this.#progress = undefined;
    }
  }

  /** Durably stores a peer's snapshot and queue files, and prepares the store to install the snapshot. */
  async fetch({ from, floor, state }: SnapshotSource, signal: AbortSignal): Promise<void> {
    const { disk, dir, store } = this.#deps;
    const name = `seed-${floor.end}-${state.crc}`;
    for (const other of disk.list(dir))
      if (other.startsWith('seed-') && other !== name) disk.remove(join(dir, other));
    const path = join(dir, name);
    await this.#download({ path, base: floor.end, state, from, signal });
    await this.#deps.fetchFiles(from, signal, (done, total) => {
      this.#progress = {
        fromBroker: from,
        doneBytes: state.bytes + done,
        totalBytes: state.bytes + total,
      };
    });
    signal.throwIfAborted();
    try {
      const pacer = new Pacer(this.#deps.clock, signal);
      const file = await loadStateFile(this.#deps, path, floor.end, pacer);
      await runPaced(store.prepareInSteps(file.subarray(stateHeaderBytes), floor.index), pacer);
      signal.throwIfAborted();
    } catch (error) {
      // Delete the invalid download. Keep it if loading was aborted or hit a disk error, because the bytes may be valid.
      if (!isDiskError(error) && !signal.aborted) disk.remove(path);
      throw error;
    }
    disk.rename(path, paths.boundaryState(dir, floor.end));
    // The file moved between directories. Unless both directories are synced, a power loss could lose the file.
    disk.syncDirectory(paths.segments(dir));
    disk.syncDirectory(dir);
  }

  async #download(job: {
    readonly path: string;
    readonly base: number;
    readonly state: StateDescriptor;
    readonly from: NodeId;
    readonly signal: AbortSignal;
  }): Promise<void> {
    const { disk, clock, transport } = this.#deps;
    const { path, base, from, signal } = job;
    const totalBytes = job.state.bytes;
    const known = disk.exists(path);
    let done = known ? Math.min(disk.size(path), totalBytes) : 0;
    if (done > 0) mark('seedResumed');
    await withAsyncFile(disk, path, known ? 'write' : 'create', async (file) => {
      while (done < totalBytes && !signal.aborted) {
        this.#progress = { fromBroker: from, doneBytes: done, totalBytes };
        const bytes = Math.min(fetchBytesMax, totalBytes - done);
        const part = await transport.fetch(from, { kind: 'state', base, offset: done, bytes }, signal);
        if (part.length === 0)
          throw new FlotillaError('INTERNAL', `the snapshot from ${from} is shorter than announced`);
        await file.write(part, done);
        done += part.length;
        await delay(clock, pauseMs, signal);
      }
      await file.sync();
    });
  }
}
