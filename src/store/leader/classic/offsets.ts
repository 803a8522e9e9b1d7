import { done, type Outcome } from '../../../errors/outcome.ts';
import {
  classicLimits,
  type GroupQueue,
  type OffsetCommit,
  type PullRequest,
  type StoredOffset,
} from '../../../model/classic/queues.ts';
import { groupOfRetries, isPerBrokerGroup } from '../../../model/resource-key.ts';
import type { Reply } from '../../api.ts';
import type { SetOffsetCommand } from '../../commands/classic.ts';
import type { QueueRef } from '../../commands/leases.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic } from '../refusals.ts';
import type { LookupProcessor } from './lookups.ts';
import { LostOffsets } from './lost-offsets.ts';
import { mayWriteProgress, classicWork } from './write-commands.ts';
import type { ByUser } from '../../../model/quotas.ts';
import { QuotaAdmission } from '../quota-admission.ts';

/** Builds the command that sets a consumer group's offset on one queue. */
export function setOffset(
  topic: TopicState,
  { group, queueId, offset }: { readonly group: string; readonly queueId: number; readonly offset: number },
  reason: SetOffsetCommand['reason'],
): SetOffsetCommand {
  const before =
    topic.progress(group, queueId)?.committed ?? (reason === 'begin' ? offset : topic.baseOffset(queueId));
  return { kind: 'setOffset', reason, group, topic: topic.config.name, queueId, before, offset };
}

interface CommitEffect {
  readonly reason: SetOffsetCommand['reason'];
  readonly to: number;
  readonly problem: string;
}

function refKey({ topic, group, queueId }: QueueRef): string {
  return `${topic}/${group}/${queueId}`;
}

/**
 * Stores and returns the offsets of classic consumer groups. An offset is the same progress that leases advance, so lag, retention
 * and ordering barriers work alike for both kinds of consumer.
 */
export class OffsetProcessor {
  readonly lost: LostOffsets;
  readonly #context: LeaderContext;
  readonly #lookups: LookupProcessor;
  /** The fenced queues for which an `unfence` command is in flight. */
  readonly #unfencing = new Set<QueueProgress>();
  /** The number of commits in flight, by `refKey`. A queue's applied offset is its newest one only if the queue is not listed. */
  readonly #writing = new Map<string, number>();
  /** For a queue that has leases, the lowest offset that its running classic consumers have pulled. */
  readonly #replayedFrom = new WeakMap<QueueProgress, number>();

  constructor(context: LeaderContext, lookups: LookupProcessor) {
    this.#context = context;
    this.#lookups = lookups;
    this.lost = new LostOffsets(context);
  }

