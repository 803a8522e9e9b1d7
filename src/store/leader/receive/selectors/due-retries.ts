import { encodeCommand } from '../../../commands/commands.ts';
import { addRedelivery, replaceLeases, type Redeliveries } from '../../../commands/leases.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import { commandWork } from '../../command-work.ts';
import type { LeaderContext } from '../../context.ts';
import { wakeReceives } from '../../leases/acks.ts';
import { dueBatch, DueLeases, recheckMs } from '../../leases/due-leases.ts';
import { isAsSeen } from '../../leases/seen-progress.ts';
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

  /** Starts to move a batch, and returns whether one is in flight. */
  resume(nowMs: number): boolean {
    const { topic, progress, waiter } = this.#window;
    if (this.#isInFlight || progress === undefined || progress.leases.parked.size === 0)
      return this.#isInFlight;
    const max = progress.leases.parked.nextDueMs > nowMs ? 0 : this.#room(progress, nowMs);
    // The owner of a JMS message group may need later messages before it acknowledges the earlier ones.
    const includesBlocked = this.#window.mixed === undefined;
    const due = new DueLeases(this.#context, { topic, progress, max, includesBlocked }, nowMs);
    waiter.wakeAt(due.parked.length > 0 ? Math.min(due.nextDueMs, nowMs + recheckMs) : due.nextDueMs);
    const redeliveries: number[] = [];
    for (const [offset, { generation, attempt, deadlineMs }] of due.parked)
      if (deadlineMs <= nowMs) addRedelivery(redeliveries, offset, generation, attempt);
    if (redeliveries.length > 0) this.#log(progress, redeliveries);
    return this.#isInFlight;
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
