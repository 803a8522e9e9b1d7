import { assert } from '../../errors/flotilla-error.ts';
import { toIndex } from '../../raft/core/types.ts';
import { decodeBrokerGroup, encodeBrokerGroup } from '../settings/broker-groups.ts';
import { decodeUserRecord, encodeUserRecord } from '../settings/user-record.ts';
import { Reader, Writer } from '../../bytes/bytes.ts';
import { decodeGroup, encodeGroup } from '../settings/groups.ts';
import { QueueProgress } from '../consumers/progress.ts';
import { decodeSessionImage, encodeSessionImage, hasSweeps } from '../sessions/session-state.ts';
import type { ReplicatedState } from '../state.ts';
import { TopicTable } from '../topics/topic-table.ts';
import { TopicState } from '../topics/topics.ts';
import { Timeline } from '../timeline.ts';

const firstVersion = 4;
/** The encoding version of a state image that includes the table of broker groups. Data format 3 introduced that table. */
const brokerGroupsVersion = 5;
/** The encoding version of a state image that also includes queue locks, which data format 6 introduced. */
const locksVersion = 6;
/** The encoding version of a state image that also includes audit records, which also belong to data format 6. */
const auditVersion = 7;
/** The encoding version of a state image that also includes sessions and retained messages (data format 6). */
const sessionsVersion = 8;
/** The encoding version of a state image that also includes sweep offsets and saved messages (data format 7). */
const sweepsVersion = 9;
/** A flag in the version byte. If it is set, the topic table's own fields follow that byte (data format 7). */
const retentionFlag = 0x80;
/** A flag in the version byte. If it is set, the clock corrections follow the topic table's fields (data format 7). */
const timelineFlag = 0x20;

/**
 * Serializes the whole replicated state into an image. Replicas that applied the same log produce equal bytes (S11). The image
 * starts with the topics and their progress, the users, the consumer group settings and the broker groups, each sorted by name.
 * Next come the delayed messages, the open transactions and the dedup window. These three large tables keep their in-memory
 * layout, so that copying them blocks the event loop only briefly.
 */
export function encodeImage(state: ReplicatedState): readonly Buffer[] {
  const writer = new Writer({ capacity: 64 * 1024 });
  const { ids, floor, delays, transactions } = state;
  const brokerGroups = state.brokerGroups.records.sorted();
  const locks = state.locks.encoded();
  const audit = [...state.audit.all.values()];
  const sessions = encodeSessionImage(state);
  // Use the oldest version that can hold the state, so that older releases can read the image until a newer data format is in use.
  const version = Math.max(
    brokerGroups.length > 0 ? brokerGroupsVersion : firstVersion,
    locks.length > 0 ? locksVersion : firstVersion,
    audit.length > 0 ? auditVersion : firstVersion,
    sessions.length > 0 ? sessionsVersion : firstVersion,
    sweepsVersionOf(state),
  );
  writeHeader(writer, version, state);
  writer.varint(state.appliedIndex).varint(state.lastTimestampMs).varint(state.generation);
  writer.varint(floor.index).varint(floor.position).varint(ids.first).varint(ids.end);
  const topics = [...state.topics.all()].toSorted((a, b) => order(a.config.name, b.config.name));
  writer.varint(topics.length);
  for (const topic of topics) {
    writer.bytes(topic.encode());
    const progress = progressOf(topic);
    writer.varint(progress.length);
    for (const one of progress) writer.bytes(one.encode(state.topics.hasLeaseRuns));
  }
  const users = state.access.records.sorted();
  writer.varint(users.length);
  for (const user of users) writer.bytes(encodeUserRecord(user));
  const groups = state.groups.records.sorted();
  writer.varint(groups.length);
  for (const group of groups) writer.bytes(encodeGroup(group));
  if (version >= brokerGroupsVersion) writeList(writer, brokerGroups.map(encodeBrokerGroup));
  if (version >= locksVersion) writeList(writer, locks);
  if (version >= auditVersion) writeList(writer, audit);
  const waiting = delays.encode(0, delays.end);
  const waitingHead = new Writer().varint(waiting.length).finish();
  const open = transactions.encode(0, transactions.end);
  const openHead = new Writer().varint(open.length).finish();
  return [writer.finish()].concat(sessions, [waitingHead, waiting, openHead, open, ids.image()]);
}

