import { assert } from '../../errors/flotilla-error.ts';
import type { Seq } from '../../raft/core/types.ts';
import { unlessRefusedSync } from '../../runtime/disk-error.ts';
import { describeState } from './boundary-states.ts';
import { removeDerivedBelow } from './derived-files.ts';
import type { LogSink } from '../log-sink.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { encodeSeedOffer } from './seed-payload.ts';
import type { LogFloor } from '../format/state-files.ts';

interface Move {
  readonly floor: LogFloor;
  readonly done: (floor: LogFloor) => void;
  /** Set only when a seed replaces the whole log. The log writer reports this sequence number once the replacement is durable. */
  readonly seq?: Seq;
}

/** Tracks the log's floor. A new floor replaces the current one only after the log writer has made the new floor durable. */
export class FloorMover {
  readonly #home: DataDir;
  readonly #logger: LogSink;
  #floor: LogFloor;
  #moving: Move | undefined;

  constructor(home: DataDir, logger: LogSink, floor: LogFloor) {
    this.#home = home;
    this.#logger = logger;
    this.#floor = floor;
  }

  get floor(): LogFloor {
    return this.#floor;
  }
  get moving(): boolean {
    return this.#moving !== undefined;
  }

  /** Records that the caller has queued a new floor for writing. Resolves when the new floor is durable. */
  move(floor: LogFloor): Promise<LogFloor> {
    assert(this.#moving === undefined, 'the previous floor change is still in progress');
    return new Promise((done) => {
      this.#moving = { floor, done };
    });
  }

  /**
   * Records that a seed is replacing the log with an empty log that starts at `floor`. If an earlier `move` call is still
   * pending, its promise resolves with the seed's floor instead.
   */
  replace(floor: LogFloor, seq: Seq): void {
    const abandoned = this.#moving;
    this.#moving = { floor, seq, done: (durable) => abandoned?.done(durable) };
  }

  /**
   * Adopts a seed's floor as soon as the seed has durably replaced the log. Called when the log writer's operations up to `seq`
   * are durable. The writer also reports the floor through `durable`, but that report can arrive too late: it is sent as a
   * message between threads, whereas `seq` is read from shared memory.
   */
  written(seq: Seq): void {
    const moving = this.#moving;
    if (moving?.seq !== undefined && moving.seq <= seq) this.durable(moving.floor.end);
  }

  /** Adopts the pending floor. Called when the log writer has saved the floor at this position and deleted the segments below it. */
  durable(position: number): void {
    const moving = this.#moving;
    // Ignore the report if a seed replaced the log while this floor was being written.
    if (moving?.floor.end !== position) return;
    this.#moving = undefined;
    this.#floor = moving.floor;
    try {
      removeDerivedBelow(this.#home, position);
    } catch (error) {
      this.#logger.warn({ err: error }, 'could not remove the index and state files of removed segments');
    }
    moving.done(moving.floor);
  }

  /**
   * Encodes a seed offer, which describes this log's floor and state snapshot. The leader sends the offer to a replica that needs
   * entries below the floor. If the snapshot file is temporarily unreadable, the offer describes an empty file, so the replica's
   * download fails and is retried.
   */
  offer(): Buffer {
    const path = paths.boundaryState(this.#home.dir, this.#floor.end);
    const state = unlessRefusedSync(() => describeState(this.#home, path), undefined);
    return encodeSeedOffer({ floor: this.#floor, state: state ?? { bytes: 0, crc: 0 } });
  }
}
