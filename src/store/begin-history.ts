import { claimsTopic } from '../model/sessions/claims.ts';
import { encodeStaleIds, maxPacketId, sessionField } from '../model/mqtt/session-fields.ts';
import type { Random } from '../runtime/random.ts';
import type { ArchiveTable } from './archive/archive-table.ts';
import { encodeCommand } from './commands/commands.ts';
import type { BeginHistoryCommand, RestoredArchive } from './commands/recovery.ts';
import type { QueueProgress } from './consumers/progress.ts';
import type { SessionTable } from './sessions/session-table.ts';
import type { TopicTable } from './topics/topic-table.ts';
import type { TopicState } from './topics/topics.ts';

/*
 * A history is the life of a log between two restores or forced recoveries. A new history continues from a prefix of the previous
 * one, so it assigns the offsets of the lost messages again, while clients that kept running still remember them.
 */

interface HistoryState {
  generation: number;
  readonly lastTimestampMs: number;
  readonly timeline: { readonly offsetMs: number };
  readonly topics: TopicTable;
  readonly sessions: SessionTable;
  readonly archive: ArchiveTable;
  readonly dirtyTopics: Set<TopicState>;
  readonly dirtyProgress: Set<QueueProgress>;
}

/** Exceeds the number of lease commands that a lost history can plausibly have had, and leaves room for 4,000 recoveries. */
const lowestId = 2 ** 40;

/** Encodes the command that begins a history. Its id is random, because two restores of one backup get the same Raft epoch. */
export function newHistoryRecord(random: Random, restored?: RestoredArchive): Buffer {
  return encodeCommand({ kind: 'beginHistory', id: lowestId + random.nextU32() * 256, restored });
}

/** Ensures that nothing that clients remember from the lost history affects a new message (S48). */
export function beginHistory(
  state: HistoryState,
  { id, restored }: BeginHistoryCommand,
  writtenMs: number,
): void {
  // No leader has written this entry, so its time may be far behind the log's.
  const beganMs = Math.max(writtenMs, state.lastTimestampMs + state.timeline.offsetMs);
  state.topics.history = { id, beganMs };
  // With a fixed increment, two restores of one backup would issue the same receipt handles.
  state.generation += id;
  for (const topic of state.topics.all()) {
    topic.beginHistory();
    state.dirtyTopics.add(topic);
    for (const progress of [...topic.groups.values()].flat()) {
      if (progress === undefined) continue;
      progress.beginHistory();
      state.dirtyProgress.add(progress);
    }
  }
  closeSessions(state.sessions, beganMs);
  state.archive.beginHistory(restored);
}

/** Disconnects all sessions, because their holders' positions and marks are offsets of the lost history. */
function closeSessions(sessions: SessionTable, nowMs: number): void {
  const rows = [...sessions.topics()].flatMap((topic) => [...sessions.of(topic).values()]);
  const fields: (Buffer | undefined)[] = [];
  // An MQTT client may have released its QoS 2 packet ids since. A new message with such an id must not count as a duplicate.
  fields[sessionField.incoming] = Buffer.alloc(0);
  // The client may also hold any of the broker's packet ids.
  fields[sessionField.staleIds] = encodeStaleIds(maxPacketId);
  for (const { topic, name, holder } of rows) {
    if (holder !== '') sessions.apply({ kind: 'closeSession', topic, name }, nowMs);
    if (topic !== claimsTopic) sessions.apply({ kind: 'changeSession', topic, name, fields }, nowMs);
  }
}
