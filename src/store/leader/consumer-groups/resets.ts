import { setOffset } from '../classic/offsets.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import type { Discard } from '../../../model/discards.ts';
import type { GroupReset, ResetQueue } from '../../../model/groups.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { setNextOffset } from '../../commands/leases.ts';
import { leaseLimits } from '../../consumers/lease-limits.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import { addRecord, commandWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { addBeginning, skippedQueues } from '../receive/begin-work.ts';
import type { ReceiveProcessor, Reservation } from '../receive/receive-processor.ts';
import { notLeader, noTopic, overloaded } from '../refusals.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { isAsSeen } from '../leases/seen-progress.ts';
import { newGroupRefusal } from '../quota-admission.ts';

interface Target {
  readonly queueId: number;
  readonly queueOffset: number;
  readonly progress: QueueProgress | undefined;
}

interface Reset {
  readonly group: string;
  readonly topic: TopicState;
  readonly targets: readonly Target[];
  readonly reservation: Reservation;
  readonly untilMs: number;
  readonly reply: Reply<readonly ResetQueue[]>;
}

/** How long a consumer group reset waits for in-progress receive requests to finish before the reset is refused. */
const timeoutMs = 5000;
const gone = refused('CHANGE_REFUSED', 'the topic or the consumer group is being deleted');
const reserved = refused('CHANGE_PENDING', 'another reset of the consumer group is in progress');

/**
 * Resets a consumer group to given offsets. For each queue, the log records two ordinary commands, so older releases can apply a
 * reset too. The first command acknowledges all of the consumer group's leases. The second is a lease command that leases nothing
 * but moves the consumer group's next offset to the target. The leases must not change before these commands are applied. A reset
 * therefore first blocks receives and lease changes, and then waits for the log entries in flight.
 */
export class ResetProcessor {
  readonly #context: LeaderContext;
  readonly #receives: ReceiveProcessor;
  /** The resets that are waiting for receive requests in progress to finish. */
  readonly #waiting = new Set<Reset>();
  /** The resets that are applied but still block receives on their queues, to give consumers time to drop prefetched messages. */
  readonly #fenced = new Set<{ readonly untilMs: number; readonly end: () => void }>();

  constructor(context: LeaderContext, receives: ReceiveProcessor) {
    this.#context = context;
    this.#receives = receives;
  }

