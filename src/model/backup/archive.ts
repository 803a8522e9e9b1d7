import type { Reader, Writer } from '../../bytes/bytes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Outcome } from '../../errors/outcome.ts';

/** The folder of one history in an archive. */
export interface HistoryPlace {
  readonly cluster: string;
  readonly group: string;
  readonly id: string;
}

/** A history that a broker group writes to an archive, or whose archived messages it has inherited. */
export interface ArchivedHistory extends HistoryPlace {
  readonly url: string;
  /** Whether the broker group may delete the history's objects, because it wrote them or has taken them over (S76). */
  readonly isOwned: boolean;
}

/** The offsets [from, to) of a queue, whose messages are in the folder of `history`. */
export interface ArchivedRange {
  readonly history: ArchivedHistory;
  readonly topic: string;
  readonly queueId: number;
  readonly from: number;
  readonly to: number;
}

/** What a leader reports about its archive. */
export interface ArchiveStatus {
  readonly url: string;
  /** The age of the oldest committed entry that is not archived yet, or 0 if there is none. */
  readonly lagMs: number;
  /** The approximate size of the retained messages that have moved to the archive. */
  readonly bytes: number;
}

/** Every entry about the archive in `BrokerStatus.problems` starts with this text. Clients select their advice by it. */
export const archiveProblem = 'its archive';

/** A leader reports this problem from the moment that a gap arises until it has uploaded a base after the gap. */
export const archiveGapProblem: string = `${archiveProblem} has a gap, because the disk filled up faster than the log was uploaded; a restore stops before the gap until the leader has uploaded the remaining log and a new base`;

/** Brokers recognize each other's refusals by this text. */
const unavailableText = 'the archive is unavailable';

/** Every front retries OVERLOADED while its client waits. */
export function archiveUnavailable(reason: string): FlotillaError {
  return new FlotillaError('OVERLOADED', `${unavailableText}: ${reason}`);
}

/** Whether the leader refused a request because it cannot read a message. That may last for hours, and affects no other message. */
export function isUnreadable(outcome: Outcome<unknown>): boolean {
  if (outcome.kind !== 'refused') return false;
  return (
    outcome.code === 'DATA_CORRUPT' ||
    (outcome.code === 'OVERLOADED' && outcome.message.includes(unavailableText))
  );
}

export function writeHistory(writer: Writer, { id, url, cluster, group, isOwned }: ArchivedHistory): Writer {
  return writer.string(id).string(url).string(cluster).string(group).u8(Number(isOwned));
}

export function readHistory(reader: Reader): ArchivedHistory {
  const [id, url, cluster, group] = [reader.string(), reader.string(), reader.string(), reader.string()];
  return { id, url, cluster, group, isOwned: reader.u8() === 1 };
}

export function writeHistories(writer: Writer, histories: readonly ArchivedHistory[]): void {
  writer.varint(histories.length);
  for (const history of histories) writeHistory(writer, history);
}

export function readHistories(reader: Reader): ArchivedHistory[] {
  return Array.from({ length: reader.count(5) }, () => readHistory(reader));
}
