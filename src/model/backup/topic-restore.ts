// A topic restore appends the archived messages of a topic (the source) to a topic of the running cluster (the target).
import type { Reader, Writer } from '../../bytes/bytes.ts';
import { command } from '../../errors/command.ts';
import type { ArchivedHistory } from './archive.ts';
import type { TopicConfig } from '../topics.ts';

/** The decisions that must not change when a restore resumes. */
export interface RestorePlan {
  /** The source topic. */
  readonly topic: string;
  readonly atMs: number;
  /** The broker groups that store the messages. For a FIFO topic, the list names the owner of each queue. */
  readonly owners: readonly string[];
  /** Whether the target refuses sends until the copy is complete, so that they cannot overtake restored FIFO messages. */
  readonly holdsSends: boolean;
  /** Whether only the retained MQTT messages are restored, because subscribers would receive all others again. */
  readonly isRetainedOnly: boolean;
}

/** How much of one source broker group's messages has been copied. */
export interface RestoreCursor {
  readonly brokerGroup: string;
  /** The next offset of each queue, in queue id order. */
  readonly offsets: readonly number[];
  /** The log position below which the delayed messages and open transactions have been copied. */
  readonly pendingFrom: number;
}

/** One broker group's progress, which is stored with the target in the same log entry as the messages that it counts. */
export interface RestoreProgress extends RestorePlan {
  readonly cursors: readonly RestoreCursor[];
  readonly copied: number;
  /** The number of messages whose objects were missing or damaged. */
  readonly unreadable: number;
  readonly isDone: boolean;
}

/** What a broker group knows about the target. */
export interface RestoreTarget {
  readonly hasArchive: boolean;
  /** The failure of the store that the leader's restores are retrying, or ''. */
  readonly problem: string;
  /** The store time of the topic's latest deletion, or 0 if it is unknown. */
  readonly deletedMs: number;
  /** Whether the topic has stored a message since it was created. */
  readonly isUsed: boolean;
  readonly hasSessions: boolean;
  readonly isCopying: boolean;
  readonly progress: RestoreProgress | undefined;
  readonly config: TopicConfig | undefined;
}

/** Asks a leader to find a topic in the archive of the broker group `source`, which is its own or a retired one. */
export interface InspectionRequest {
  /** Identifies one run of the command. Its requests share their results. */
  readonly run: string;
  readonly topic: string;
  readonly atMs: number;
  readonly source: string;
  /** Whether to search the log after `atMs` for the topic's deletion. */
  readonly findsDeletion: boolean;
  /** The user who must have had a right on the archived topic. @default the caller is an administrator */
  readonly user?: string | undefined;
}

/** The `problem` of an inspection that withholds the topic from its user. Gateways compare this text, so it must not change. */
export const formerOwnerProblem = 'the user had no right on the topic at that time';

/** The CLI reads the time of the deletion from this text, so it must not change. */
export function alreadyDeletedText(topic: string, at: string, deletedAt: string): string {
  return `topic ${topic} was already deleted at ${at}; to restore its last state, pass ${command`--at ${deletedAt}`}`;
}

/** Returns the time of the deletion if the message contains `alreadyDeletedText`. */
export function deletionTimeIn(message: string): number | undefined {
  const time = /to restore its last state, pass --at (\S+Z)/.exec(message)?.[1];
  return time === undefined ? undefined : Date.parse(time);
}

/** The archived log that holds one broker group's part of the source. */
export interface RestoreSource {
  readonly history: ArchivedHistory;
  /** The last entry that was stored by the requested time. */
  readonly lastIndex: number;
}

/** One broker group's part of the source, at the requested time or just before an earlier deletion. */
export interface ArchivedPart extends RestoreSource {
  /** The store time of the topic's deletion, or 0 if none was found. */
  readonly deletedMs: number;
  readonly messages: number;
  readonly pending: number;
  readonly retained: number;
  readonly sessions: number;
  readonly hasSessions: boolean;
  readonly groups: readonly string[];
  /** Describes the objects that are missing. */
  readonly missing: readonly string[];
  readonly config: TopicConfig;
}

export interface Inspection {
  readonly isComplete: boolean;
  readonly readBytes: number;
  /** Why the broker group cannot be restored to the requested time, or ''. */
  readonly problem: string;
  /** The cluster's broker groups whose archives reach the requested time, including retired ones. */
  readonly archivedGroups: readonly string[];
  readonly part: ArchivedPart | undefined;
}

/** Asks a leader to start or resume its part of a restore. */
export interface CopyRequest {
  readonly run: string;
  readonly target: string;
  readonly plan: RestorePlan;
  readonly sources: readonly RestoreSource[];
  /** The source's consumer groups whose progress the caller may not copy. @default none */
  readonly withheldGroups?: readonly string[] | undefined;
}

export function writeRestorePlan(writer: Writer, plan: RestorePlan): void {
  writer.string(plan.topic).varint(plan.atMs).varint(plan.owners.length);
  for (const owner of plan.owners) writer.string(owner);
  writer.u8(Number(plan.holdsSends)).u8(Number(plan.isRetainedOnly));
}

export function readRestorePlan(reader: Reader): RestorePlan {
  return {
    topic: reader.string(),
    atMs: reader.varint(),
    owners: Array.from({ length: reader.count(1) }, () => reader.string()),
    holdsSends: reader.u8() === 1,
    isRetainedOnly: reader.u8() === 1,
  };
}

export function writeRestoreProgress(writer: Writer, progress: RestoreProgress): void {
  writeRestorePlan(writer, progress);
  writer.varint(progress.cursors.length);
  for (const { brokerGroup, offsets, pendingFrom } of progress.cursors)
    writer.string(brokerGroup).varint(offsets.length).varints(offsets).varint(pendingFrom);
  writer.varint(progress.copied).varint(progress.unreadable).u8(Number(progress.isDone));
}

export function readRestoreProgress(reader: Reader): RestoreProgress {
  return {
    ...readRestorePlan(reader),
    cursors: Array.from({ length: reader.count(3) }, () => ({
      brokerGroup: reader.string(),
      offsets: Array.from({ length: reader.count(1) }, () => reader.varint()),
      pendingFrom: reader.varint(),
    })),
    copied: reader.varint(),
    unreadable: reader.varint(),
    isDone: reader.u8() === 1,
  };
}