  /** Stores offsets. Replies with the reason for which each one was ignored, or '' if it was stored. */
  commit(commits: readonly ByUser<OffsetCommit>[], reply: Reply<readonly string[]>): void {
    for (const commit of commits) this.#noteActivity(commit);
    const commands: SetOffsetCommand[] = [];
    const admission = new QuotaAdmission(this.#context);
    let problems: readonly string[] = [];
    const end = (outcome: Outcome<readonly string[]>): void => {
      for (const command of commands) this.#countWriting(command, -1);
      reply(outcome);
    };
    const work = classicWork({
      count: commits.length,
      build: () => {
        problems = commits.map((commit) => this.#overQuota(commit, admission) ?? this.#add(commit, commands));
        return commands;
      },
      applied: () => {
        // The commit may have created the progress in which activity is recorded.
        for (const commit of commands) this.#noteActivity(commit);
        end(done(problems));
      },
      failed: end,
    });
    this.#context.workQueue.submit(admission.around(work));
  }

  #overQuota(
    { topic: name, group, user }: ByUser<OffsetCommit>,
    admission: QuotaAdmission,
  ): string | undefined {
    const topic = this.#context.state.topics.get(name);
    return topic === undefined || admission.admitsGroup(topic, group, user)
      ? undefined
      : admission.refusal?.message;
  }

  #add({ group, topic: name, queue, offset: given }: OffsetCommit, commands: SetOffsetCommand[]): string {
    const topic = mayWriteProgress(this.#context, name, group)
      ? this.#context.state.topics.get(name)
      : undefined;
    // Consumers commit offset 0 on a retry topic before the first retry has created the topic.
    if (topic === undefined) return groupOfRetries(name) === undefined ? `topic ${name} does not exist` : '';
    const queueId = topic.firstQueue + queue;
    if (!topic.has(queueId)) return `topic ${name} has no queue ${queue}`;
    // Clamping such an offset to the end of the queue would skip the whole backlog.
    if (given > topic.maxOffset(queueId)) return `offset ${given} is beyond the end of the queue`;
    const progress = topic.progress(group, queueId);
    if (this.fencedAt(progress) !== undefined)
      return `consumer group ${group} was reset or restored, and its consumers have not followed yet`;
    const offset = Math.max(given, topic.baseOffset(queueId));
    if (this.#isStored(progress, offset)) return '';
    const { reason, to, problem } = this.#effectOf(topic, { group, topic: name, queue, offset });
    const command = setOffset(topic, { group, queueId, offset: to }, reason);
    commands.push(command);
    this.#countWriting(command, 1);
    return problem;
  }

  /** Decides whether to store a commit, or to move its consumer back because it would skip messages. */
  #effectOf(topic: TopicState, commit: OffsetCommit): CommitEffect {
    const { group, queue, offset } = commit;
    const safe = this.lost.rewindTo(topic, commit);
    if (safe !== undefined) {
      const problem = `offset ${offset} may predate a restore or recovery; use flotilla group reset to set it`;
      return { reason: 'restore', to: Math.min(safe, offset), problem };
    }
    const missed = this.#firstMissed(topic.progress(group, topic.firstQueue + queue), offset);
    if (missed === undefined) return { reason: 'commit', to: offset, problem: '' };
    const problem = `gRPC consumers of group ${group} have not finished the message at offset ${missed}`;
    return { reason: 'fence', to: missed, problem };
  }

  /**
   * Returns the first leased offset that a commit would pass although no classic consumer has pulled it since. That happens if a
   * consumer returns after gRPC consumers have taken over its retries. The consumer must then go back, as after a reset.
   */
  #firstMissed(progress: QueueProgress | undefined, offset: number): number | undefined {
    if (progress === undefined || progress.isSettled) return undefined;
    const { committed } = progress;
    return offset <= committed || committed >= (this.#replayedFrom.get(progress) ?? Infinity)
      ? undefined
      : committed;
  }

  #countWriting(ref: QueueRef, change: number): void {
    const count = (this.#writing.get(refKey(ref)) ?? 0) + change;
    if (count === 0) this.#writing.delete(refKey(ref));
    else this.#writing.set(refKey(ref), count);
  }

  /** Whether a commit would change nothing. Consumers commit every 5 s even when they are idle, which must not grow the log. */
  #isStored(progress: QueueProgress | undefined, offset: number): boolean {
    return (
      progress?.mode === 'offsets' &&
      progress.next === offset &&
      progress.isSettled &&
      !this.#writing.has(refKey(progress.ref))
    );
  }

  /** Returns the offset to which a reset or restore has moved the consumer group, or undefined if the queue is not fenced. */
  fencedAt(progress: QueueProgress | undefined): number | undefined {
    return progress?.isFenced === true && !this.#unfencing.has(progress) ? progress.next : undefined;
  }

  notePull(pull: PullRequest): void {
    const topic = this.#noteActivity(pull);
    if (topic === undefined) return;
    this.unfenceIfFollowed(topic, pull);
    this.lost.noteStart(topic, pull, pull.offset);
    const progress = topic.progress(pull.group, topic.firstQueue + pull.queue);
    if (progress === undefined || progress.isSettled) return;
    this.#replayedFrom.set(progress, Math.min(pull.offset, this.#replayedFrom.get(progress) ?? Infinity));
  }

