import { userShare } from '../../../config/quotas.ts';
import { mark } from '../../../marks/marks.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { QueueRef } from '../../commands/leases.ts';
import { noMessageGroup, takesSlot } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { Quota } from '../../quota.ts';
import { commandWork } from '../command-work.ts';
import type { Waiter } from '../scheduling/wakeups.ts';
import { findParkable, inFlightMax, leasesPerCommand, type ParkingParts } from './parking.ts';

/**
 * A queue that advances by a whole `limits.blockedPerQueue` within this time is not stalled. Fast consumers reach that limit in
 * normal operation, and parking would only add to their work.
 */
const stallMs = 200;
/** How long to wait before trying again to park in a queue where nothing could be parked. */
const recheckMs = 1000;

/** Returns whether a message group's messages may be parked. */
export type MayPark = (messageGroup: number) => boolean;

interface Watch {
  /** The queue's next offset when the leader began to watch it. */
  readonly next: number;
  /** The earliest time at which the leader may park. */
  dueMs: number;
}

/**
 * Parks the messages that wait behind a held message of their message group, so that idle consumers can reach the other message
 * groups of the queue (S120). The rows count against `limits.blockedMessages`. They have no deadline, so `DueLeases` finds them as
 * soon as their message group is free. Without room, the leases stay active and the queue's new messages wait.
 */
export class BlockedParking {
  readonly #parts: ParkingParts;
  readonly #quota: Quota;
  readonly #watches = new WeakMap<QueueProgress, Watch>();
  readonly #busy = new Set<QueueProgress>();
  #inFlight = 0;

  constructor(parts: ParkingParts) {
    this.#parts = parts;
    this.#quota = parts.quotas.track('blockedMessages', parts.state.topics.retries.behindHeld);
  }

  isPending(progress: QueueProgress): boolean {
    return this.#busy.has(progress);
  }

  isAtQuota({ ref }: QueueProgress): boolean {
    return this.#room(ref) <= 0;
  }

  /** Whether the data format and the quota allow the queue to park more messages. */
  hasRoom(progress: QueueProgress): boolean {
    return this.#parts.format() >= dataFormats.blockedParking && !this.isAtQuota(progress);
  }

  /** Records that an idle consumer is waiting for a blocked queue, and returns whether it has waited long enough. */
  isStalled(progress: QueueProgress, waiter: Waiter): boolean {
    const { clock, format, limits } = this.#parts;
    if (format() < dataFormats.blockedParking) return false;
    const nowMs = clock();
    let watch = this.#watches.get(progress);
    if (watch === undefined || Math.abs(progress.next - watch.next) >= limits.maxWaitingPerQueue) {
      watch = { next: progress.next, dueMs: progress.leases.parked.behindHeld > 0 ? nowMs : nowMs + stallMs };
      this.#watches.set(progress, watch);
    }
    if (watch.dueMs > nowMs) waiter.wakeAt(watch.dueMs);
    return watch.dueMs <= nowMs;
  }

  /** Makes room in a blocked queue for which an idle consumer is waiting, if the queue is stalled. */
  review(progress: QueueProgress, waiter: Waiter, mayPark?: MayPark): void {
    if (this.#busy.has(progress) || !this.isStalled(progress, waiter)) return;
    if (this.#inFlight >= inFlightMax) return waiter.wake();
    const { clock, limits } = this.#parts;
    const room = Math.min(
      leasesPerCommand,
      Math.ceil(limits.maxEntryBytes / 64),
      this.#room(progress.ref) - this.#inFlight,
    );
    // The newest leases are parked, because the oldest are delivered next.
    const entries = room > 0 ? findBlocked(progress, clock(), mayPark).slice(-2 * room) : [];
    if (entries.length > 0) this.#park(progress, entries);
    else waiter.wakeAt(this.#postpone(progress));
  }

  #postpone(progress: QueueProgress): number {
    const dueMs = this.#parts.clock() + recheckMs;
    this.#watches.set(progress, { next: progress.next, dueMs });
    return dueMs;
  }

  /**
   * Returns how many more messages a consumer group may park on a topic. The topic and the user have shares too, and the group takes
   * at most half of what the others leave of them. A busy group therefore leaves room for the other groups of its topic and user.
   */
  #room({ topic, group }: QueueRef): number {
    const { behindHeld, behindHeldByTopic } = this.#parts.state.topics.retries;
    const groups = behindHeldByTopic.get(topic);
    const { max } = this.#quota;
    const shared = Math.max(groups?.total() ?? 0, this.#useOf(this.#userOf(topic, group)));
    const free = Math.min(max - behindHeld.total(), max * userShare - shared);
    return Math.min(this.#quota.room(group), Math.floor((free - (groups?.of(group) ?? 0)) / 2));
  }

  #userOf(topic: string, group: string): string | undefined {
    return this.#parts.state.owners.get(topic, group)?.user;
  }

  #useOf(user: string | undefined): number {
    if (user === undefined) return 0;
    let used = 0;
    for (const [topic, groups] of this.#parts.state.topics.retries.behindHeldByTopic)
      for (const group of groups.holders()) if (this.#userOf(topic, group) === user) used += groups.of(group);
    return used;
  }

  #park(progress: QueueProgress, entries: readonly number[]): void {
    const [{ ref }, count] = [progress, entries.length / 2];
    const { wakeups, workQueue } = this.#parts;
    const end = (): void => {
      this.#busy.delete(progress);
      this.#inFlight -= count;
    };
    this.#busy.add(progress);
    this.#inFlight += count;
    const work = commandWork({
      bytes: 256 + entries.length * 8,
      encode: () => encodeCommand({ kind: 'parkLeases', ...ref, entries, isBehindHeld: true }),
      applied: () => {
        mark('blockedParked');
        end();
      },
      failed: () => {
        end();
        this.#postpone(progress);
        wakeups.wakeConsumers(ref);
      },
    });
    workQueue.submit(work);
  }
}

/** Returns the (offset, generation) pairs of the undelivered messages that wait for a consumer, and not for a retry. */
function findBlocked(progress: QueueProgress, nowMs: number, mayPark: MayPark = () => true): number[] {
  const { leases, owners } = progress;
  const retries = new Set(findParkable(progress, nowMs, true).filter((_number, i) => i % 2 === 0));
  const held = new Set<number>();
  const entries: number[] = [];
  const waits = (offset: number, messageGroup: number): boolean =>
    held.has(messageGroup) ||
    leases.parked.firstOf(messageGroup) < offset ||
    owners?.ownerOf(messageGroup) !== undefined;
  leases.active.each((offset, lease) => {
    const { messageGroup } = lease;
    if (messageGroup === noMessageGroup || retries.has(offset)) return;
    if (lease.autoRenew || takesSlot(lease)) held.add(messageGroup);
    else if (lease.attempt === 0 && waits(offset, messageGroup) && mayPark(messageGroup))
      entries.push(offset, lease.generation);
  });
  return entries;
}
