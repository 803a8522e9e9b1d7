import type { CommitLog } from '../../commitlog/commit-log.ts';
import { decodeStateHeader, stateHeaderBytes } from '../../commitlog/floor/boundary-states.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import { FlotillaError, InvariantError, toError } from '../../errors/flotilla-error.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Leader } from '../../store/leader/leader.ts';
import { peerFiles } from '../storage/queue-repair/peer-files.ts';
import { repairPeers } from '../storage/queue-repair/repaired-replica.ts';
import type { Seeder, SnapshotSource } from './seeder.ts';

interface StalledReplica {
  readonly log: CommitLog;
  readonly node: RaftNode;
  readonly transport: Pick<Transport, 'fetch' | 'reachable'>;
  readonly leader: Leader | undefined;
}

interface DamageBypassDeps {
  readonly clock: Clock;
  readonly seeder: Seeder;
  readonly logger: LogSink;
  readonly onFatal: (error: Error) => void;
}

/**
 * Recovers a replica that cannot apply a damaged entry whose segment its peers have deleted (S17). The replica fetches a peer's
 * queue files and the state snapshot at that peer's floor, and moves its own floor there. Unlike a seed, this keeps the log above
 * the floor, so the replica loses no entry that it has acknowledged.
 */
export class DamageBypass {
  readonly #replica: StalledReplica;
  readonly #deps: DamageBypassDeps;
  #lastApplied = -1;
  #isFetching = false;
  #isInstalling = false;

  constructor(replica: StalledReplica, deps: DamageBypassDeps) {
    this.#replica = replica;
    this.#deps = deps;
  }

  /** Whether the state depends on a floor that is not durable yet. No checkpoint may be written during that time. */
  get isInstalling(): boolean {
    return this.#isInstalling;
  }

  /** Starts an attempt if the log is damaged and no entry has been applied since the previous call. */
  check(): void {
    const { log, node } = this.#replica;
    const isStalled = node.applied === this.#lastApplied && log.repair.stats.damaged > 0;
    this.#lastApplied = node.applied;
    if (!isStalled || this.#isFetching) return;
    this.#isFetching = true;
    this.#deps.seeder
      .runExclusive((signal) => this.#tryPeers(signal))
      .catch((error: unknown) => this.#deps.onFatal(toError(error)))
      .finally(() => {
        this.#isFetching = false;
      });
  }

  async #tryPeers(signal: AbortSignal): Promise<void> {
    const { log, node, transport } = this.#replica;
    const { seeder, logger } = this.#deps;
    for (const peer of repairPeers(node).filter((each) => transport.reachable(each))) {
      let source: SnapshotSource | undefined;
      let moved: ReturnType<CommitLog['advanceFloor']>;
      try {
        source = await this.#findFloor(peer, signal);
        if (source === undefined) continue;
        await seeder.fetch(source, signal);
        if (signal.aborted || !this.#canMoveTo(source.floor.index)) return;
        moved = log.advanceFloor({ index: source.floor.index, position: source.floor.end });
      } catch (error) {
        if (error instanceof InvariantError) throw error;
        if (signal.aborted) return;
        if (source !== undefined)
          logger.warn(
            { err: error, peer },
            'could not replace the damaged entries with a snapshot; retrying',
          );
        continue;
      }
      return this.#install(source, moved);
    }
  }

  /** Finds the peer's floor among the segment boundaries that this replica has not applied yet. */
  async #findFloor(from: NodeId, signal: AbortSignal): Promise<SnapshotSource | undefined> {
    const { log, transport } = this.#replica;
    for (const { index, position } of log.boundaries()) {
      if (signal.aborted || !this.#canMoveTo(index)) continue;
      const header = await transport
        .fetch(from, { kind: 'state', base: position, offset: 0, bytes: stateHeaderBytes }, signal)
        .catch((error: unknown) => {
          if (!FlotillaError.is(error, 'INVALID_ARGUMENT')) throw error;
        });
      const state = header === undefined ? undefined : decodeStateHeader(header);
      if (state === undefined) continue;
      // The peer refuses this listing unless its floor has reached the position and it has the queue files below that floor.
      await peerFiles({ clock: this.#deps.clock, transport }, from, signal).listAll(position);
      return { from, floor: { index, end: position }, state };
    }
    return undefined;
  }

  #canMoveTo(index: number): boolean {
    const { log, node, leader } = this.#replica;
    const { commit, durable, seeding } = node.status();
    if (leader !== undefined || seeding !== undefined || log.floorMoving) return false;
    return node.applied < index && index < Math.min(commit, durable, log.syncedIndex);
  }

  /** After a crash, the store loads the snapshot if the new floor is durable. Otherwise the replica stalls and tries again. */
  #install({ from, floor }: SnapshotSource, moved: ReturnType<CommitLog['advanceFloor']>): void {
    const { node } = this.#replica;
    this.#isInstalling = true;
    node.skipTo(floor.index);
    void moved.then((durable) => {
      this.#isInstalling = false;
      // If a seed has replaced the log in the meantime, the Raft core already has the seed's floor.
      if (durable.end === floor.end) node.notify({ kind: 'floorAdvanced', floor: durable });
    });
    this.#deps.logger.warn(
      { from, floor: floor.index },
      'replaced damaged entries with the snapshot and queue files of another replica',
    );
  }
}