  /** Unfences the queue if the pull starts at the offset of the reset, which shows that the consumer has followed the reset. */
  unfenceIfFollowed(topic: TopicState, pull: PullRequest): void {
    const queueId = topic.firstQueue + pull.queue;
    const progress = topic.progress(pull.group, queueId);
    const fencedAt = this.fencedAt(progress);
    if (progress === undefined || fencedAt === undefined) return;
    if (pull.offset === Math.max(fencedAt, minOffset(topic, this.#context.queues, queueId)))
      this.#unfence(topic, progress);
  }

  #noteActivity({ topic: name, group }: Pick<GroupQueue, 'topic' | 'group'>): TopicState | undefined {
    const { state, classicActivity } = this.#context;
    const topic = state.topics.get(name);
    if (topic === undefined) return undefined;
    // The consumers that were running during the reset have stopped, so nothing can undo the reset any more.
    if (!classicActivity.isActive(topic, group))
      for (const progress of topic.groups.get(group) ?? []) {
        if (progress === undefined) continue;
        this.#replayedFrom.delete(progress);
        if (progress.mode === 'fenced' && !this.#unfencing.has(progress)) this.#unfence(topic, progress);
      }
    classicActivity.touch(topic, group);
    return topic;
  }

  #unfence(topic: TopicState, progress: QueueProgress): void {
    const { group, queueId } = progress.ref;
    const command = setOffset(topic, { group, queueId, offset: progress.next }, 'unfence');
    const isCurrent = (): boolean =>
      mayWriteProgress(this.#context, command.topic, group) && topic.progress(group, queueId) === progress;
    const end = (): void => {
      this.#unfencing.delete(progress);
      this.#context.wakeups.wakeConsumers(progress.ref);
    };
    this.#unfencing.add(progress);
    const work = classicWork({
      count: 1,
      build: () => (isCurrent() ? [command] : []),
      applied: end,
      failed: end,
    });
    this.#context.workQueue.submit(work);
  }

  /** Replies with the offset at which a consumer continues, after all earlier commits have been applied. */
  query(queue: ByUser<GroupQueue>, reply: Reply<StoredOffset>): void {
    const queried = this.#noteActivity(queue);
    if (queried !== undefined) this.lost.noteStart(queried, queue);
    const respond = (outcome: Outcome<StoredOffset>): void => {
      const topic = this.#context.state.topics.get(queue.topic);
      if (outcome.kind !== 'done' || outcome.value.isNew === 'no' || topic === undefined)
        return reply(outcome);
      return this.#lookups.run(reply, async () => {
        const isYoung = await this.#isYoung(topic, topic.firstQueue + queue.queue);
        return done({ ...outcome.value, offset: isYoung ? outcome.value.minOffset : undefined });
      });
    };
    const admission = new QuotaAdmission(this.#context);
    const work = classicWork({
      count: 1,
      build: () => this.#beginAtFirst(queue, admission),
      applied: () => {
        this.#noteActivity(queue);
        this.#context.reads.readTopic(queue.topic, respond, () => admission.refusal ?? this.#stored(queue));
      },
      failed: reply,
    });
    this.#context.workQueue.submit(admission.around(work));
  }

  /**
   * Builds the command that stores the start offset of a consumer group that starts at the first message. Its first commit comes
   * seconds later, but ordering barriers, resets and retention must already apply to its first pull.
   */
  #beginAtFirst(
    { group, topic: name, queue, user }: ByUser<GroupQueue>,
    admission: QuotaAdmission,
  ): SetOffsetCommand[] {
    const { state, classicClients, queues } = this.#context;
    const topic = mayWriteProgress(this.#context, name, group) ? state.topics.get(name) : undefined;
    if (topic === undefined || classicClients.startOf(group) !== 'first') return [];
    const queueId = topic.firstQueue + queue;
    if (!topic.has(queueId) || topic.progress(group, queueId) !== undefined) return [];
    if (!admission.admitsGroup(topic, group, user)) return [];
    return [setOffset(topic, { group, queueId, offset: minOffset(topic, queues, queueId) }, 'begin')];
  }

  #stored({ group, topic: name, queue }: GroupQueue): Outcome<StoredOffset> {
    const topic = this.#context.state.topics.get(name);
    if (topic === undefined)
      return groupOfRetries(name) === undefined
        ? noTopic(name)
        : done({ offset: 0, minOffset: 0, isNew: 'no' });
    const queueId = topic.firstQueue + queue;
    const lowest = minOffset(topic, this.#context.queues, queueId);
    const committed = topic.progress(group, queueId)?.committed;
    const found =
      committed === undefined ? this.#startOf(topic, group, lowest) : { offset: Math.max(committed, lowest) };
    return done({ minOffset: lowest, isNew: 'no', ...found });
  }

  /** Decides where a consumer group starts on a queue for which it has no offset. */
  #startOf(
    topic: TopicState,
    group: string,
    lowest: number,
  ): Pick<StoredOffset, 'offset'> & Partial<StoredOffset> {
    const start = isPerBrokerGroup(topic.config.name) ? 'first' : this.#context.classicClients.startOf(group);
    const others = topic.groups.get(group);
    if (start === 'time' && others?.some((progress) => progress?.mode === 'leases') !== true)
      return { offset: undefined };
    // A queue that was added after the consumer group started must be read from its first message.
    if (start === 'first' || others !== undefined) return { offset: lowest };
    return { offset: undefined, isNew: start === 'last' ? 'fromLast' : 'unknown' };
  }

  /**
   * Starts a new consumer group at the end of every queue of a topic. As in RocketMQ, the group still gets all messages of a young
   * queue, so a consumer that starts just after its producer misses nothing.
   */
  begin({ group, topic: name, user }: ByUser<Pick<GroupQueue, 'group' | 'topic'>>, reply: Reply<null>): void {
    const topic = this.#context.state.topics.get(name);
    if (topic === undefined) return this.#context.reads.read(reply, () => noTopic(name));
    const ends = topic.queueIds.map((queueId) => ({ group, queueId, offset: topic.maxOffset(queueId) }));
    const write = (outcome: Outcome<SetOffsetCommand[]>): void => {
      if (outcome.kind !== 'done') return reply(outcome);
      const isNew = (): boolean =>
        mayWriteProgress(this.#context, name, group) &&
        !topic.deleted &&
        !topic.groups.has(group) &&
        outcome.value.every(
          ({ queueId, offset }) => topic.has(queueId) && offset >= topic.baseOffset(queueId),
        );
      const admission = new QuotaAdmission(this.#context);
      const build = (): SetOffsetCommand[] =>
        isNew() && admission.admitsGroup(topic, group, user) ? outcome.value : [];
      const work = classicWork({
        count: ends.length,
        build,
        applied: () => reply(admission.refusal ?? done(null)),
        failed: reply,
      });
      this.#context.workQueue.submit(admission.around(work));
    };
    return this.#lookups.run(write, async () => {
      const commands: SetOffsetCommand[] = [];
      for (const end of ends) {
        const offset = (await this.#isYoung(topic, end.queueId)) ? topic.baseOffset(end.queueId) : end.offset;
        commands.push(setOffset(topic, { ...end, offset }, 'begin'));
      }
      return done(commands);
    });
  }

  /** Whether the queue is empty since its creation, or still has its first message and that message is recent. */
  async #isYoung(topic: TopicState, queueId: number): Promise<boolean> {
    const base = topic.baseOffset(queueId);
    if (topic.maxOffset(queueId) === base) return true;
    return (
      this.#context.time.storeMs() - (await this.#lookups.storedMs(topic, queueId, base)) <
      classicLimits.youngQueueMs
    );
  }
}
