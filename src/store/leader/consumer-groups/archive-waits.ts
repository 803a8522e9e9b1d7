import { archiveProblem } from '../../../model/backup/archive.ts';
import type { ArchiveWait } from '../../../model/groups.ts';
import { several } from '../../../model/util/figures.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { mayDefer } from '../receive/deferrals.ts';

const problemsMax = 8;

/** Lists a consumer group's unreadable messages in a topic: those that it has deferred, and those that block a queue. */
export function archiveWaitsOf(context: LeaderContext, topic: TopicState, group: string): ArchiveWait[] {
  return topic.queueIds.flatMap((queueId) => {
    const progress = topic.progress(group, queueId);
    const queue = { topic: topic.config.name, queueId };
    const offset = Math.max(progress?.next ?? 0, topic.firstOffset(queueId));
    const range = context.unreadable.of(queue).find(({ from, to }) => from <= offset && offset < to);
    const deferred = progress === undefined ? [] : deferredOf(context, progress);
    if (range === undefined) return deferred;
    const continues = (progress?.mode ?? 'leases') === 'leases' && mayDefer(context, topic, progress);
    const [messages, resetOffset] = [range.to - offset, range.to];
    return [...deferred, { ...queue, offset, messages, resetOffset, state: continues ? 'waits' : 'blocks' }];
  });
}

/** Omits the deferred messages that are only waiting for their turn, because they are readable again. */
function deferredOf({ unreadable }: LeaderContext, progress: QueueProgress): ArchiveWait[] {
  const { deferred, ref, leases, next } = progress;
  const isUnreadable = unreadable.of(ref).some(({ from, to }) => (deferred?.count(from, to) ?? 0) > 0);
  if (deferred === undefined || !isUnreadable) return [];
  const resetOffset = Math.max(Math.min(leases.first, next), deferred.ranges.at(-1)?.to ?? 0);
  const { topic, queueId } = ref;
  return [
    { topic, queueId, offset: deferred.start, messages: deferred.count(0), resetOffset, state: 'deferred' },
  ];
}

/** Describes the consumer groups that wait for the archive, for the health check. */
export function archiveWaitProblems(context: LeaderContext): string[] {
  const problems: string[] = [];
  for (const name of context.unreadable.topics) {
    const topic = context.state.topics.get(name);
    if (topic === undefined) continue;
    for (const group of topic.groups.keys()) {
      const waits = archiveWaitsOf(context, topic, group);
      if (waits.length > 0 && problems.push(problemOf(name, group, waits)) === problemsMax) return problems;
    }
  }
  return problems;
}

function problemOf(topic: string, group: string, waits: readonly ArchiveWait[]): string {
  const messages = waits.reduce((sum, wait) => sum + wait.messages, 0);
  const effect = waits.every(({ state }) => state === 'deferred')
    ? 'which continues with later messages and receives these when they return'
    : 'whose later messages in the same queue wait for them';
  return `${archiveProblem} cannot provide ${several(messages, 'message')} of topic ${topic} to consumer group ${group}, ${effect}`;
}
