import { assert } from '../../errors/flotilla-error.ts';
import { hashedId, hashOf } from './hashed-ids.ts';
import { noMessageGroup, type Lease } from './lease.ts';
import { SortedRows, type Block, type Cursor } from './sorted-rows.ts';

/** The positions of a row's fields, in memory and on disk (docs/internals/file-formats.md). The row starts with the offset. */
const field = {
  generation: 8,
  deadlineMs: 16,
  leasedAtMs: 24,
  messageGroup: 32,
  operation: 36,
  attempt: 40,
  excused: 44,
  level: 46,
  flags: 47,
  client: 48,
} as const;
export const retryRowBytes = 52;
const memberBytes = 16;
/** Finding the first row of a message group costs about as much as skipping this many blocks. */
const blocksPerSeek = 16;
/** A `blocked` row follows another row of its message group. A `behindHeld` row was parked behind a held message, and is no retry. */
const flag = {
  messageGroup: 1,
  blocked: 2,
  operation: 4,
  crashes: 8,
  currentCrash: 16,
  behindHeld: 32,
  byPolicy: 128,
} as const;

/** Lets searches and counts skip a block. */
interface Summary {
  /** The earliest deadline of a row that is not blocked. */
  readonly dueMs: number;
  /** The number of rows with an attempt, and the range of their deadlines. */
  delivered: number;
  firstMs: number;
  lastMs: number;
}

/**
 * The parked leases of one queue: the messages that wait for a retry, and those that wait behind a retry or a held message. A row
 * keeps the lease's generation and deadline, so its receipt handle stays valid, but it omits the attempt id and hashes the other ids.
 */
export class RetryTable {
  /** The number of rows with attempt number 0. */
  undelivered = 0;
  /** The number of rows that follow another row of their message group. */
  blocked = 0;
  /** The number of rows that were parked behind a held message, and how many of those are not `blocked`. */
  behindHeld = 0;
  firstBehindHeld = 0;
  /** An upper bound for the deadlines of the extended leases, whose messages a consumer may still be processing. */
  extendedUntilMs = 0;
  /** Increases with every change. */
  version = 0;
  readonly #rows = new SortedRows<Summary>(retryRowBytes);
  /** The (message group, offset) pairs of the rows. This index is derived, and is not stored. */
  readonly #members = new SortedRows(memberBytes);
  #nextDueMs: number | undefined;

  get size(): number {
    return this.#rows.size;
  }

  get hasMessageGroups(): boolean {
    return this.#members.size > 0;
  }

