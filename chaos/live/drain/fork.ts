import type { Fork } from '../../history/recovery-events.ts';
import type { LoggedBatch } from './disk-log.ts';

/** Compares the logs that a lost site left on its disks with the log that the other site continued. */
export function forkOf(
  oldLogs: readonly (readonly LoggedBatch[])[],
  newLog: readonly LoggedBatch[],
): Pick<Fork, 'lost' | 'divergedAt'> {
  const kept = new Map(newLog.map((batch) => [batch.index, batch]));
  const lostBatches = oldLogs.flat().filter(({ index, chain }) => kept.get(index)?.chain !== chain);
  const messages = lostBatches.flatMap((batch) => batch.messages());
  const lost = [...new Map(messages.map((each) => [`${each.value} ${each.queueOffset}`, each])).values()];

  const lastOldTerm = Math.max(...oldLogs.map((log) => log.at(-1)?.term ?? 0));
  const isReplaced = ({ index, chain }: LoggedBatch): boolean => {
    const other = kept.get(index);
    return other !== undefined && other.chain !== chain && other.term <= lastOldTerm;
  };
  const committed = oldLogs.flatMap((log) =>
    log.filter(({ index }) => index <= (log.at(-1)?.commitAtAppend ?? 0)),
  );
  return {
    lost: { v: lost.map(({ value }) => value), off: lost.map(({ queueOffset }) => queueOffset) },
    divergedAt: committed.find(isReplaced)?.index,
  };
}
