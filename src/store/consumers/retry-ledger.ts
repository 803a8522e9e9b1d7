import { Counts } from '../quota.ts';
import type { QueueProgress } from './progress.ts';
import type { RetryTable } from './retry-table.ts';

type Seen = Readonly<Pick<RetryTable, 'size' | 'behindHeld' | 'version'>>;

/** Lists the queues that have parked leases, for the quota, the checkpoint and the state image. */
export class RetryLedger {
  /** The number of parked leases by consumer group, apart from those in `behindHeld`. */
  readonly counts = new Counts();
  /** The number of leases that are parked behind held messages, by consumer group: in all topics, and in each. */
  readonly behindHeld = new Counts();
  readonly behindHeldByTopic = new Map<string, Counts>();
  /** The queues whose parked leases have changed since the last checkpoint. */
  readonly dirty = new Set<QueueProgress>();
  readonly #seen = new Map<QueueProgress, Seen>();

  get isEmpty(): boolean {
    return this.#seen.size === 0;
  }

  get queues(): Iterable<QueueProgress> {
    return this.#seen.keys();
  }

  has(progress: QueueProgress): boolean {
    return this.#seen.has(progress);
  }

  /** Must follow every command that may change the queue's parked leases. */
  update(progress: QueueProgress): void {
    const { size, behindHeld, version } = progress.leases.parked;
    if (size === 0) return this.remove(progress);
    const seen = this.#seen.get(progress);
    if (seen?.version === version) return;
    this.#seen.set(progress, { size, behindHeld, version });
    this.#add(progress, size - (seen?.size ?? 0), behindHeld - (seen?.behindHeld ?? 0));
  }

  remove(progress: QueueProgress): void {
    const seen = this.#seen.get(progress);
    if (seen === undefined) return;
    this.#seen.delete(progress);
    this.#add(progress, -seen.size, -seen.behindHeld);
  }

  #add(progress: QueueProgress, rows: number, behindHeld: number): void {
    const { topic, group } = progress.ref;
    this.counts.add(group, rows - behindHeld);
    this.dirty.add(progress);
    if (behindHeld === 0) return;
    this.behindHeld.add(group, behindHeld);
    const groups = this.behindHeldByTopic.get(topic) ?? new Counts();
    groups.add(group, behindHeld);
    if (groups.total() === 0) this.behindHeldByTopic.delete(topic);
    else this.behindHeldByTopic.set(topic, groups);
  }
}
