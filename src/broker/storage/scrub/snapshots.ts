import { describeState, type BoundaryStates } from '../../../commitlog/floor/boundary-states.ts';
import { paths } from '../../../commitlog/format/paths.ts';
import { FlotillaError, InvariantError } from '../../../errors/flotilla-error.ts';
import { toIndex, type NodeId } from '../../../raft/core/types.ts';
import type { Transport } from '../../../raft/driver/transport/transport.ts';
import { isLostSector, isMissingFile } from '../../../runtime/disk-error.ts';
import { Pacer } from '../../../runtime/pacer.ts';
import { captureImage, loadImage } from '../../../store/checkpoint/state-image.ts';
import { noQueues } from '../../../store/replay/no-queues.ts';
import { ReplicatedState } from '../../../store/state.ts';
import type { ScrubContext } from './context.ts';
import { fetchSnapshot } from './peer-snapshot.ts';
import { runPaced } from '../../../runtime/steps.ts';

const replayStepBytes = 1024 * 1024;

export interface SnapshotSources {
  readonly boundaries: BoundaryStates;
  readonly transport: Pick<Transport, 'fetch'>;
  /** Returns the reachable members, the most promising first. */
  readonly peers: () => readonly NodeId[];
}

/** Verifies the state snapshots. It replaces a damaged one with a peer's copy, or rebuilds it from the preceding segment. */
export class SnapshotScrub {
  readonly #context: ScrubContext;
  readonly #sources: SnapshotSources;
  /** Both sets hold the positions of segments. */
  readonly #suspects = new Set<number>();
  readonly #damaged = new Set<number>();

  constructor(context: ScrubContext, sources: SnapshotSources) {
    this.#context = context;
    this.#sources = sources;
  }

  /** The paths of the snapshots that are damaged and not repaired yet. */
  get damaged(): string[] {
    return [...this.#damaged].map((base) => this.#path(base));
  }

  /** Makes the next `repair` verify a snapshot. Returns false if that is already planned or unnecessary. */
  suspect(base: number): boolean {
    if (this.#suspects.has(base) || this.#damaged.has(base) || !this.#isExpected(base)) return false;
    this.#suspects.add(base);
    return true;
  }

  /** Reads all snapshots at the limited rate. */
  async scrub(): Promise<void> {
    const { log, pace } = this.#context;
    const { boundaries } = this.#sources;
    for (const base of [log.floor.end, ...log.boundaries().map(({ position }) => position)]) {
      if (!this.#isExpected(base)) continue;
      // A failed load reports the snapshot through `BoundaryStates.onSuspect`.
      await this.#load(base);
      await pace(boundaries.bytesAt(base) ?? 0);
    }
  }

  /** Verifies the suspect snapshots and repairs the damaged ones, oldest first. */
  async repair(): Promise<void> {
    this.#checkFloors();
    for (const base of [...new Set([...this.#suspects, ...this.#damaged])].toSorted((a, b) => a - b)) {
      if ((await this.#load(base)) === undefined && this.#isExpected(base)) await this.#replace(base);
      else this.#damaged.delete(base);
      this.#suspects.delete(base);
    }
  }

  /** No peer requests a snapshot whose header is unusable, and the floor cannot move to one that is missing. */
  #checkFloors(): void {
    const { disk, log, store } = this.#context;
    for (const base of new Set([log.floor.end, store.state.floor.position])) {
      if (!this.#isExpected(base)) continue;
      const header = describeState(this.#context, this.#path(base));
      if (header === undefined || header.bytes !== disk.size(this.#path(base))) this.suspect(base);
    }
  }

  async #replace(base: number): Promise<void> {
    const { boundaries, transport, peers } = this.#sources;
    if (!this.#damaged.has(base)) this.#context.onDamaged(this.#path(base));
    this.#damaged.add(base);
    const fetched = await fetchSnapshot({ ...this.#context, transport, peers: peers() }, base);
    const parts = fetched === undefined ? await this.#rebuild(base).catch(failRebuild) : [fetched];
    if (parts === undefined || !this.#isExpected(base)) return;
    await boundaries.replace(base, parts);
    this.#damaged.delete(base);
    this.#context.onRepaired(this.#path(base));
  }

  /** Applies the preceding segment to its own snapshot. Returns undefined if either is unavailable. */
  async #rebuild(base: number): Promise<readonly Buffer[] | undefined> {
    const { clock, log, store, signal } = this.#context;
    const last = log.boundaries().find(({ position }) => position === base)?.index;
    if (last === undefined) return undefined;
    const state = new ReplicatedState(noQueues, store.limits.dedupWindow);
    const previous = base - log.identity.segmentBytes;
    const pacer = new Pacer(clock, signal);
    if (previous > 0) {
      const image = await this.#load(previous);
      if (image === undefined) return undefined;
      await runPaced(loadImage(image, state), pacer);
    }
    while (state.appliedIndex < last) {
      const entries = await store.log.read(toIndex(state.appliedIndex + 1), last, replayStepBytes);
      if (entries.length === 0) return undefined;
      for (const entry of entries) state.apply(entry);
      await pacer.pause();
    }
    return runPaced(captureImage(state), pacer);
  }

  /** Returns undefined if the snapshot is damaged or missing. */
  async #load(base: number): Promise<Buffer | undefined> {
    const { clock, signal } = this.#context;
    try {
      return await this.#sources.boundaries.loadPaced(base, new Pacer(clock, signal));
    } catch (error) {
      if (FlotillaError.is(error, 'DATA_CORRUPT') || isMissingFile(error) || isLostSector(error))
        return undefined;
      throw error;
    }
  }

  /** A snapshot must exist at the floor, and at each later segment whose first entry is applied. */
  #isExpected(base: number): boolean {
    const { log, store } = this.#context;
    if (base === 0 || log.floorMoving || this.#sources.boundaries.isPending(base)) return false;
    if (base === log.floor.end) return true;
    return log.boundaries().some(({ position, index }) => position === base && index < store.appliedIndex);
  }

  #path(base: number): string {
    return paths.boundaryState(this.#context.dir, base);
  }
}

/** A rebuild uses its own copy of the state, so an invariant that fails there must not stop the broker. */
function failRebuild(cause: unknown): never {
  if (!(cause instanceof InvariantError)) throw cause;
  throw new FlotillaError('DATA_CORRUPT', `cannot rebuild a state snapshot: ${cause.message}`, { cause });
}
