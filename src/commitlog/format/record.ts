import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { GroupConfig, Member, NodeId } from '../../raft/core/types.ts';
import type { BatchDraft, BatchInfo } from '../../raft/driver/raft-log.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { batchHeader, recordKind, recordPrefix } from './layout.ts';

/**
 * The byte offset at which the body of a `termStart` or `config` record begins. The record's size, its kind and three zero bytes
 * come first.
 */
const bodyStart = 8;
const roles = ['voter', 'learner'] as const;
const modes = ['open', 'drained', 'closed'] as const;

/** The first entry of a term, which records the leader and the time of its election. */
interface TermStartRecord {
  readonly leader: NodeId;
  /** ms since 1970 */
  readonly wallClockMs: number;
}

function newRecord(kind: number, bodyBytes: number): Buffer {
  const record = Buffer.alloc(bodyStart + bodyBytes);
  record.writeUInt32LE(record.length, recordPrefix.bytes);
  record.writeUInt8(kind, recordPrefix.kind);
  return record;
}

function checkKind(record: Buffer, kind: number): void {
  if (record.length < bodyStart || record.readUInt8(recordPrefix.kind) !== kind)
    throw new FlotillaError('DATA_CORRUPT', `record is not of kind ${kind}`);
}

/** Encodes the first record of a term. Its body is the u64 wall-clock time, then the leader's name as a u16 length and UTF-8 bytes. */
export function encodeTermStartRecord(start: TermStartRecord): Buffer {
  const leader = Buffer.from(start.leader);
  const record = newRecord(recordKind.termStart, 10 + leader.length);
  writeU64(record, bodyStart, start.wallClockMs);
  record.writeUInt16LE(leader.length, bodyStart + 8);
  leader.copy(record, bodyStart + 10);
  return record;
}

export function decodeTermStartRecord(record: Buffer): TermStartRecord {
  checkKind(record, recordKind.termStart);
  const length = record.readUInt16LE(bodyStart + 8);
  return {
    wallClockMs: readU64(record, bodyStart),
    leader: record.toString('utf8', bodyStart + 10, bodyStart + 10 + length),
  };
}

/**
 * Encodes a config record. Equal configurations encode to equal bytes. The body has these parts:
 * 1. u64 version and u16 member count.
 * 2. Per member: u8 role, u16 + UTF-8 id, u16 + UTF-8 disk id (empty if the member's disk is not recorded yet).
 * 3. Per member: u16 + UTF-8 address (empty if unknown). In data format 1, this part is omitted if no member has an address.
 * 4. u16 data format, omitted in data format 1.
 * 5. Per member: u8 mode. This part is omitted if the mode of every member is `open` and part 6 is omitted.
 * 6. Per member: u8 + UTF-8 site (empty for the default site). This part is omitted if no member has another site.
 */
export function encodeConfigRecord(config: GroupConfig): Buffer {
  const members = config.members.map((member) => ({
    role: roles.indexOf(member.role),
    id: Buffer.from(member.id),
    disk: Buffer.from(member.diskId ?? ''),
  }));
  const { format = dataFormats.first } = config;
  const isNew = format > dataFormats.first;
  const addressed = isNew || config.members.some((member) => member.address !== undefined);
  const addresses = addressed ? config.members.map((member) => Buffer.from(member.address ?? '')) : [];
  const sites = encodeSites(config);
  const isPlain = sites.length === 0 && config.members.every(({ mode }) => mode === undefined);
  const memberModes = isPlain ? [] : config.members.map((member) => modes.indexOf(member.mode ?? 'open'));
  const size =
    members.reduce((sum, { id, disk }) => sum + 5 + id.length + disk.length, 10) +
    addresses.reduce((sum, address) => sum + 2 + address.length, 0) +
    (isNew ? 2 : 0) +
    memberModes.length +
    sites.length;
  const record = newRecord(recordKind.config, size);
  writeU64(record, bodyStart, config.version);
  record.writeUInt16LE(members.length, bodyStart + 8);
  let at = bodyStart + 10;
  for (const { role, id, disk } of members) {
    at = record.writeUInt8(role, at);
    at = record.writeUInt16LE(id.length, at);
    at += id.copy(record, at);
    at = record.writeUInt16LE(disk.length, at);
    at += disk.copy(record, at);
  }
  for (const address of addresses) {
    at = record.writeUInt16LE(address.length, at);
    at += address.copy(record, at);
  }
  if (isNew) at = record.writeUInt16LE(format, at);
  for (const mode of memberModes) at = record.writeUInt8(mode, at);
  sites.copy(record, at);
  return record;
}

