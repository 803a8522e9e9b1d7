import { batchHeader, recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import { packRecord } from '../../model/message/pack/layout.ts';
import type { TopicIndex } from '../../model/topics.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { decodeCommand, subjectOf, type Command } from '../commands/commands.ts';
import { forEachRange, forEachRedelivery, isBookkeeping, type QueueRef } from '../commands/leases.ts';
import {
  hashesOfRun,
  idHash,
  levelsHash,
  passedOverHash,
  producerName,
  queueName,
  topicHash,
  viewOf,
  viewOfText,
  waitingHash,
} from './hashes.ts';
import { listLevels } from './key-levels.ts';
import { listKeys, listPackedKeys, messageStart, type Listing, type RecordList } from './message-keys.ts';
import { entriesOf, isPage } from '../delay-pages/page-records.ts';

const lastNumber = 0xffffffff;

/** The topics whose index setting is not `on`. */
export type IndexSettings = Pick<ReadonlyMap<string, TopicIndex>, 'size' | 'get'>;

/**
 * Adds the records of a log entry to the message index. A message is indexed under its id, and under each of its keys combined
 * with its topic. A command is indexed under the messages that it affects. Records of unindexed topics are skipped. For each
 * skipped topic, the function adds a skip marker, so that a search knows that it must scan this entry. The marker points to the
 * entry's last byte. A similar marker names each topic whose levels were indexed, so that `IndexCheck` can repeat the work.
 */
export function listEntry(entry: BatchInfo, settings: IndexSettings, list: RecordList): void {
  const { kind, data, recordCount, offset, bytes } = entry;
  if (kind !== 'data') return;
  const view = viewOf(data);
  const listing = { data, view, offset, list };
  const topics = new ListedTopics(listing, settings);
  let at: number = batchHeader.bytes;
  for (let left = recordCount; left > 0; left -= 1) {
    if (data[at + recordPrefix.kind] === recordKind.command) listCommand(listing, at, topics);
    else if (isPage(data, at)) listPage(listing, at, topics);
    else {
      const index = topics.indexAt(at);
      if (index !== 'off') listMessage(listing, at);
      if (index === 'levels') listLevels(listing, at);
    }
    at += view.getUint32(at + recordPrefix.bytes, true);
  }
  for (const topic of topics.passedOver) list.add(passedOverHash(topic), offset + bytes - 1);
  for (const topic of topics.withLevels) list.add(levelsHash(topic), offset + bytes - 1);
}

/** Decides which records of a log entry to index, and collects the topics of the skipped records. */
class ListedTopics {
  /** The topics whose records were not indexed. If there is any such topic, the set also contains '', which stands for "any topic". */
  readonly passedOver = new Set<string>();
  /** The topics whose levels were indexed. This set contains '' in the same way. */
  readonly withLevels = new Set<string>();
  readonly #listing: Listing;
  readonly #settings: IndexSettings;
  /**
   * Caches the setting of the previous message's topic. Adjacent messages usually share a topic, so most topic names need not
   * be decoded.
   */
  #last: { readonly at: number; readonly index: TopicIndex } | undefined;

  constructor(listing: Listing, settings: IndexSettings) {
    this.#listing = listing;
    this.#settings = settings;
  }

  indexOf(topic: string): TopicIndex {
    const index = this.#settings.get(topic) ?? 'on';
    if (index !== 'on') (index === 'off' ? this.passedOver : this.withLevels).add('').add(topic);
    return index;
  }

  /** Returns how the message or pack at `at` is indexed. */
  indexAt(at: number): TopicIndex {
    if (this.#settings.size === 0) return 'on';
    const { data, view } = this.#listing;
    if (this.#last === undefined || !haveSameTopic(view, this.#last.at, at))
      this.#last = { at, index: this.indexOf(messageView.topic(data, at)) };
    return this.#last.index;
  }
}

function haveSameTopic(view: DataView, one: number, other: number): boolean {
  const end = messageStart(view, one) - one;
  if (messageStart(view, other) - other !== end) return false;
  for (let at: number = messageRecord.fixedBytes; at < end; at += 1)
    if (view.getUint8(one + at) !== view.getUint8(other + at)) return false;
  return true;
}

function listCommand({ data, offset, list }: Listing, at: number, topics: ListedTopics): void {
  // Audit records refer to no message, and are expensive to decode.
  if (subjectOf(data, at) === 'audit') return;
  const command = decodeCommand(data, at);
  if ('queueId' in command && topics.indexOf(command.topic) === 'off') return;
  for (const hash of hashesOfCommand(command)) list.add(hash, offset + at);
}

/** Indexes the delayed messages of a page under the page's position. */
function listPage({ data, view, offset, list }: Listing, start: number, topics: ListedTopics): void {
  for (const { at } of entriesOf(data, start))
    if (topics.indexAt(at) !== 'off') listMessage({ data, view, offset: offset + start - at, list }, at);
}

function listMessage(listing: Listing, at: number): void {
  const { data, view, offset, list } = listing;
  const kind = data[at + recordPrefix.kind];
  if (kind === recordKind.pack) {
    for (const hash of hashesOfPackedIds(data, view, at)) list.add(hash, offset + at);
    return listPackedKeys(listing, at);
  }
  const id = messageStart(view, at) + view.getUint32(at + messageRecord.messageIdStart, true);
  list.add(idHash(view, id, id + view.getUint16(at + messageRecord.messageIdBytes, true)), offset + at);
  if (kind === recordKind.delayed || kind === recordKind.half)
    list.add(waitingHash(view, at + messageRecord.idHash), offset + at);
  return listKeys(listing, at);
}

/**
 * Returns the hashes under which to index the message ids of a pack. The ids end in consecutive 32-bit numbers, which may wrap
 * around to 0 within the pack.
 */
function hashesOfPackedIds(data: Buffer, view: DataView, at: number): readonly number[] {
  const producer = producerName(view, at + packRecord.producer);
  const first = data.readUInt32LE(at + packRecord.firstNumber);
  const last = first + data.readUInt32LE(at + packRecord.count) - 1;
  if (last <= lastNumber) return hashesOfRun(producer, first, last);
  return [...hashesOfRun(producer, first, lastNumber), ...hashesOfRun(producer, 0, last - lastNumber - 1)];
}

function hashesOfCommand(command: Command): readonly number[] {
  if ('idHash' in command) return [waitingHash(viewOf(command.idHash))];
  switch (command.kind) {
    case 'checked':
      return command.entries.map(({ idHash: key }) => waitingHash(viewOf(key)));
    case 'reopen':
    case 'recoverSkipped':
    case 'deferRange':
    case 'resumeRange':
    case 'finishOffsets':
    case 'forgetFinished':
      return [];
    default:
      return 'queueId' in command && !isBookkeeping(command) ? hashesOfQueueCommand(command) : [];
  }
}

type QueueCommand = Exclude<
  Extract<Command, QueueRef>,
  {
    kind:
      | 'reopen'
      | 'recoverSkipped'
      | 'deferRange'
      | 'resumeRange'
      | 'finishOffsets'
      | 'forgetFinished'
      | 'hastenRetries'
      | 'recordCrash'
      | 'parkLeases'
      | 'clearParked';
  }
>;

function hashesOfQueueCommand(command: QueueCommand): readonly number[] {
  const run = offsetsOf(command);
  return run === undefined
    ? []
    : hashesOfRun(queueName(topicHash(viewOfText(command.topic)), command.queueId), ...run);
}

/** Returns the first and last queue offset that a command affects, or undefined if it affects none. */
function offsetsOf(command: QueueCommand): readonly [first: number, last: number] | undefined {
  let [first, last] = [Infinity, -1];
  const widen = (offset: number): void => {
    first = Math.min(first, offset);
    last = Math.max(last, offset);
  };
  if (command.kind === 'changeInvisible') widen(command.offset);
  else if ('entries' in command)
    forEachRange(command, (offset, count) => {
      widen(offset);
      widen(offset + count - 1);
    });
  else {
    const { fromNext, next, redeliveries } =
      command.kind === 'setOffset'
        ? { fromNext: command.before, next: command.offset, redeliveries: [] }
        : command;
    forEachRedelivery(redeliveries, widen);
    // Use min and max, because a consumer group reset can make `next` lower than `fromNext`.
    if (fromNext !== next) {
      widen(Math.min(fromNext, next));
      widen(Math.max(fromNext, next) - 1);
    }
  }
  return last < 0 ? undefined : [first, last];
}
