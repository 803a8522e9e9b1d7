import type { LeaderContext } from '../context.ts';
import { recheckMs } from '../leases/due-leases.ts';
import { barrierRecheckMs } from './passed-barriers.ts';
import type { GroupReceives } from './group-receives.ts';

/** Returns when the passage of time alone may next give a consumer group messages, after a pump that started at `nowMs`. */
export function wakeTimeOf(context: LeaderContext, receives: GroupReceives, nowMs: number): number {
  const { topic, group } = receives;
  if (context.state.groups.isPaused(group)) return Infinity;
  let atMs =
    topic.barriers.isEmpty && context.unreadable.isEmpty ? Infinity : nowMs + probeMs(context, receives);
  for (const progress of topic.groups.get(group) ?? []) {
    if (progress === undefined || progress.leases.size === 0) continue;
    // An expired lease remains if no waiting request may take it. Its message may still have to be dead-lettered.
    const { nextExpiryMs } = progress;
    atMs = Math.min(atMs, nextExpiryMs > nowMs ? nextExpiryMs : nowMs + recheckMs);
    // Other topics and consumer groups can free the retry quota.
    if (context.parking.isAtQuota(progress)) atMs = Math.min(atMs, nowMs + recheckMs);
  }
  return atMs;
}

/** The leader keeps querying former owners and the archive only while a consumer group keeps asking for their messages. */
function probeMs({ unreadable }: LeaderContext, { topic, group }: GroupReceives): number {
  const isHeldBack = (queueId: number): boolean => {
    const [progress, end] = [topic.progress(group, queueId), topic.maxOffset(queueId)];
    if (topic.barriers.of(queueId).length > 0) return (progress?.committed ?? 0) < end;
    return (progress?.next ?? 0) < end && unreadable.of({ topic: topic.config.name, queueId }).length > 0;
  };
  return topic.queueIds.some(isHeldBack) ? barrierRecheckMs : Infinity;
}
