import { dataFormats } from '../../../model/data-formats.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { DeferralCommand } from '../../commands/offsets.ts';
import type { OffsetSpan } from '../../consumers/deferred-ranges.ts';
import { isResumed, noMessageGroup } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import type { TopicState } from '../../topics/topics.ts';
import { commandWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { recheckMs } from '../leases/due-leases.ts';
import { isAsSeen } from '../leases/seen-progress.ts';
import { UnreadableError } from '../unreadable-ranges.ts';
import type { GroupReceives } from './group-receives.ts';
import { groupOfRecord } from './message-groups/group-pick.ts';
import { hasGroups } from './message-groups/message-groups.ts';
import { barrierRecheckMs } from './passed-barriers.ts';

/*
 * Deferred ranges (S170). If a queue's next new messages stay unreadable, `deferRange` moves the consumer group past them and records
 * them as one range. Once they can be read, `resumeRange` gives a few hundred at a time the lease of a skipped message, so every kind
 * of receive delivers them as first attempts. The state therefore grows with the number of lost objects, not with their size.
 */

/** How long a range must be unreadable before consumers continue behind it. Most outages end sooner than a lost object returns. */
const deferAfterMs = { lost: 2000, unavailable: 30_000 } as const;
/** A queue with this many deferred ranges waits at the next unreadable one. */
const rangesMax = 1024;
const resumedMax = 512;

/** Whether a consumer group may receive a queue's later messages before its unreadable ones. */
export function mayDefer(
  { format }: LeaderContext,
  topic: TopicState,
  progress: QueueProgress | undefined,
): boolean {
  return (
    format() >= dataFormats.deferredRanges &&
    !hasGroups(topic, progress) &&
    groupOfDeadLetters(topic.config.name) === undefined &&
    (progress?.deferred?.ranges.length ?? 0) < rangesMax
  );
}

/** Lets consumers with leases continue behind unreadable messages, and returns to those messages when they can be read. */
export class Deferrals {
  readonly #context: LeaderContext;
  readonly #reader: QueueReader;
  readonly #isWithheld: (receives: GroupReceives) => boolean;
  /** When each queue may start its next step. It is Infinity while a step is in progress. */
  readonly #nextStepMs = new WeakMap<GroupReceives, Map<number, number>>();

  constructor(context: LeaderContext, isWithheld: (receives: GroupReceives) => boolean) {
    this.#isWithheld = isWithheld;
    this.#context = context;
    this.#reader = new QueueReader(context);
  }

  review(receives: GroupReceives): void {
    const { topic, group, waiter } = receives;
    const { unreadable, clock } = this.#context;
    if (unreadable.isEmpty && topic.groups.get(group)?.some(hasDeferred) !== true) return;
    if (this.#isWithheld(receives)) return;
    for (const queueId of topic.queueIds) {
      const progress = topic.progress(group, queueId);
      if (hasDeferred(progress)) waiter.wakeAt(clock() + barrierRecheckMs);
      if (!this.#isStepDue(receives, queueId)) continue;
      const step = this.#defer(receives, queueId) ?? (progress && this.#resume(receives, progress));
      if (step !== undefined) void this.#run(receives, queueId, step);
    }
  }

  #isStepDue(receives: GroupReceives, queueId: number): boolean {
    return this.#context.clock() >= (this.#nextStepMs.get(receives)?.get(queueId) ?? 0);
  }

  async #run(receives: GroupReceives, queueId: number, step: Promise<boolean>): Promise<void> {
    const byQueue = this.#nextStepMs.get(receives) ?? new Map<number, number>();
    this.#nextStepMs.set(receives, byQueue.set(queueId, Infinity));
    if (await step) byQueue.delete(queueId);
    else byQueue.set(queueId, this.#context.clock() + recheckMs);
    receives.waiter.wake();
  }

  #defer(receives: GroupReceives, queueId: number): Promise<boolean> | undefined {
    const { topic, group } = receives;
    const { unreadable, barriers, elapsedMs } = this.#context;
    const progress = topic.progress(group, queueId);
    const ref = { group, topic: topic.config.name, queueId };
    const fromNext = progress?.next ?? topic.baseOffset(queueId);
    const range = unreadable.at(ref, Math.max(fromNext, topic.firstOffset(queueId)));
    if (range === undefined || !mayDefer(this.#context, topic, progress)) return undefined;
    const waitMs = range.error.code === 'DATA_CORRUPT' ? deferAfterMs.lost : deferAfterMs.unavailable;
    const to = Math.min(range.to, barriers.openEnd(receives, queueId, undefined));
    if (elapsedMs() - range.sinceMs < waitMs || to <= fromNext) return undefined;
    return this.#submit(receives, progress, { kind: 'deferRange', ...ref, from: fromNext, to });
  }

  #resume(receives: GroupReceives, progress: QueueProgress): Promise<boolean> | undefined {
    const span = this.#firstReadable(progress, receives.topic.firstOffset(progress.ref.queueId));
    if (span === undefined) return undefined;
    const { limits } = this.#context;
    // Selectors and the owners of message groups may leave resumed messages waiting, which must not hide the later ones.
    const waitingMax = receives.isSelective || progress.owners !== undefined ? limits.selectorWindow : 1;
    // At `maxWaitingPerQueue`, resumed messages that become unreadable again would block the new ones.
    const batch = Math.min(resumedMax, Math.ceil(limits.maxWaitingPerQueue / 2));
    const room = Math.min(batch, limits.maxLeasesPerQueue - progress.outstanding, span.to - span.from);
    if (room <= 0 || this.#countResumed(progress, span.from) >= waitingMax) return undefined;
    return this.#resumeSpan(receives, progress, { from: span.from, to: span.from + room });
  }

  /** Returns the first deferred offsets that are not known to be unreadable. */
  #firstReadable({ deferred, ref }: QueueProgress, kept: number): OffsetSpan | undefined {
    for (const { from: start, to } of deferred?.ranges ?? [])
      for (let from = Math.max(start, kept); from < to;) {
        const range = this.#context.unreadable.at(ref, from);
        if (range === undefined) return { from, to };
        from = range.to;
      }
    return undefined;
  }

  #countResumed({ leases, ref }: QueueProgress, below: number): number {
    let count = 0;
    for (const [offset, lease] of leases.active) {
      if (offset >= below) break;
      if (isResumed(lease) && !this.#context.unreadable.has(ref, offset)) count += 1;
    }
    return count;
  }

  /** Reads the messages first, to verify that they are readable and to find their message groups. */
  async #resumeSpan(receives: GroupReceives, progress: QueueProgress, span: OffsetSpan): Promise<boolean> {
    const [{ topic }, { ref }, { from }] = [receives, progress, span];
    const offsets = Array.from({ length: span.to - from }, (_, i) => from + i);
    const members: number[] = [];
    let to = from;
    const visit = (offset: number, record: Buffer): boolean => {
      const messageGroup = groupOfRecord(topic, record);
      if (messageGroup !== noMessageGroup) members.push(offset, messageGroup);
      to = offset + 1;
      return true;
    };
    try {
      await this.#reader.each({ topic, queueId: ref.queueId }, offsets, visit, this.#context.unreadable);
      to = span.to;
    } catch (error) {
      // The next step avoids the range that this read has found to be unreadable.
      if (to === from) return error instanceof UnreadableError;
    }
    return this.#submit(receives, progress, { kind: 'resumeRange', ...ref, from, to, members });
  }

  /** Resolves to whether the command was applied. A reset must see the effect of every command that precedes it. */
  #submit(
    receives: GroupReceives,
    progress: QueueProgress | undefined,
    command: DeferralCommand,
  ): Promise<boolean> {
    const { topic, group } = receives;
    const seen = { topic, group, queueId: command.queueId, progress, fromNext: command.from };
    const record = encodeCommand(command);
    return new Promise((resolve) => {
      const mayProceed = (): boolean => {
        const isValid = !receives.hasReservations && isAsSeen(this.#context, seen);
        if (!isValid) resolve(false);
        return isValid;
      };
      this.#context.workQueue.submit(
        commandWork({
          bytes: record.length,
          mayProceed,
          encode: () => record,
          applied: () => resolve(true),
          failed: () => resolve(false),
        }),
      );
    });
  }
}

function hasDeferred(progress: QueueProgress | undefined): boolean {
  return progress?.deferred !== undefined;
}
