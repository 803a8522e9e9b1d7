import { epochOf } from '../../../src/raft/core/membership/recovery.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Choices } from '../choices.ts';
import type { EventLoop } from '../event-loop.ts';
import { calmStore, SimBucket } from '../platform/sim-bucket.ts';
import { SimObjectStore } from '../platform/sim-object-store.ts';
import type { NodeArchive } from '../world/node-config.ts';
import { BucketWatch, type Archived, type History } from './bucket-watch.ts';
import { EntryLedger } from './ledger.ts';
import type { ArchivePlan } from './plan.ts';

export const archiveUrl = 's3://sim';
/** Only this broker group is restored. Keeping the others' entries and deleted objects would only cost memory. */
const restoredGroup = 'g0';

interface ArchiveWorld {
  readonly loop: EventLoop;
  readonly choices: Choices;
  /** Whether a disk may run short of space in this run. */
  readonly allowsGaps: boolean;
}

/** The bucket of a run, and what the oracles know about the histories that use it. */
export class SimArchive {
  readonly plan: ArchivePlan;
  readonly bucket: SimBucket;
  /** The number of objects that have been deleted. */
  deletions = 0;
  onFailure: (error: unknown) => void = () => undefined;
  readonly #choices: Choices;
  readonly #ledger = new EntryLedger();
  readonly #histories = new Map<string, History>();
  readonly #watch: BucketWatch;

  constructor(plan: ArchivePlan, { loop, choices, allowsGaps }: ArchiveWorld) {
    this.plan = plan;
    this.#choices = choices;
    const bucket = (this.bucket = new SimBucket(loop));
    bucket.clockOffsetMs = plan.clockOffsetMs;
    this.heal();
    const historyOf = (client: string): History => {
      const history = this.#histories.get(client);
      assert(history !== undefined, `${client} is not a broker, and must not change the archive (C45)`);
      return history;
    };
    this.#watch = new BucketWatch(bucket, { restoreWindowMs: plan.restoreWindowMs, allowsGaps, historyOf });
    bucket.onChange = (change) =>
      this.#guard(() => {
        if (change.data === undefined) this.deletions++;
        bucket.onEffect(`archive: ${this.#watch.check(change)}`);
      });
  }

  /** Starts the store's random faults, and ends them after `ms`. */
  disturb(ms = Infinity): void {
    this.bucket.conditions = this.plan.store;
    if (ms < Infinity) this.bucket.loop.schedule(ms * 1000, undefined, () => this.heal());
  }

  heal(): void {
    this.bucket.conditions = { ...calmStore, delayUs: this.plan.store.delayUs };
    this.bucket.downUntilUs = 0;
  }

  /** Returns the newest history of a lineage, if it has applied an entry. */
  newest(lineage: string): History | undefined {
    const histories = [...this.#histories.values()].filter((each) => each.lineage === lineage);
    return histories.toSorted((a, b) => a.epoch - b.epoch).at(-1);
  }

  /** Returns what the newest history of a lineage has reported as archived. */
  archived(lineage: string): Archived | undefined {
    const history = this.newest(lineage);
    return history && this.#watch.archived(history);
  }

  snapshot(): SimBucket {
    return this.bucket.snapshot((key) => key.split('/')[1] === restoredGroup);
  }

  /** Returns the content of the queue files that are archived below a prefix. */
  queueFiles(prefix: string): Buffer[] {
    const objects = this.bucket.list({ prefix, limit: Infinity });
    return objects.flatMap(({ key }) => (key.includes('/queues/') ? (this.bucket.read(key) ?? []) : []));
  }

  /**
   * Connects a broker to the archive.
   * @param snapshot if set, the broker reads this bucket instead, and has no `archive.url`
   */
  attach(node: string, lineage: string, snapshot?: SimBucket): NodeArchive {
    const { intervalMs, restoreWindowMs, maxLocalBytes } = this.plan;
    const random = this.#choices.stream(`store client ${node}`);
    const historyIn = (epoch: number): History => this.#history(lineage, epoch);
    return {
      settings: {
        url: snapshot === undefined ? archiveUrl : undefined,
        intervalMs,
        restoreWindowMs,
        maxLocalBytes: this.#choices.stream(`copies ${node}`).pick(maxLocalBytes),
      },
      connect: (incarnation, term) =>
        new SimObjectStore(snapshot ?? this.bucket, {
          incarnation,
          random,
          get name() {
            return historyIn(epochOf(term())).name;
          },
        }),
      watch: (store) => {
        const apply = store.apply.bind(store);
        store.apply = (batch) => {
          apply(batch);
          this.#guard(() => {
            const history = historyIn(epochOf(batch.term));
            history.floor = Math.max(history.floor, store.state.floor.position);
            if (store.groupName !== restoredGroup) return;
            const entry = this.#ledger.add(batch, this.bucket.loop.now);
            if (batch.index <= (history.last?.batch.index ?? 0)) return;
            history.last = entry;
            history.archivedSince =
              store.state.archive.bytesOf() > 0 ? Math.min(history.archivedSince, batch.index) : Infinity;
          });
        };
      },
    };
  }

  #history(lineage: string, epoch: number): History {
    const name = `${lineage} in epoch ${epoch}`;
    const empty = { last: undefined, floor: 0, archivedSince: Infinity };
    const history = this.#histories.get(name) ?? { name, lineage, epoch, ...empty };
    this.#histories.set(name, history);
    return history;
  }

  #guard(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.onFailure(error);
    }
  }
}
