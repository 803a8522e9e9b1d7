import type { QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { maxAttemptsOf } from './attempt-limit.ts';
import { expiredInOrder } from './message-order.ts';
import { isOrdered } from '../../../model/topics.ts';
import { DueLeases, recheckMs } from './due-leases.ts';

interface Search {
  readonly topic: TopicState;
  readonly progress: QueueProgress;
  readonly max: number;
  readonly isOnePerGroup?: boolean | undefined;
}

/**
 * Returns the offsets of expired leases, whose messages may be redelivered. Messages that have used all their attempts are
 * reported to `onExhausted` instead, and unreadable messages are omitted.
 */
export function findExpiredLeases(context: LeaderContext, search: Search): number[] {
  const { topic, progress, max, isOnePerGroup = false } = search;
  const nowMs = context.clock();
  if (progress.leases.size === 0 || progress.nextExpiryMs > nowMs) return [];
  const { clients, crashes } = context;
  const maxAttempts = maxAttemptsOf(context.state, topic, progress.ref.group);
  const exhausted = (offset: number): void => context.onExhausted(topic, progress, offset);
  const isUnreadable = (offset: number): boolean => context.unreadable.has(progress.ref, offset);
  const due = new DueLeases(context, search, nowMs);
  if (isOrdered(topic.config.type))
    return expiredInOrder(progress, due, {
      max,
      isOnePerGroup,
      nowMs,
      clients,
      crashes,
      maxAttempts,
      exhausted,
      isUnreadable,
    });
  const offsets: number[] = [];
  let earliest = due.nextDueMs;
  for (const [offset, lease] of due) {
    const end = clients.leaseEnd(lease);
    if (end > nowMs) {
      earliest = Math.min(earliest, end);
      continue;
    }
    const isExhausted = crashes.isExhausted(lease, maxAttempts);
    const mustWait = isExhausted || isUnreadable(offset);
    earliest = Math.min(earliest, mustWait ? nowMs + recheckMs : end);
    if (isExhausted) exhausted(offset);
    if (mustWait) continue;
    offsets.push(offset);
    if (offsets.length === max) return offsets;
  }
  progress.nextExpiryMs = earliest;
  return offsets;
}