function sweepsVersionOf(state: ReplicatedState): number {
  return hasSweeps(state) ? sweepsVersion : firstVersion;
}

function writeHeader(writer: Writer, version: number, { topics, timeline }: ReplicatedState): void {
  const retention = topics.encodeRetention();
  const flags = (retention.length > 0 ? retentionFlag : 0) | (timeline.isEmpty ? 0 : timelineFlag);
  writer.u8(version | flags).raw(retention);
  if (!timeline.isEmpty) writer.bytes(timeline.encode());
}

/** Returns the image's version. */
function readHeader(reader: Reader, state: Pick<ReplicatedState, 'topics' | 'timeline'>): number {
  const byte = reader.u8();
  const version = byte & ~(retentionFlag | timelineFlag);
  const isKnown = version >= firstVersion && version <= sweepsVersion;
  assert(isKnown, `state image has the unknown version ${byte}`);
  if (byte >= retentionFlag) state.topics.readRetention(reader);
  if ((byte & timelineFlag) !== 0) state.timeline = Timeline.decode(reader.bytes());
  return version;
}

function writeList(writer: Writer, items: readonly Buffer[]): void {
  writer.varint(items.length);
  for (const item of items) writer.bytes(item);
}

function restoreList(reader: Reader, table: { restore(encoded: Buffer): unknown }): void {
  for (let count = reader.varint(); count > 0; count--) table.restore(reader.bytes());
}

function progressOf(topic: TopicState): QueueProgress[] {
  const groups = [...topic.groups].toSorted(([a], [b]) => order(a, b));
  return groups.flatMap(([, byQueue]) => byQueue.filter((progress) => progress !== undefined));
}

/** Compares by UTF-16 code units, because a locale's order could differ between machines. */
function order(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

type Counters = Pick<ReplicatedState, 'appliedIndex' | 'lastTimestampMs' | 'generation' | 'floor'>;

/** `first` and `end` are the bounds of the dedup window. */
function readCounters(reader: Reader): Counters & { first: number; end: number } {
  return {
    appliedIndex: toIndex(reader.varint()),
    lastTimestampMs: reader.varint(),
    generation: reader.varint(),
    floor: { index: toIndex(reader.varint()), position: reader.varint() },
    first: reader.varint(),
    end: reader.varint(),
  };
}

/** Decodes only the topics of an image, without their consumer groups' progress. */
export function* topicsOfImage(image: Buffer): Generator<TopicState> {
  const reader = new Reader(image);
  readHeader(reader, { topics: new TopicTable(), timeline: new Timeline() });
  readCounters(reader);
  for (let topics = reader.varint(); topics > 0; topics--) {
    yield TopicState.decode(reader.bytes());
    for (let count = reader.varint(); count > 0; count--) reader.bytes();
  }
}

/** Loads the output of `encodeImage` into `state`, which must be empty. */
export function decodeImage(image: Buffer, state: ReplicatedState): void {
  const reader = new Reader(image);
  const version = readHeader(reader, state);
  const { first, end, ...counters } = readCounters(reader);
  Object.assign(state, counters);
  for (let topics = reader.varint(); topics > 0; topics--) {
    state.topics.restore(TopicState.decode(reader.bytes()));
    for (let count = reader.varint(); count > 0; count--)
      state.topics.restoreProgress(QueueProgress.decode(reader.bytes()));
  }
  for (let users = reader.varint(); users > 0; users--)
    state.access.restore(decodeUserRecord(reader.bytes()));
  for (let groups = reader.varint(); groups > 0; groups--) state.groups.restore(decodeGroup(reader.bytes()));
  if (version >= brokerGroupsVersion)
    for (let groups = reader.varint(); groups > 0; groups--)
      state.brokerGroups.restore(decodeBrokerGroup(reader.bytes()));
  if (version >= locksVersion) restoreList(reader, state.locks);
  if (version >= auditVersion) restoreList(reader, state.audit);
  if (version >= sessionsVersion) decodeSessionImage(reader, state, version >= sweepsVersion);
  state.delays.load(0, reader.bytes());
  state.transactions.load(0, reader.bytes());
  state.ids.loadImage(first, end, reader.raw(reader.remaining));
}
