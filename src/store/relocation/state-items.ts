// The state of relocated topics is transferred as a sequence of items. Each item is a u32 length, a kind, and the encoding that a
// checkpoint uses for the same value.
import { Reader, Writer } from '../../bytes/bytes.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { notInQueue } from '../api.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import type { OwnerTable } from '../owners/owner-table.ts';
import type { SessionState } from '../sessions/session-state.ts';
import type { RelocationTable } from './relocation-table.ts';
import { applyCopied, copyTopicState } from '../topics/copy-topic-state.ts';
import { deletionKey } from '../topics/topic-incarnations.ts';
import type { TopicTable } from '../topics/topic-table.ts';
import { TopicState } from '../topics/topics.ts';
import { encodePart, isPart, stagePart } from './parts.ts';
import { exportActive, exportBlock, exportProgress, importProgress } from '../consumers/progress-transfer.ts';
import { readRef, type QueueRef } from '../commands/leases.ts';

export interface TransferredState extends SessionState {
  readonly relocations: RelocationTable;
  generation: number;
  readonly owners: OwnerTable;
  readonly topics: TopicTable;
  readonly dirtyTopics: Set<TopicState>;
  readonly dirtyProgress: Set<QueueProgress>;
  readonly touched: Set<TopicState>;
}

const lengthBytes = 4;
const keyBytes = 16;
/** How many keys of steps, commits and recalls are transferred, so that the target recognizes their retries. */
const keysMax = 65_536;

type TopicRows = Pick<OwnerTable, 'exportRows' | 'importRow' | 'removeTopic'>;

/** Returns the tables whose rows belong to topics, each with the kind of its items. */
export function topicTables({
  sessions,
  retained,
  owners,
}: TransferredState): readonly (readonly [string, TopicRows])[] {
  const { marks, pinned, saved } = sessions;
  return Object.entries({ sessions, marks, pinned, retained, saved, sweeps: saved.sweeps, owners });
}

function item(kind: string, value: Buffer): Buffer {
  const writer = new Writer({ capacity: value.length + 16 }).u32(0).string(kind).raw(value);
  writer.patchU32(0, writer.length);
  return writer.finish();
}

/**
 * Encodes the state of frozen topics. Progress and keys are captured during the call. Rows are encoded on demand, because they are
 * numerous and cannot change while their topic is frozen.
 * @param shiftMs how far the target leader's clock is ahead of the source leader's
 */
export function encodeItems(
  state: TransferredState,
  topics: readonly TopicState[],
  shiftMs: number,
): Iterable<Buffer> {
  const counters = new Writer().varint(state.generation).varint(state.sessions.lastEpoch).finish();
  const whole = topics.filter((topic) => !isPart(topic));
  const captured = [item('counters', counters)];
  const parked: [QueueRef, Buffer][] = [];
  if (whole.length > 0) captured.push(item('keys', recentKeys(state)));
  for (const topic of topics) {
    const progress = [...topic.groups.values()].flat().filter((each) => each !== undefined);
    if (isPart(topic)) {
      captured.push(
        item(
          'part',
          encodePart(
            topic,
            progress.map((each) => exportProgress(each, shiftMs)),
          ),
        ),
      );
      continue;
    }
    captured.push(item('topic', topic.encode()));
    if (state.relocations.rowOf(topic.config.name)?.isBound === false)
      captured.push(item('unbound', topic.nameBytes));
    for (const each of progress) {
      captured.push(item('progress', exportActive(each, shiftMs)));
      for (const block of each.leases.parked.capture()) parked.push([each.ref, block]);
    }
  }
  return {
    *[Symbol.iterator]() {
      yield* captured;
      for (const [ref, block] of parked) yield item('parked', exportBlock(ref, block, shiftMs));
      for (const { config } of whole)
        for (const [kind, table] of topicTables(state))
          for (const row of table.exportRows(config.name, shiftMs)) yield item(kind, row);
    },
  };
}

