import type { Refusal } from '../../../errors/outcome.ts';
import { mark } from '../../../marks/marks.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { noMessageGroup, takesSlot, type Lease } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { StoreLimits } from '../../limits.ts';
import { Counts, type Quota } from '../../quota.ts';
import type { ReplicatedState } from '../../state.ts';
import { commandWork } from '../command-work.ts';
import type { Quotas } from '../quotas.ts';
import type { WorkQueue } from '../work-queue.ts';
import type { Holdback, HoldbackSource } from './holdback.ts';
import type { Wakeups } from '../scheduling/wakeups.ts';

/*
 * Parking (S120). A failed message keeps a lease until its retry, however its protocol reported the failure. Once a queue has a
 * few such leases, the leader moves them to the queue's `RetryTable`, together with the messages that they block. They then take
 * little memory, count against `limits.retries` instead of the queue's limits, and are not scanned until they are due (`DueLeases`).
 *
 * Parking changes neither a deadline nor a generation, so it may happen late or never. When the quota is used up, the leases stay
 * active, and the queue's limits eventually pause its first deliveries.
 */

export interface ParkingParts {
  readonly state: ReplicatedState;
  readonly limits: StoreLimits;
  readonly quotas: Quotas;
  readonly workQueue: WorkQueue;
  readonly wakeups: Wakeups;
  readonly clock: () => number;
  readonly format: () => number;
}

export const leasesPerCommand = 1024;
/** Roughly how many waiting retries may stay active in all queues together. */
const unparkedMax = 100_000;
/** Bounds the time to apply one log entry when many queues have full tables, as they may after an upgrade. */
export const inFlightMax = 2 * leasesPerCommand;

export class Parking {
  readonly #parts: ParkingParts;
  readonly #barriers: HoldbackSource;
  readonly #quota: Quota;
  readonly #inFlight = new Counts();
  readonly #busy = new Set<QueueProgress>();
  /** The queues that wait for fewer commands in flight. */
  readonly #deferred = new Set<QueueProgress>();

  constructor(parts: ParkingParts, barriers: HoldbackSource) {
    this.#barriers = barriers;
    this.#parts = parts;
    const { counts } = parts.state.topics.retries;
    this.#quota = parts.quotas.track('retries', {
      total: () => counts.total() + this.#inFlight.total(),
      of: (group) => counts.of(group) + this.#inFlight.of(group),
      holders: () => counts.holders(),
    });
  }

  /** Whether leases may be about to be parked, so that a receive at a limit should wait instead of failing. */
  isPending(progress: QueueProgress): boolean {
    return this.#busy.has(progress) || (this.#isWanted(progress) && this.#quota.room(progress.ref.group) > 0);
  }

  /** Whether the quota keeps the queue's leases from being parked. */
  isAtQuota(progress: QueueProgress): boolean {
    return this.#isWanted(progress) && this.#quota.room(progress.ref.group) <= 0;
  }

  refusal(group: string): Refusal | undefined {
    return this.#quota.refusal(group);
  }

  /** Parks the queue's waiting leases if there may be enough of them. Otherwise it takes constant time. */
  review(progress: QueueProgress): void {
    if (!this.#isWanted(progress) || this.#busy.has(progress)) return;
    if (this.#inFlight.total() >= inFlightMax) return void this.#deferred.add(progress);
    const { limits, clock, format } = this.#parts;
    const room = Math.min(
      leasesPerCommand,
      Math.ceil(limits.maxEntryBytes / 64),
      this.#quota.room(progress.ref.group),
    );
    if (room <= 0) return;
    const isExact = format() >= dataFormats.blockedParking;
    const entries = findParkable(progress, clock(), isExact, this.#holdbackOf(progress));
    progress.parkable = Math.max(0, entries.length / 2 - room);
    // Half of the threshold suffices, so that a few acknowledged leases do not waste the scan.
    if (entries.length / 2 >= this.#threshold / 2) this.#park(progress, entries.slice(0, 2 * room));
  }

  #holdbackOf({ ref }: QueueProgress): Holdback | undefined {
    const topic = this.#parts.state.topics.get(ref.topic);
    return topic && this.#barriers.holdback({ topic, group: ref.group }, ref.queueId);
  }

  #reviewDeferred(): void {
    for (const progress of this.#deferred) {
      if (this.#inFlight.total() >= inFlightMax) return;
      this.#deferred.delete(progress);
      const { topic, group, queueId } = progress.ref;
      if (this.#parts.state.topics.get(topic)?.progress(group, queueId) === progress) this.review(progress);
    }
  }

  /** The threshold falls when many queues have leases, because their few retries each can add up to millions. */
  get #threshold(): number {
    const { limits, state } = this.#parts;
    return Math.min(limits.parkingThreshold, Math.max(4, unparkedMax / state.topics.leased.size));
  }

  #isWanted({ parkable }: QueueProgress): boolean {
    return parkable > 0 && parkable >= this.#threshold && this.#parts.format() >= dataFormats.retryTable;
  }

  #park(progress: QueueProgress, entries: readonly number[]): void {
    const [{ ref }, count] = [progress, entries.length / 2];
    const { state, workQueue } = this.#parts;
    const end = (): void => {
      this.#busy.delete(progress);
      this.#inFlight.add(ref.group, -count);
    };
    this.#busy.add(progress);
    this.#inFlight.add(ref.group, count);
    const work = commandWork({
      bytes: 256 + entries.length * 8,
      encode: () => encodeCommand({ kind: 'parkLeases', ...ref, entries }),
      applied: () => {
        mark('leasesParked');
        end();
        const topic = state.topics.get(ref.topic);
        if (topic !== undefined) state.touched.add(topic);
        this.#deferred.add(progress);
        this.#reviewDeferred();
      },
      failed: () => {
        end();
        progress.parkable += Math.max(count, this.#parts.limits.parkingThreshold);
        for (const waiting of [progress, ...this.#deferred]) this.#parts.wakeups.wakeConsumers(waiting.ref);
        this.#deferred.clear();
      },
    });
    workQueue.submit(work);
  }
}

/**
 * Returns the (offset, generation) pairs of the active leases that wait for their deadline or for `holdback`, or behind a lease that does.
 * @param isExact whether to omit the leases behind a parked message that is no retry, because `BlockedParking` handles them
 */
export function findParkable(
  { leases: { active, parked } }: QueueProgress,
  nowMs: number,
  isExact: boolean,
  holdback?: Holdback,
): number[] {
  const entries: number[] = [];
  const delayed = new Set<number>();
  const followsRetry = (offset: number, first: number): boolean => {
    const head = first < offset ? parked.get(first) : undefined;
    return head !== undefined && (!isExact || head.attempt > 0 || head.deadlineMs > nowMs);
  };
  const waits = (offset: number, { deadlineMs, messageGroup }: Lease): boolean =>
    deadlineMs > nowMs ||
    delayed.has(messageGroup) ||
    followsRetry(offset, parked.firstOf(messageGroup)) ||
    holdback?.covers(messageGroup, offset) === true;
  active.each((offset, lease) => {
    if (lease.autoRenew || takesSlot(lease) || !waits(offset, lease)) return;
    if (lease.messageGroup !== noMessageGroup) delayed.add(lease.messageGroup);
    entries.push(offset, lease.generation);
  });
  return entries;
}
