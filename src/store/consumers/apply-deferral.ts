import type { DeferralCommand } from '../commands/offsets.ts';
import { DeferredRanges } from './deferred-ranges.ts';
import { GroupOwners } from './group-owners.ts';
import { noMessageGroup, resumedLease, sharing } from './lease.ts';
import type { QueueProgress } from './progress.ts';

/**
 * Defers or resumes a range. Either command may be outdated, so it affects only the offsets that are still new or still deferred.
 * @param first the queue's first retained offset, below which resumed messages are dropped
 */
export function applyDeferral(
  progress: QueueProgress,
  command: DeferralCommand,
  generation: number,
  first: number,
): void {
  if (command.kind === 'resumeRange') return resume(progress, command, generation, first);
  if (command.from !== progress.next) return;
  const added = { from: command.from, to: command.to };
  progress.deferred = DeferredRanges.of([...(progress.deferred?.ranges ?? []), added]);
  progress.next = command.to;
  progress.skipFinished();
}

function resume(
  progress: QueueProgress,
  { from, to, members }: Extract<DeferralCommand, { kind: 'resumeRange' }>,
  generation: number,
  first: number,
): void {
  const { deferred } = progress;
  if (deferred === undefined) return;
  const grant = sharing((_attempt, messageGroup) => ({ ...resumedLease, generation, messageGroup }));
  const groups = new Map<number | undefined, number | undefined>();
  for (let at = 0; at < members.length; at += 2) groups.set(members[at], members[at + 1]);
  for (let offset = Math.max(from, first); offset < to; offset++) {
    const messageGroup = groups.get(offset);
    if (deferred.has(offset)) progress.restoreLease(offset, grant(0, messageGroup ?? noMessageGroup));
  }
  progress.deferred = deferred.without({ from, to });
  if (members.length > 0) progress.owners ??= new GroupOwners();
  progress.rewinds += 1;
  progress.nextExpiryMs = 0;
}
