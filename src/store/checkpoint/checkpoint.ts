import { encodeLock } from '../consumers/queue-locks.ts';
import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { toIndex, type Index } from '../../raft/core/types.ts';
import { decodeBrokerGroup, encodeBrokerGroup } from '../settings/broker-groups.ts';
import { decodeUserRecord, encodeUserRecord } from '../settings/user-record.ts';
import { Reader, Writer } from '../../bytes/bytes.ts';
import { decodeGroup, encodeGroup } from '../settings/groups.ts';
import type { DedupWindow } from '../messages/dedup-window.ts';
import { blockSlots } from '../delays-and-transactions/pending-messages.ts';
import { QueueProgress } from '../consumers/progress.ts';
import type { EncodedRows } from '../row-table.ts';
import { markAllRowsDirty, rowTables } from '../sessions/session-state.ts';
import type { OpenStateDb, StateDb, StateWrite } from './state-db.ts';
import type { ReplicatedState } from '../state.ts';
import { TopicState } from '../topics/topics.ts';
import { Timeline } from '../timeline.ts';

const formatVersion = 5;
const metaKey = 'meta';
const timelineKey = 'clock';
/** The key of the newest session epoch. It is absent until a session has been opened. */
const epochKey = 'epoch';
const blockIds = 4096;
const blockKey = (block: number): string => `d/${String(block).padStart(13, '0')}`;
/** The database key prefixes for the checkpointed blocks of delayed messages and open transactions. */
const slotPrefixes = { delays: 'w', transactions: 'x' } as const;
const slotsKey = (prefix: string, block: number): string => `${prefix}/${String(block).padStart(13, '0')}`;
const idNumberBytes = 8;
const topicKey = (topic: TopicState): string => `t/${topic.config.name}`;
const userKey = (name: string): string => `u/${name}`;
const groupKey = (name: string): string => `g/${name}`;
const brokerGroupKey = (name: string): string => `b/${name}`;
const progressKey = ({ ref }: QueueProgress): string => `p/${ref.topic}/${ref.group}/${ref.queueId}`;

/** The database writes that bring the checkpoint up to date with the replicated state at the log index `index`. */
export interface StateSnapshot {
  readonly index: Index;
  /** Whether the writes contain the whole state and replace everything that was stored before. */
  readonly whole: boolean;
  readonly writes: Iterable<StateWrite>;
  /** The topics deleted since the previous snapshot. */
  readonly deletedTopics: readonly string[];
}

/**
 * The on-disk checkpoint of the replicated state. The checkpoint is derived from the log and is never ahead of the log. Client
 * requests never wait for a checkpoint to be written.
 */
export class StateFile implements AsyncDisposable {
  readonly #db: StateDb;
  /**
   * The sequence number of the first dedup window id that the next checkpoint must write. Ids are stored in fixed-size blocks,
   * and all earlier blocks are already full and stored.
   */
  #storedIds = 0;
  #firstBlock = 0;

  private constructor(db: StateDb) {
    this.#db = db;
  }

  static async open(dir: string, openDb: OpenStateDb): Promise<StateFile> {
    return new StateFile(await openDb(dir));
  }

  /**
   * Loads the checkpoint into an empty state. Log replay then resumes after the state's applied index.
   * @throws FlotillaError DATA_CORRUPT
   */
  async load(state: ReplicatedState): Promise<void> {
    try {
      await this.#load(state);
    } catch (error) {
      if (error instanceof FlotillaError) throw error;
      throw new FlotillaError('DATA_CORRUPT', 'the stored state is not readable', { cause: error });
    }
  }

