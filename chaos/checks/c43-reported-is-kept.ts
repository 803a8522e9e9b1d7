import { nameOf } from './c42-point-in-time.ts';
import { clockSlackNs, ViolationList, type HistoryCheck } from './check.ts';
import type { Facts } from './facts.ts';
import type { Failover } from './failover-losses.ts';
import { hasExpired, type RecordedRestore } from './recovery-facts.ts';

/**
 * After a restore or a site failover, the log is a prefix that includes everything that was reported as archived or replicated.
 * `broker rejoin` saves every acknowledged message that a failover lost.
 */
export const reportedIsKept: HistoryCheck = {
  id: 'C43',
  title: 'whatever was reported as archived or replicated survives',
  run(facts) {
    const list = new ViolationList();
    const { failovers, recovery } = facts;
    for (const report of recovery.safePoints) judgeReport(report, list);
    const restores = recovery.restores.filter((restore) => restore.at === undefined && !hasExpired(restore));
    for (const restore of restores) judgeRestore(facts, restore, list);
    for (const failover of failovers) judgeFailover(facts, failover, list);
    return list.result({
      reports: recovery.safePoints.length,
      restores: restores.length,
      failovers: failovers.length,
    });
  },
};

function judgeReport(report: Facts['recovery']['safePoints'][number], list: ViolationList): void {
  const { source, position = 0, covered = position, error, event } = report;
  if (error !== undefined) list.add(`${source} found damage: ${error}`, [event]);
  if (covered < position)
    list.add(`${source} reports the log up to ${position}, but the archive has a hole at ${covered}`, [
      event,
    ]);
}

function judgeRestore(facts: Facts, restore: RecordedRestore, list: ViolationList): void {
  const { startedAt, position = 0, error, event } = restore;
  const add = (text: string, report: { readonly event: number }): void =>
    list.add(`${nameOf(restore)} ${text}`, [report.event, event]);
  const byPosition = facts.recovery.strongest('archive', 'position', startedAt);
  if (byPosition !== undefined && position < byPosition.value) {
    const outcome = error === undefined ? `ends at ${position}` : 'failed';
    add(`${outcome}, but ${byPosition.source} reported the log up to ${byPosition.value}`, byPosition);
  }
  const byTime = facts.recovery.strongest('archive', 'until', startedAt);
  if (byTime === undefined) return;
  const ends = new Map(restore.queues.map(({ k, end }) => [k, end]));
  for (const { value, at, time } of facts.acknowledged())
    if (time < byTime.value - clockSlackNs && at.offset >= (ends.get(at.queue) ?? Infinity))
      add(`lacks ${value}, which ${byTime.source} reported as archived`, byTime);
}

function judgeFailover({ recovery }: Facts, failover: Failover, list: ViolationList): void {
  const { at, divergedAt, lostSends, event } = failover;
  if (divergedAt !== undefined)
    list.add(`the new site's log is not a prefix of the old one, because entry ${divergedAt} differs`, [
      event,
    ]);
  const saved = new Set(failover.saved);
  const report = recovery.strongest('standby', 'until', at);
  for (const send of lostSends)
    for (const value of send.values) {
      if (!saved.has(value))
        list.add(`the failover lost ${value}, and no rejoin saved it`, [send.event, event]);
      if (report !== undefined && send.time < report.value - clockSlackNs)
        list.add(`the failover lost ${value}, which ${report.source} reported as replicated`, [
          send.event,
          report.event,
        ]);
    }
}