function encodeSites({ members }: GroupConfig): Buffer {
  if (members.every(({ site }) => site === undefined)) return Buffer.alloc(0);
  const sites = members.map(({ site = '' }) => Buffer.from(site));
  return Buffer.concat(sites.flatMap((site) => [Buffer.of(site.length), site]));
}

export function decodeConfigRecord(record: Buffer): GroupConfig {
  checkKind(record, recordKind.config);
  const count = record.readUInt16LE(bodyStart + 8);
  const members: Omit<Member, 'address'>[] = [];
  const end = record.readUInt32LE(recordPrefix.bytes);
  let at = bodyStart + 10;
  const text = (): string => {
    const length = record.readUInt16LE(at);
    at += 2 + length;
    return record.toString('utf8', at - length, at);
  };
  for (let i = 0; i < count; i++) {
    const role = roles[record.readUInt8(at)];
    if (role === undefined) throw new FlotillaError('DATA_CORRUPT', 'config record names an unknown role');
    at += 1;
    const id = text();
    const disk = text();
    members.push({ id, role, diskId: disk === '' ? undefined : disk });
  }
  const addressed = at < end;
  const config = {
    version: readU64(record, bodyStart),
    members: members.map((member) => ({ ...member, address: (addressed ? text() : '') || undefined })),
  };
  if (at === end) return config;
  const format = record.readUInt16LE(at);
  const modesAt = at + 2;
  if (modesAt === end) return { ...config, format };
  const withModes = config.members.map((member, i) => withMode(member, record[modesAt + i]));
  return { ...config, format, members: withSites(withModes, record.subarray(modesAt + count, end)) };
}

function withSites(members: readonly Member[], sites: Buffer): readonly Member[] {
  let at = 0;
  return members.map((member) => {
    const length = sites[at] ?? 0;
    at += 1 + length;
    return length === 0 ? member : { ...member, site: sites.toString('utf8', at - length, at) };
  });
}

function withMode(member: Member, code: number | undefined): Member {
  const mode = modes[code ?? -1];
  if (mode === undefined) throw new FlotillaError('DATA_CORRUPT', 'config record names an unknown mode');
  return mode === 'open' ? member : { ...member, mode };
}

/** Returns the draft of a batch (Raft entry) that contains only this record. A draft is a batch that has no header yet. */
export function singleRecordDraft(record: Buffer, storeTimestampMs: number): BatchDraft {
  return { parts: [record], recordCount: 1, bytes: record.length, storeTimestampMs };
}

/**
 * Calls `visit` for each record of a batch. `at` is the record's offset in `batch.data`, so its CommitLog position is
 * `batch.offset + at`.
 * @throws FlotillaError DATA_CORRUPT if the record sizes do not add up to the batch size
 */
export function forEachRecord(
  batch: BatchInfo,
  visit: (data: Buffer, at: number, bytes: number, kind: number) => void,
): void {
  const { data } = batch;
  let at: number = batchHeader.bytes;
  for (let i = 0; i < batch.recordCount; i++) {
    const bytes = at + 5 <= data.length ? data.readUInt32LE(at + recordPrefix.bytes) : 0;
    if (bytes < 5 || at + bytes > data.length)
      throw new FlotillaError('DATA_CORRUPT', `record ${i} of batch ${batch.index} has a wrong size`);
    visit(data, at, bytes, data.readUInt8(at + recordPrefix.kind));
    at += bytes;
  }
  if (at !== data.length)
    throw new FlotillaError('DATA_CORRUPT', `batch ${batch.index} has bytes after its last record`);
}
