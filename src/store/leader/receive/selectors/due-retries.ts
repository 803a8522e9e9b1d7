import { encodeCommand } from '../../../commands/commands.ts';
import { addRedelivery, replaceLeases, type Redeliveries } from '../../../commands/leases.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import { commandWork } from '../../command-work.ts';
import type { LeaderContext } from '../../context.ts';
import { wakeReceives } from '../../leases/acks.ts';
import { dueBatch, DueLeases, recheckMs } from '../../leases/due-leases.ts';
import { isAsSeen } from '../../leases/seen-progress.ts';
import type { GroupPick } from '../message-groups/group-pick.ts';
import type { SelectorWindow } from './selector-window.ts';

/** Selectors search only the active leases, so this class makes parked leases active again when they are due. */
export class DueRetries {
  readonly #context: LeaderContext;
  readonly #window: SelectorWindow;
  #isInFlight = false;

  constructor(context: LeaderContext, window: SelectorWindow) {
    this.#context = context;
    this.#window = window;
  }

  /**
   * Starts to move a batch, and returns whether one is in flight. A sticky consumer gets the messages behind held ones only for
   * the message groups that it may receive, and even while it holds earlier ones, which it may not acknowledge until it has more.
   * @param onFull called if such messages must stay parked, because too many that have returned are still active
   */
  resume(nowMs: number, groups: GroupPick | undefined, onFull: (progress: QueueProgress) => void): boolean {
    const { progress } = this.#window;
    if (this.#isInFlight || progress === undefined || progress.leases.parked.size === 0)
      return this.#isInFlight;
    const { parked } = progress.leases;
    const offsets = groups === undefined ? [] : behindHeldFor(groups, progress);
    const room = parked.nextDueMs > nowMs ? 0 : this.#room(progress, nowMs);
    if (groups === undefined || parked.size > parked.behindHeld)
      this.#resumeDue(progress, { max: room, omitsBehindHeld: groups !== undefined }, nowMs);
    if (offsets.length > 0 && room <= 0) onFull(progress);
    else if (offsets.length > 0) this.#resumeAt(progress, offsets.slice(0, room));
    return this.#isInFlight;
  }

  #resumeAt(progress: QueueProgress, offsets: readonly number[]): void {
    if (this.#isInFlight) return;
    const redeliveries: number[] = [];
    for (const offset of offsets) {
      const lease = progress.leases.get(offset);
      if (lease !== undefined) addRedelivery(redeliveries, offset, lease.generation, lease.attempt);
    }
    this.#log(progress, redeliveries);
  }

  #resumeDue(
    progress: QueueProgress,
    search: { max: number; omitsBehindHeld: boolean },
    nowMs: number,
  ): void {
    const { topic, waiter } = this.#window;
    const due = new DueLeases(this.#context, { topic, progress, ...search }, nowMs);
    waiter.wakeAt(due.parked.length > 0 ? Math.min(due.nextDueMs, nowMs + recheckMs) : due.nextDueMs);
    const redeliveries: number[] = [];
    for (const [offset, { generation, attempt, deadlineMs }] of due.parked)
      if (deadlineMs <= nowMs) addRedelivery(redeliveries, offset, generation, attempt);
    if (redeliveries.length > 0) this.#log(progress, redeliveries);
  }

  /** The retries that no selector takes stay active, so their number needs a limit. */
  #room({ leases }: QueueProgress, nowMs: number): number {
    const { maxLeasesPerQueue, maxEntryBytes } = this.#context.limits;
    let room = Math.ceil(maxLeasesPerQueue / 2);
    leases.active.each((_offset, { clientId, leasedAtMs, deadlineMs }) => {
      if (clientId === '' && leasedAtMs > 0 && deadlineMs <= nowMs) room -= 1;
    });
    return Math.min(room, dueBatch, Math.ceil(maxEntryBytes / 128));
  }

  #log(progress: QueueProgress, redeliveries: Redeliveries): void {
    const [context, { topic }, { ref }] = [this.#context, this.#window, progress];
    this.#isInFlight = true;
    const work = commandWork({
      bytes: 256 + redeliveries.length * 8,
      mayProceed: () =>
        (this.#isInFlight =
          !context.resetting.has(progress) &&
          isAsSeen(context, { ...ref, topic, progress, fromNext: progress.next })),
      encode: (deadlineMs) =>
        encodeCommand(replaceLeases('lease', ref, { next: progress.next, redeliveries, deadlineMs })),
      applied: () => {
        this.#isInFlight = false;
        wakeReceives(context, progress);
      },
      failed: () => void (this.#isInFlight = false),
    });
    context.workQueue.submit(work);
  }
}

/** Returns a batch of the offsets that are parked behind held messages and that a sticky consumer may receive. */
function behindHeldFor(groups: GroupPick, { leases: { parked } }: QueueProgress): number[] {
  return parked.behindHeld === 0
    ? []
    : (groups.available(Infinity)?.filter((offset) => parked.isBehindHeld(offset)) ?? []);
}