  /** The earliest deadline of a row that is not blocked. */
  get nextDueMs(): number {
    if (this.#nextDueMs === undefined) {
      let first = Infinity;
      for (const block of this.#headBlocks(0)) first = Math.min(first, dueMsOf(block));
      this.#nextDueMs = first;
    }
    return this.#nextDueMs;
  }

  get(offset: number): Lease | undefined {
    const row = this.#find(offset);
    return row && readLease(row.block.view, row.at);
  }

  isBehindHeld(offset: number): boolean {
    const row = this.behindHeld === 0 ? undefined : this.#find(offset);
    return row !== undefined && has(row.block.view, row.at, flag.behindHeld);
  }

  /** Returns the lowest offset from `from` on, or infinity. */
  nextFrom(from: number): number {
    const row = this.#rows.seek(from);
    return row?.block.view.getFloat64(row.at, true) ?? Infinity;
  }

  /** Returns the lowest offset of a message group from `from` on, or infinity. */
  firstOf(messageGroup: number, from = 0): number {
    const member = messageGroup === noMessageGroup ? undefined : this.#members.seek(messageGroup, from);
    if (member?.block.view.getFloat64(member.at, true) !== messageGroup) return Infinity;
    return member.block.view.getFloat64(member.at + 8, true);
  }

  /** Yields each message group that has a row. The table must not change meanwhile. */
  *messageGroups(): Generator<number> {
    for (let member = this.#members.seek(0); member !== undefined;) {
      const messageGroup = member.block.view.getFloat64(member.at, true);
      yield messageGroup;
      member = this.#members.seek(messageGroup + 1);
    }
  }

  count(from: number, to: number): number {
    return this.#rows.count(from, to);
  }

  countOf(messageGroup: number): number {
    return this.#members.count(messageGroup, messageGroup + 1);
  }

  /** Counts the delivered messages from an offset on whose deadlines have not passed. */
  countUnexpired(from: number, nowMs: number): number {
    let count = 0;
    for (const block of this.#rows.blocks) {
      const [{ view, end }, { delivered, firstMs, lastMs }] = [block, summaryOf(block)];
      if (firstMs > nowMs && view.getFloat64(0, true) >= from) count += delivered;
      else if (lastMs > nowMs)
        for (let at = 0; at < end; at += retryRowBytes)
          if (view.getFloat64(at + field.deadlineMs, true) > nowMs && view.getFloat64(at, true) >= from)
            count += Math.sign(view.getUint32(at + field.attempt, true));
    }
    return count;
  }

  /** Returns the earliest deadline after `nowMs` of a row that is not blocked. It reads every block that has a due row. */
  nextDueAfter(nowMs: number): number {
    if (this.nextDueMs > nowMs) return this.nextDueMs;
    const of = (block: Block<Summary>): number =>
      dueMsOf(block) > nowMs ? dueMsOf(block) : earliest(block, nowMs);
    return this.#headBlocks(0).reduce((ms, block) => Math.min(ms, of(block)), Infinity);
  }

  /** Yields the rows in [from, to) that are due and not blocked, in offset order. The table must not change meanwhile. */
  *due(nowMs: number, from = 0, to = Infinity): Generator<[number, Lease]> {
    const start = this.nextDueMs > nowMs ? undefined : this.#rows.seek(from);
    if (start === undefined) return;
    for (const block of this.#headBlocks(start.index)) {
      if (dueMsOf(block) > nowMs) continue;
      const { view, end } = block;
      for (let at = block === start.block ? start.at : 0; at < end; at += retryRowBytes) {
        const offset = view.getFloat64(at, true);
        if (offset >= to) return;
        if (!has(view, at, flag.blocked) && view.getFloat64(at + field.deadlineMs, true) <= nowMs)
          yield [offset, readLease(view, at)];
      }
    }
  }

  /** Returns up to `max` unexpired rows in [from, to) whose client ids have one of these hashes. */
  ofClients(
    hashes: ReadonlySet<number>,
    nowMs: number,
    [from, to]: readonly [number, number],
    max: number,
  ): [number, Lease][] {
    const found: [number, Lease][] = [];
    const start = this.#rows.seek(from);
    if (start === undefined) return found;
    for (const { view, end } of this.#rows.blocks.slice(start.index))
      for (let at = view === start.block.view ? start.at : 0; at < end; at += retryRowBytes) {
        if (view.getFloat64(at, true) >= to) return found;
        if (view.getFloat64(at + field.deadlineMs, true) <= nowMs) continue;
        if (!hashes.has(view.getUint32(at + field.client, true))) continue;
        if (found.push([view.getFloat64(at, true), readLease(view, at)]) === max) return found;
      }
    return found;
  }

  /** Yields the offsets in [from, to) that the table has at the first step. The table may change meanwhile. */
  *offsets(from: number, to: number): Generator<number> {
    for (const rows of this.capture().slice(this.#rows.seek(from)?.index ?? Infinity))
      for (let at = 0; at < rows.length; at += retryRowBytes) {
        const offset = rows.readDoubleLE(at);
        if (offset >= to) return;
        if (offset >= from) yield offset;
      }
  }

  *[Symbol.iterator](): Generator<[number, Lease]> {
    for (const { view, end } of this.#rows.blocks)
      for (let at = 0; at < end; at += retryRowBytes) yield [view.getFloat64(at, true), readLease(view, at)];
  }

  /** The offset must not have a row yet. */
  add(offset: number, lease: Lease, isBehindHeld = false): void {
    const first = this.firstOf(lease.messageGroup);
    const { block, at } = this.#rows.insert(offset, lease.generation);
    writeLease(block.view, at, lease);
    if (isBehindHeld) setFlag(block.view, at, flag.behindHeld, true);
    this.#count(block.view, at);
    if (lease.messageGroup !== noMessageGroup) this.#members.insert(lease.messageGroup, offset);
    this.#setBlocked(Math.max(first, offset), true);
    this.#changed();
  }

  setDeadline(offset: number, deadlineMs: number): void {
    const row = this.#find(offset);
    if (row === undefined) return;
    this.#rows.writable(row.block).setFloat64(row.at + field.deadlineMs, deadlineMs, true);
    this.#changed();
  }

  /** Returns whether the offset had a row. */
  delete(offset: number): boolean {
    const row = this.#find(offset);
    if (row === undefined) return false;
    const { messageGroup, attempt } = readLease(row.block.view, row.at);
    const wasBlocked = has(row.block.view, row.at, flag.blocked);
    this.#countBehindHeld(row.block.view, row.at, -1);
    this.#rows.remove(row);
    const member = messageGroup === noMessageGroup ? undefined : this.#members.seek(messageGroup, offset);
    if (member !== undefined) this.#members.remove(member);
    if (attempt === 0) this.undelivered -= 1;
    if (wasBlocked) this.blocked -= 1;
    else this.#setBlocked(this.firstOf(messageGroup), false);
    this.#changed();
    return true;
  }

  /** Returns the rows as immutable buffers. Replicas may divide them differently, but their concatenations are equal (S11). */
  capture(): Buffer[] {
    return this.#rows.capture();
  }

  /** Returns an independent table, without reading any row. */
  copy(): RetryTable {
    const copy = new RetryTable();
    copy.#rows.copyFrom(this.#rows);
    copy.#members.copyFrom(this.#members);
    copy.undelivered = this.undelivered;
    copy.blocked = this.blocked;
    copy.behindHeld = this.behindHeld;
    copy.firstBehindHeld = this.firstBehindHeld;
    copy.extendedUntilMs = this.extendedUntilMs;
    return copy;
  }

  /** Appends captured rows. */
  load(rows: Buffer): void {
    assert(rows.length % retryRowBytes === 0, `stored retries have ${rows.length} bytes`);
    for (const { view, end } of this.#rows.append(rows))
      for (let at = 0; at < end; at += retryRowBytes) this.#count(view, at);
    const members = membersOf(rows);
    if (this.#members.size === 0) this.#members.append(new Uint8Array(members.buffer));
    else
      for (let at = 0; at < members.byteLength; at += memberBytes)
        this.#members.insert(members.getFloat64(at, true), members.getFloat64(at + 8, true));
    this.#changed();
  }

  /**
   * Returns the blocks from an index on that may have a row that is not blocked, in order. A few busy message groups can fill
   * thousands of blocks, so their first rows are looked up instead.
   */
  #headBlocks(from: number): readonly Block<Summary>[] {
    const { blocks } = this.#rows;
    if (this.#members.size < this.size || (this.size - this.blocked) * blocksPerSeek > blocks.length)
      return from === 0 ? blocks : blocks.slice(from);
    const heads = [...this.messageGroups()].flatMap((group) => this.#find(this.firstOf(group)) ?? []);
    const inOrder = heads.filter(({ index }) => index >= from).sort((a, b) => a.index - b.index);
    return [...new Set(inOrder.map(({ block }) => block))];
  }

  #count(view: DataView, at: number): void {
    if (view.getUint32(at + field.attempt, true) === 0) this.undelivered += 1;
    if (has(view, at, flag.blocked)) this.blocked += 1;
    this.#countBehindHeld(view, at, 1);
    if (has(view, at, flag.operation))
      this.extendedUntilMs = Math.max(this.extendedUntilMs, view.getFloat64(at + field.deadlineMs, true));
  }

  #countBehindHeld(view: DataView, at: number, change: number): void {
    if (!has(view, at, flag.behindHeld)) return;
    this.behindHeld += change;
    if (!has(view, at, flag.blocked)) this.firstBehindHeld += change;
  }

  #find(offset: number): Cursor<Summary> | undefined {
    const row = this.#rows.seek(offset);
    return row?.block.view.getFloat64(row.at, true) === offset ? row : undefined;
  }

  #setBlocked(offset: number, isBlocked: boolean): void {
    const row = this.#find(offset);
    if (row === undefined) return;
    const view = this.#rows.writable(row.block);
    setFlag(view, row.at, flag.blocked, isBlocked);
    if (has(view, row.at, flag.behindHeld)) this.firstBehindHeld += isBlocked ? -1 : 1;
    this.blocked += isBlocked ? 1 : -1;
  }

  #changed(): void {
    this.version += 1;
    this.#nextDueMs = undefined;
  }
}

/** Modifies a copy of captured rows for another broker group, whose offsets or clock differ. */
export function shiftRows(rows: Buffer, offsets: number, shiftTime: (ms: number) => number): void {
  const view = new DataView(rows.buffer, rows.byteOffset, rows.length);
  for (let at = 0; at < rows.length; at += retryRowBytes) {
    view.setFloat64(at, view.getFloat64(at, true) + offsets, true);
    for (let time = at + field.deadlineMs; time <= at + field.leasedAtMs; time += 8)
      view.setFloat64(time, shiftTime(view.getFloat64(time, true)), true);
  }
}

/** Returns the sorted index entries of encoded rows. An inherited queue loads a whole table at once, for which inserts are too slow. */
function membersOf(rows: Buffer): DataView {
  const view = new DataView(rows.buffer, rows.byteOffset, rows.length);
  const keys = new BigUint64Array(rows.length / retryRowBytes);
  let count = 0;
  for (let at = 0; at < rows.length; at += retryRowBytes)
    if (has(view, at, flag.messageGroup))
      keys[count++] = (BigInt(view.getUint32(at + field.messageGroup, true)) << 32n) | BigInt(at);
  keys.subarray(0, count).sort();
  const members = new DataView(new ArrayBuffer(count * memberBytes));
  for (let i = 0; i < count; i++) {
    const at = Number(BigInt.asUintN(32, keys[i] ?? 0n));
    members.setFloat64(i * memberBytes, view.getUint32(at + field.messageGroup, true), true);
    members.setFloat64(i * memberBytes + 8, view.getFloat64(at, true), true);
  }
  return members;
}

function dueMsOf(block: Block<Summary>): number {
  return summaryOf(block).dueMs;
}

function summaryOf(block: Block<Summary>): Summary {
  if (block.summary !== undefined) return block.summary;
  const summary = { dueMs: earliest(block, -Infinity), delivered: 0, firstMs: Infinity, lastMs: -Infinity };
  for (let at = 0; at < block.end; at += retryRowBytes) {
    if (block.view.getUint32(at + field.attempt, true) === 0) continue;
    const deadlineMs = block.view.getFloat64(at + field.deadlineMs, true);
    summary.delivered += 1;
    summary.firstMs = Math.min(summary.firstMs, deadlineMs);
    summary.lastMs = Math.max(summary.lastMs, deadlineMs);
  }
  return (block.summary = summary);
}

function earliest({ view, end }: Block<Summary>, afterMs: number): number {
  let first = Infinity;
  for (let at = 0; at < end; at += retryRowBytes) {
    const deadlineMs = view.getFloat64(at + field.deadlineMs, true);
    if (deadlineMs > afterMs && !has(view, at, flag.blocked)) first = Math.min(first, deadlineMs);
  }
  return first;
}

function has(view: DataView, at: number, bit: number): boolean {
  return (view.getUint8(at + field.flags) & bit) !== 0;
}

function setFlag(view: DataView, at: number, bit: number, isSet: boolean): void {
  const flags = view.getUint8(at + field.flags);
  view.setUint8(at + field.flags, isSet ? flags | bit : flags & ~bit);
}

function writeLease(view: DataView, at: number, lease: Lease): void {
  const { messageGroup, operationId, crashes } = lease;
  const { level, excused, isCurrent } = crashes ?? { level: 0, excused: 0, isCurrent: false };
  view.setFloat64(at + field.deadlineMs, lease.deadlineMs, true);
  view.setFloat64(at + field.leasedAtMs, lease.leasedAtMs, true);
  view.setUint32(at + field.messageGroup, messageGroup, true);
  view.setUint32(at + field.operation, hashOf(operationId), true);
  view.setUint32(at + field.client, hashOf(lease.clientId), true);
  view.setUint32(at + field.attempt, lease.attempt, true);
  view.setUint16(at + field.excused, Math.min(0xffff, excused), true);
  view.setUint8(at + field.level, level);
  view.setUint8(
    at + field.flags,
    (messageGroup === noMessageGroup ? 0 : flag.messageGroup) +
      (operationId === '' ? 0 : flag.operation) +
      (crashes === undefined ? 0 : flag.crashes) +
      (lease.isByPolicy === true ? flag.byPolicy : 0) +
      (isCurrent ? flag.currentCrash : 0),
  );
}

function readLease(view: DataView, at: number): Lease {
  const isExtended = has(view, at, flag.operation);
  const lease = {
    attempt: view.getUint32(at + field.attempt, true),
    generation: view.getFloat64(at + field.generation, true),
    deadlineMs: view.getFloat64(at + field.deadlineMs, true),
    leasedAtMs: view.getFloat64(at + field.leasedAtMs, true),
    autoRenew: false,
    doubtful: false,
    clientId: isExtended ? hashedId(view.getUint32(at + field.client, true)) : '',
    attemptId: '',
    operationId: isExtended ? hashedId(view.getUint32(at + field.operation, true)) : '',
    messageGroup: has(view, at, flag.messageGroup)
      ? view.getUint32(at + field.messageGroup, true)
      : noMessageGroup,
    ...(has(view, at, flag.byPolicy) && { isByPolicy: true as const }),
  };
  if (!has(view, at, flag.crashes)) return lease;
  const [level, excused] = [view.getUint8(at + field.level), view.getUint16(at + field.excused, true)];
  return { crashes: { level, excused, isCurrent: has(view, at, flag.currentCrash) }, ...lease };
}
