import { batchHeader, recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import { assert, toError } from '../../errors/flotilla-error.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { decodeCommand, type Command } from '../commands/commands.ts';
import { defaultLimits } from '../limits.ts';
import { ReplicatedState } from '../state.ts';
import { noQueues } from './no-queues.ts';
import { blankRecord, recordAt } from './skipped-records.ts';

/** A record that cannot be applied. If its size is wrong, the failure covers the rest of its entry. */
export interface FailedRecord {
  readonly first: number;
  readonly last: number;
  readonly position: number;
  readonly record: Buffer;
  readonly reason: string;
}

/** A replicated state in memory that collects the records which it cannot apply, and continues without them. */
export class TrialState extends ReplicatedState {
  /** The topics that lack a skipped message, so that their queues end earlier than the leader assumed. */
  readonly #shortened = new Set<string>();
  #failed: FailedRecord[] = [];

  constructor() {
    super(noQueues, defaultLimits.dedupWindow);
  }

  /** @param masked the entry without the records that are already skipped */
  attempt(entry: BatchInfo, masked: BatchInfo): readonly FailedRecord[] {
    if (masked !== entry)
      for (const { at, record } of recordsOf(entry))
        if (record !== undefined && masked.data[at + recordPrefix.kind] !== record[recordPrefix.kind])
          this.#noteSkipped(record);
    this.#failed = [];
    this.apply(masked);
    return this.#failed;
  }

  protected override applyRecords(entry: BatchInfo): void {
    for (const { i, at, record } of recordsOf(entry)) {
      const reason =
        record === undefined ? 'the record has a wrong size' : this.#tryRecord(entry, at, record);
      if (reason === undefined) continue;
      this.#failed.push({
        first: i,
        last: record === undefined ? entry.recordCount - 1 : i,
        position: entry.offset + at,
        record: record ?? entry.data.subarray(at),
        reason,
      });
    }
  }

  /** Returns the reason if the record fails. */
  #tryRecord(entry: BatchInfo, at: number, record: Buffer): string | undefined {
    try {
      if (this.#shortened.size > 0 && record[recordPrefix.kind] === recordKind.command)
        assert(!this.#passesEnd(decodeCommand(record, 0)), 'the command refers to a skipped message');
      this.applyRecord(entry, at, record.length);
      return undefined;
    } catch (error) {
      this.#noteSkipped(record);
      const data = Buffer.from(record);
      blankRecord(data);
      this.applyRecord({ ...entry, data }, 0, data.length);
      return toError(error).message;
    }
  }

  #noteSkipped(record: Buffer): void {
    if (record[recordPrefix.kind] !== recordKind.command && record.length > messageRecord.fixedBytes)
      this.#shortened.add(messageView.topic(record, 0));
  }

  /** New messages reuse the offsets of skipped ones, so a consumer that moved beyond a queue's end would never receive them. */
  #passesEnd(command: Command): boolean {
    if (command.kind === 'trimTopic')
      return command.firstOffsets.some(({ queueId, offset }) => offset > this.#end(command.name, queueId));
    if (!('topic' in command)) return false;
    return reachOf(command) > this.#end(command.topic, 'queueId' in command ? command.queueId : undefined);
  }

  #end(name: string, queueId: number | undefined): number {
    const topic = this.#shortened.has(name) ? this.topics.get(name) : undefined;
    return topic?.maxOffset(queueId ?? topic.firstQueue) ?? Infinity;
  }
}

/** Returns the offset below which a command assumes that its queue has messages. */
function reachOf(command: Command): number {
  if (command.kind === 'retain' || command.kind === 'saveMessage') return command.offset + 1;
  if ('next' in command) return command.next;
  if ('offset' in command) return command.offset;
  return 'position' in command ? (command.position ?? 0) : 0;
}

/** Ends after the first record with a wrong size, for which `record` is undefined. */
function* recordsOf(entry: BatchInfo): Generator<{ i: number; at: number; record: Buffer | undefined }> {
  for (let i = 0, at: number = batchHeader.bytes; i < entry.recordCount; i++) {
    const record = recordAt(entry.data, at);
    yield { i, at, record };
    if (record === undefined) return;
    at += record.length;
  }
}