/** Encodes the items that limit the activation to these topics (data format 9). */
export function encodeSelection(topics: readonly TopicState[]): readonly Buffer[] {
  return topics.map(({ nameBytes }) => item('selected', nameBytes));
}

/** Omits the keys that mark deletions, because they would hide the target's keys for a topic of the same name. */
function recentKeys({ ids, topics }: TransferredState): Buffer {
  const deletions = [...topics.all()].map(({ config }) => ids.find(deletionKey(config.name), 0));
  return ids.newestHashes(notInQueue, keysMax, new Set(deletions));
}

/** Applies the complete items at the start of `data`, and returns the rest. */
export function applyItems(state: TransferredState, data: Buffer, position: number): Buffer {
  const tables = new Map(topicTables(state));
  let rest = data;
  while (rest.length >= lengthBytes && rest.length >= rest.readUInt32LE(0)) {
    const reader = new Reader(rest, lengthBytes, rest.readUInt32LE(0));
    const [kind, value] = [reader.string(), reader.raw(reader.remaining)];
    const table = tables.get(kind);
    if (table !== undefined) table.importRow(value);
    else if (kind === 'topic') applyTopic(state, TopicState.decode(value), position);
    else if (kind === 'progress') applyProgress(state, importProgress(value));
    else if (kind === 'parked') applyParked(state, new Reader(value));
    else if (kind === 'part') applyPart(state, new Reader(value));
    else if (kind === 'unbound') state.relocations.update(value.toString(), { isBound: false });
    else if (kind === 'selected') state.relocations.select(value.toString());
    else if (kind === 'counters') applyCounters(state, new Reader(value));
    else {
      assert(kind === 'keys', `relocated state has an item of the unknown kind ${kind}`);
      applyKeys(state, value);
    }
    rest = rest.subarray(rest.readUInt32LE(0));
  }
  return rest;
}

function applyKeys({ ids }: TransferredState, keys: Buffer): void {
  for (let at = 0; at < keys.length; at += keyBytes) {
    ids.push(keys, at, notInQueue, 0);
    // The keys enter the reserve as a quiet topic's ids would.
    ids.tagMessage('');
  }
}

/** Receipt handles and epochs stay valid, so the target must not issue them again. */
function applyCounters(state: TransferredState, reader: Reader): void {
  state.generation = Math.max(state.generation, reader.varint());
  state.sessions.lastEpoch = Math.max(state.sessions.lastEpoch, reader.varint());
}

function applyPart(state: TransferredState, reader: Reader): void {
  stagePart(state, reader.string(), reader.raw(reader.remaining));
}

function applyTopic(state: TransferredState, original: TopicState, position: number): void {
  const topic = state.topics.get(original.config.name);
  if (topic === undefined) return;
  // An interrupted attempt may have left these behind. The consumer groups' progress follows in its own items, with all its fields.
  [topic.implicitGroup, topic.addressUses] = [undefined, 0];
  applyCopied(
    state,
    topic,
    copyTopicState({ original, target: topic, groupOf: (group) => group, mergesFilters: false }),
  );
  topic.restore = original.restore;
  topic.growths = original.growths.map(({ ends }) => ({ position, ends }));
  state.dirtyTopics.add(topic);
}

function applyProgress(state: TransferredState, progress: QueueProgress): void {
  const topic = state.topics.get(progress.ref.topic);
  if (topic === undefined) return;
  // Progress may be below a trim, but never below the start of the queue.
  progress.next = Math.max(progress.next, topic.baseOffset(progress.ref.queueId));
  progress.deferred = progress.deferred?.shifted(0, topic.baseOffset(progress.ref.queueId));
  progress.skipFinished();
  state.topics.restoreProgress(progress);
  state.dirtyProgress.add(progress);
}

function applyParked({ topics }: TransferredState, reader: Reader): void {
  const ref = readRef(reader);
  if (topics.get(ref.topic)?.progress(ref.group, ref.queueId) !== undefined)
    topics.restoreParked(ref, reader.raw(reader.remaining));
}