  async #load(state: ReplicatedState): Promise<void> {
    const meta = await this.#db.get(metaKey);
    if (meta === undefined) return;
    const reader = new Reader(meta);
    const version = reader.u8();
    assert(version === formatVersion, `stored state has the unknown version ${version}`);
    state.appliedIndex = toIndex(reader.varint());
    state.lastTimestampMs = reader.varint();
    state.generation = reader.varint();
    const idsEnd = reader.varint();
    state.floor = { index: toIndex(reader.varint()), position: reader.varint() };
    if (reader.remaining > 0) state.topics.readRetention(reader);
    for await (const value of this.#values('t/')) state.topics.restore(TopicState.decode(value));
    for await (const value of this.#values('p/')) state.topics.restoreProgress(QueueProgress.decode(value));
    for await (const value of this.#values('u/')) state.access.restore(decodeUserRecord(value));
    for await (const value of this.#values('g/')) state.groups.restore(decodeGroup(value));
    for await (const value of this.#values('b/')) state.brokerGroups.restore(decodeBrokerGroup(value));
    for await (const value of this.#values('l/')) state.locks.restore(value);
    for await (const value of this.#values('a/')) state.audit.restore(value);
    await this.#loadTimeline(state);
    await this.#loadSessions(state);
    await this.#loadPending(state);
    await this.#loadIds(state, idsEnd);
    assert(state.ids.end === idsEnd, `stored ids end at ${state.ids.end}, not at ${idsEnd}`);
  }

  async #loadTimeline(state: ReplicatedState): Promise<void> {
    const encoded = await this.#db.get(timelineKey);
    if (encoded !== undefined) state.timeline = Timeline.decode(encoded);
  }

  async #loadSessions(state: ReplicatedState): Promise<void> {
    const epoch = await this.#db.get(epochKey);
    if (epoch !== undefined) state.sessions.lastEpoch = new Reader(epoch).varint();
    for (const [prefix, table] of rowTables(state))
      for await (const value of this.#values(`${prefix}/`)) table.restore(value);
  }

  async #loadPending(state: ReplicatedState): Promise<void> {
    for (const part of ['delays', 'transactions'] as const)
      for await (const [key, value] of this.#db.entries(rangeOf(slotPrefixes[part])))
        state[part].load(Number(key.slice(2)) * blockSlots, value);
  }

  async #loadIds(state: ReplicatedState, end: number): Promise<void> {
    let first = true;
    for await (const [key, value] of this.#db.entries({ gte: 'd/', lt: 'd0' })) {
      const block = Number(key.slice(2));
      if (first) {
        this.#firstBlock = block;
        state.ids.reserve(end - value.readDoubleLE(0));
      }
      first = false;
      state.ids.load(value.readDoubleLE(0), value.subarray(idNumberBytes));
    }
    this.#storedIds = Math.floor(state.ids.end / blockIds) * blockIds;
  }

  /** Reads all stored values, and returns whether their checksums are correct. */
  async verify(pace: (bytes: number) => Promise<void>): Promise<boolean> {
    try {
      for await (const [key, value] of this.#db.entries({ gte: '', lt: '~' }))
        await pace(key.length + value.length);
      return true;
    } catch (error) {
      if (FlotillaError.is(error, 'DATA_CORRUPT')) return false;
      throw error;
    }
  }

  /** Encodes the changes since the last snapshot. The method is synchronous, so that the snapshot reflects exactly one log index. */
  encode(state: ReplicatedState): StateSnapshot {
    const writes: StateWrite[] = [];
    const deletedTopics: string[] = [];
    for (const topic of state.dirtyTopics) {
      writes.push(topicWrite(state, topic));
      if (topic.deleted) deletedTopics.push(topic.config.name);
    }
    for (const progress of state.dirtyProgress) {
      const { ref } = progress;
      const alive = state.topics.get(ref.topic)?.progress(ref.group, ref.queueId);
      // If a topic was deleted and recreated, its old and new progress share one database key. Write the current progress, so
      // that removing the old progress does not delete the new progress.
      if (alive === undefined) writes.push({ type: 'del', key: progressKey(progress) });
      else
        writes.push({ type: 'put', key: progressKey(alive), value: alive.encode(state.topics.hasLeaseRuns) });
    }
    const { access, groups, brokerGroups } = state;
    writes.push(...recordWrites(state.dirtyUsers, access.records, [userKey, encodeUserRecord]));
    writes.push(...recordWrites(state.dirtyGroups, groups.records, [groupKey, encodeGroup]));
    writes.push(
      ...recordWrites(state.dirtyBrokerGroups, brokerGroups.records, [brokerGroupKey, encodeBrokerGroup]),
    );
    for (const write of recordWrites(state.locks.dirty, state.locks.all, [(key) => `l/${key}`, encodeLock]))
      writes.push(write);
    for (const write of recordWrites(state.audit.dirty, state.audit.all, [
      (key) => `a/${key}`,
      (data) => data,
    ]))
      writes.push(write);
    const { lastEpoch } = state.sessions;
    if (lastEpoch > 0)
      writes.push({ type: 'put', key: epochKey, value: new Writer().varint(lastEpoch).finish() });
    state.dirtyTopics.clear();
    state.dirtyProgress.clear();
    for (const part of ['delays', 'transactions'] as const)
      encodeSlots(slotPrefixes[part], state[part], writes);
    this.#encodeIds(state, writes);
    if (!state.timeline.isEmpty)
      writes.push({ type: 'put', key: timelineKey, value: state.timeline.encode() });
    writes.push({ type: 'put', key: metaKey, value: encodeMeta(state) });
    const rows = rowTables(state).map(([prefix, table]) => rowWrites(prefix, table));
    return { index: state.appliedIndex, whole: false, writes: concat(writes, ...rows), deletedTopics };
  }

  /** Encodes the whole state. Use this method when the state in memory was replaced, for example by a seed. */
  encodeWhole(state: ReplicatedState): StateSnapshot {
    for (const topic of state.topics.all()) {
      state.dirtyTopics.add(topic);
      for (const byQueue of topic.groups.values())
        for (const progress of byQueue) if (progress !== undefined) state.dirtyProgress.add(progress);
    }
    for (const { name } of state.access.records.sorted()) state.dirtyUsers.add(name);
    for (const { name } of state.groups.records.sorted()) state.dirtyGroups.add(name);
    for (const { name } of state.brokerGroups.records.sorted()) state.dirtyBrokerGroups.add(name);
    for (const key of state.locks.all.keys()) state.locks.dirty.add(key);
    for (const key of state.audit.all.keys()) state.audit.dirty.add(key);
    markAllRowsDirty(state);
    for (const { end, dirtyBlocks } of [state.delays, state.transactions])
      for (let slot = 0; slot < end; slot += blockSlots) dirtyBlocks.add(slot / blockSlots);
    this.#storedIds = 0;
    this.#firstBlock = Math.floor(state.ids.first / blockIds);
    return { ...this.encode(state), whole: true };
  }

  /** Writes a snapshot. Once the promise resolves, the snapshot survives a power loss. */
  async write(snapshot: StateSnapshot): Promise<void> {
    const { writes } = snapshot;
    if (!snapshot.whole) return this.#db.write(writes);
    const old: StateWrite[] = [];
    for await (const [key] of this.#db.entries({ gte: '', lt: '~' })) old.push({ type: 'del', key });
    await this.#db.write(concat(old, writes));
  }

  #encodeIds({ ids }: ReplicatedState, writes: StateWrite[]): void {
    for (
      let from = Math.max(this.#storedIds, this.#blockStart(ids.first));
      from < ids.end;
      from += blockIds
    ) {
      const start = Math.max(from, ids.first);
      const value = encodeBlock(ids, start, Math.min(from + blockIds, ids.end));
      writes.push({ type: 'put', key: blockKey(from / blockIds), value });
    }
    this.#storedIds = this.#blockStart(ids.end);
    for (; (this.#firstBlock + 1) * blockIds <= ids.first; this.#firstBlock++) {
      writes.push({ type: 'del', key: blockKey(this.#firstBlock) });
    }
  }

  #blockStart(id: number): number {
    return Math.floor(id / blockIds) * blockIds;
  }

  async *#values(prefix: string): AsyncGenerator<Buffer> {
    const end = `${prefix.slice(0, -1)}0`;
    for await (const [, value] of this.#db.entries({ gte: prefix, lt: end })) yield value;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#db[Symbol.asyncDispose]();
  }
}

/** The topic's tombstone may have been removed, and a new topic may have taken its name since. */
function topicWrite({ topics }: ReplicatedState, topic: TopicState): StateWrite {
  const [key, stored] = [topicKey(topic), topics.stored(topic.config.name)];
  return stored === undefined ? { type: 'del', key } : { type: 'put', key, value: stored.encode() };
}

/** Returns a database write for each record that is named in `dirty`, and clears `dirty`. */
function recordWrites<R>(
  dirty: Set<string>,
  records: { get(name: string): R | undefined },
  [keyOf, encode]: readonly [(name: string) => string, (record: R) => Buffer],
): readonly StateWrite[] {
  const names = [...dirty];
  dirty.clear();
  return names.map((name) => {
    const record = records.get(name);
    return record === undefined
      ? { type: 'del', key: keyOf(name) }
      : { type: 'put', key: keyOf(name), value: encode(record) };
  });
}

/**
 * Returns a database write for each row that has changed, and clears `dirty`. Rows are immutable, so the function only copies
 * references. The writes are created on demand, because creating them for a full table at once would block the event loop.
 */
function rowWrites(prefix: string, { encoded, dirty }: EncodedRows): Iterable<StateWrite> {
  const slots = [...dirty];
  const values = slots.map((slot) => encoded[slot]);
  dirty.clear();
  return {
    *[Symbol.iterator]() {
      for (const [at, slot] of slots.entries()) {
        const [key, value] = [slotsKey(prefix, slot), values[at]];
        yield value === undefined ? { type: 'del', key } : { type: 'put', key, value };
      }
    },
  };
}

function concat(...lists: readonly Iterable<StateWrite>[]): Iterable<StateWrite> {
  return {
    *[Symbol.iterator]() {
      for (const list of lists) yield* list;
    },
  };
}

/** A table of delayed messages or open transactions, in which each message occupies a numbered slot. */
interface SlotTable {
  /** One more than the highest slot number in use. */
  readonly end: number;
  readonly dirtyBlocks: Set<number>;
  encode(from: number, to: number): Buffer;
}

/**
 * Adds a database write for each block of table slots that has changed. Storing a whole block under one key means that a million
 * messages need only a few thousand keys.
 */
function encodeSlots(prefix: string, table: SlotTable, writes: StateWrite[]): void {
  const { end, dirtyBlocks } = table;
  for (const block of dirtyBlocks) {
    const from = block * blockSlots;
    const key = slotsKey(prefix, block);
    if (from >= end) writes.push({ type: 'del', key });
    else writes.push({ type: 'put', key, value: table.encode(from, Math.min(from + blockSlots, end)) });
  }
  dirtyBlocks.clear();
}

function rangeOf(prefix: string): { gte: string; lt: string } {
  return { gte: `${prefix}/`, lt: `${prefix}0` };
}

/** Encodes the dedup window's ids with the sequence numbers [from, to). The result starts with `from` as an f64. */
function encodeBlock(ids: DedupWindow, from: number, to: number): Buffer {
  const number = Buffer.allocUnsafe(idNumberBytes);
  number.writeDoubleLE(from);
  return Buffer.concat([number, ids.encode(from, to)]);
}

function encodeMeta(state: ReplicatedState): Buffer {
  const writer = new Writer();
  writer.u8(formatVersion).varint(state.appliedIndex).varint(state.lastTimestampMs);
  writer.varint(state.generation).varint(state.ids.end);
  writer.varint(state.floor.index).varint(state.floor.position);
  return writer.raw(state.topics.encodeRetention()).finish();
}