  reset({ group, topic: name, positions, dryRun }: GroupReset, reply: Reply<readonly ResetQueue[]>): void {
    if (this.#context.closed) return reply(notLeader);
    const topic = this.#context.state.topics.get(name);
    if (topic === undefined) return this.#context.reads.read(reply, () => noTopic(name));
    const fault = faultOf(topic, positions);
    if (group === '' || fault !== undefined)
      return reply(refused('INVALID_ARGUMENT', fault ?? 'the request must specify a consumer group'));
    const targets = positions.map(({ queueId, queueOffset }) => ({
      queueId,
      queueOffset: Math.min(
        Math.max(queueOffset, minOffset(topic, this.#context.queues, queueId)),
        topic.maxOffset(queueId),
      ),
      progress: topic.progress(group, queueId),
    }));
    if (dryRun) return this.#context.reads.read(reply, () => done(changesOf(topic, targets)));
    const full = newGroupRefusal(this.#context, topic, group, '');
    if (full !== undefined) return reply(full);
    const queueIds = targets.map(({ queueId }) => queueId);
    const reservation = this.#receives.reserveAll(topic, group, queueIds);
    if (reservation === undefined) return reply(reserved);
    const untilMs = this.#context.clock() + timeoutMs;
    this.#waiting.add({ group, topic, targets, reservation, untilMs, reply });
    return this.tick();
  }

  /** Starts each waiting reset once no receive is using its queues, and refuses the resets that have waited too long. */
  tick(): void {
    this.#endFences(this.#context.clock());
    for (const reset of this.#waiting) {
      const isFree = reset.reservation.isFree();
      if (!isFree && this.#context.clock() < reset.untilMs) continue;
      this.#waiting.delete(reset);
      if (isFree) this.#begin(reset);
      else this.#end(reset, overloaded);
    }
  }

  resign(): void {
    for (const reset of this.#waiting) this.#end(reset, notLeader);
    this.#waiting.clear();
    this.#endFences(Infinity);
  }

  #endFences(nowMs: number): void {
    for (const fence of this.#fenced) {
      if (fence.untilMs > nowMs) continue;
      this.#fenced.delete(fence);
      fence.end();
    }
  }

  /**
   * Starts a reset by blocking lease changes and proposing a no-op command. Once the no-op is applied, every lease change that was
   * in flight has been applied too.
   */
  #begin(reset: Reset): void {
    const { group, topic } = reset;
    // Look up the progress again, because the consumer group may have started consuming in the meantime.
    const targets = reset.targets.map((target) => ({
      ...target,
      progress: topic.progress(group, target.queueId),
    }));
    const begun = { ...reset, targets };
    for (const { progress } of targets) if (progress !== undefined) this.#context.resetting.add(progress);
    const ref = { group, topic: topic.config.name, queueId: targets[0]?.queueId ?? 0 };
    const last = commandWork({
      bytes: 256,
      encode: () => encodeCommand({ kind: 'ack', ...ref, entries: [] }),
      applied: () => this.#move(begun),
      failed: (outcome) => this.#end(begun, outcome),
    });
    this.#context.workQueue.submit(last);
  }

  #move(reset: Reset): void {
    const { topic } = reset;
    // A trim that was in flight when the reset began may have deleted the messages at the targets.
    const targets = reset.targets.map((target) => ({
      ...target,
      queueOffset: Math.max(target.queueOffset, topic.trimmedTo(target.queueId)),
    }));
    let changes = changesOf(topic, targets);
    let count = 0;
    const skipped = (): Discard => ({
      topic: topic.config.name,
      reader: reset.group,
      reason: 'deleted',
      count,
    });
    const mayBePrefetched = targets.some(({ progress }) =>
      [...(progress?.leases.active.values() ?? [])].some(({ attemptId }) => attemptId !== ''),
    );
    const end = (): void => this.#end(reset, done(changes));
    const fence = (): void =>
      void this.#fenced.add({ untilMs: this.#context.clock() + leaseLimits.afterResetMs, end });
    const filters = filtersAfterReset(reset);
    const work: Work = {
      bytes: targets.reduce(
        (sum, { progress }) => sum + 512 + (progress?.leases.active.size ?? 0) * 16,
        topic.queueIds.length * 256 + (filters?.length ?? 0),
      ),
      emit: (draft) => {
        changes = changesOf(topic, targets);
        count = this.#countSkipped(reset);
        const isSeen = targets.every((target) =>
          isAsSeen(this.#context, { topic, group: reset.group, ...target, ...from(target) }),
        );
        if (isSeen) {
          this.#beginOthers(draft, reset);
          for (const target of targets) this.#addMove(draft, reset, target);
          if (filters !== undefined) addRecord(draft, filters);
        } else this.#end(reset, gone);
        return isSeen;
      },
      applied: () => {
        this.#context.discards.record(skipped());
        return mayBePrefetched ? fence() : end();
      },
      failed: (outcome) => {
        this.#context.discards.recordIfUnknown(outcome, [skipped()]);
        this.#end(reset, outcome);
      },
    };
    if (work.bytes > this.#context.limits.maxEntryBytes / 2) this.#end(reset, tooManyLeases);
    else this.#context.workQueue.submit(this.#context.changeIds.once(reset.reply, work));
  }

  /** Counts the unacknowledged messages below the targets. A new consumer group has no backlog to skip. */
  #countSkipped({ topic, group, targets }: Reset): number {
    if (!topic.groups.has(group)) return 0;
    let count = 0;
    for (const { queueId, queueOffset, progress } of targets) {
      const first = minOffset(topic, this.#context.queues, queueId);
      count += Math.max(0, queueOffset - Math.max(first, progress?.next ?? first));
      count += progress?.countUnfinished(first, queueOffset) ?? 0;
    }
    return count;
  }

  /**
   * Sets the start offsets of the queues that a reset does not name, if the consumer group is new and is configured to start at
   * the latest message. After the reset, the consumer group no longer counts as new. Without start offsets, it would consume
   * those queues from their first message.
   */
  #beginOthers(draft: DraftBuilder, { topic, group, targets }: Reset): void {
    if (topic.groups.has(group)) return;
    const named = new Set(targets.map(({ queueId }) => queueId));
    for (const queueId of skippedQueues(this.#context, { topic, group }))
      if (!named.has(queueId)) addBeginning(draft, { topic, group }, queueId, topic.maxOffset(queueId));
  }

  #addMove(draft: DraftBuilder, reset: Reset, target: Target): void {
    const { topic, group } = reset;
    const { queueId, queueOffset: offset, progress } = target;
    if (progress?.finishedAhead !== undefined)
      addRecord(draft, encodeCommand({ kind: 'forgetFinished', ...progress.ref }));
    const isRunning = this.#context.classicActivity.isActive(topic, group);
    if (!isRunning && (progress?.mode ?? 'leases') === 'leases') return addMove(draft, reset, target);
    return addRecord(
      draft,
      encodeCommand(setOffset(topic, { group, queueId, offset }, isRunning ? 'fence' : 'reset')),
    );
  }

  #end({ targets, reservation, reply, topic, group }: Reset, outcome: Outcome<readonly ResetQueue[]>): void {
    this.#context.barriers.forget(topic, group);
    for (const { progress } of targets) if (progress !== undefined) this.#context.resetting.delete(progress);
    reservation.release();
    reply(outcome);
  }
}

const tooManyLeases = refused(
  'LIMIT_EXCEEDED',
  'the consumer group has too many unacknowledged messages to reset in one log entry; reset its queues one by one',
);

/** Encodes the command that keeps a consumer group's filters, but forgets what they have skipped. */
function filtersAfterReset({ topic, group }: Reset): Buffer | undefined {
  const old = topic.filtersOf(group);
  return (
    old &&
    encodeCommand({
      kind: 'setFilters',
      group,
      topic: topic.config.name,
      value: { ...old, from: [], missed: undefined },
    })
  );
}

function faultOf(topic: TopicState, positions: GroupReset['positions']): string | undefined {
  const { name } = topic.config;
  const wrong = positions.find(({ queueId }) => !topic.has(queueId));
  if (wrong !== undefined) return `topic ${name} has no queue ${wrong.queueId}`;
  if (positions.length === 0) return 'the request must specify at least one queue';
  const isTwice = new Set(positions.map(({ queueId }) => queueId)).size < positions.length;
  return isTwice ? 'the request lists a queue twice' : undefined;
}

/**
 * Returns the consumer group's next offset before the reset. If the consumer group has no progress on the queue, returns the
 * reset's target offset.
 */
function from({ progress, queueOffset }: Target): { readonly fromNext: number } {
  return { fromNext: progress?.next ?? queueOffset };
}

function changesOf(topic: TopicState, targets: readonly Target[]): readonly ResetQueue[] {
  return targets.map(({ queueId, queueOffset, progress }) => ({
    queueId,
    before: progress?.committed ?? topic.baseOffset(queueId),
    after: queueOffset,
  }));
}

function addMove(
  draft: DraftBuilder,
  { group, topic }: Pick<Reset, 'group' | 'topic'>,
  target: Target,
): void {
  const { queueId, queueOffset, progress } = target;
  const ref = { group, topic: topic.config.name, queueId };
  const entries = [...(progress?.leases.active ?? [])].flatMap(([offset, { generation }]) => [
    offset,
    generation,
  ]);
  if (entries.length > 0) addRecord(draft, encodeCommand({ kind: 'ack', ...ref, entries }));
  if (progress !== undefined && (progress.leases.parked.size > 0 || progress.deferred !== undefined))
    addRecord(draft, encodeCommand({ kind: 'clearParked', ...ref }));
  const kind = isOrdered(topic.config.type) ? 'leaseFifo' : 'lease';
  const span = { next: queueOffset, deadlineMs: draft.nowMs, ...from(target) };
  addRecord(draft, encodeCommand(setNextOffset(kind, ref, span)));
}
