import { createHash } from 'node:crypto';
import { isSafeU64, readU64, writeU64 } from '../../bytes/u64.ts';
import { chainAt } from '../../commitlog/format/batch.ts';
import type { LogFloor } from '../../commitlog/format/state-files.ts';
import { epochEnd } from '../../commitlog/read/epoch-end.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { CoreStatus } from '../../raft/core/status.ts';
import { epochOf } from '../../raft/core/membership/recovery.ts';
import { toIndex, toTerm, type Index } from '../../raft/core/types.ts';
import type { BatchInfo, RaftLog } from '../../raft/driver/raft-log.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';

/**
 * A leader's response to a member of an earlier epoch (R65).
 * - `enter`: the leader's log continues the member's.
 * - `wait`: the broker is not the leader, or does not list the member's disk yet.
 * - `diverged`: the member may have committed entries that the leader lacks, or the logs no longer overlap.
 */
const verdicts = ['enter', 'wait', 'diverged'] as const;
export type Verdict = (typeof verdicts)[number];

/** The size of an encoded verdict. */
export const verdictBytes = 32;

/** The byte offsets in a query. The first four fields are u64, and the disk id is UTF-8 and ends with the query. */
const layout = { term: 0, commit: 8, last: 16, lastTerm: 24, chain: 32, diskId: 40 } as const;
const numbers = ['term', 'commit', 'last', 'lastTerm'] as const;

export type ChainedLog = Pick<RaftLog, 'read'> & {
  readonly floor: Pick<LogFloor, 'index' | 'term' | 'chain'>;
};

/** Describes a member's log to the leader of a later epoch. `term` is that leader's term. */
export async function encodeQuery(
  log: ChainedLog,
  member: Pick<CoreStatus, (typeof numbers)[number]> & { readonly diskId: string },
): Promise<Buffer> {
  const fixed = Buffer.alloc(layout.chain);
  for (const name of numbers) writeU64(fixed, layout[name], member[name]);
  return Buffer.concat([fixed, await chainOf(log, member.commit), Buffer.from(member.diskId)]);
}

/** Returns undefined if the query or the response was damaged in transit. */
export function decodeVerdict(query: Buffer, response: Buffer): Verdict | undefined {
  return verdicts.find((verdict) => encodeVerdict(query, verdict).equals(response));
}

/** Responds to a query with an encoded verdict. @throws FlotillaError if the query is malformed or the log is unreadable */
export async function judgeEntry(
  { log, node }: { readonly log: ChainedLog; readonly node: Pick<RaftNode, 'status'> },
  query: Buffer,
): Promise<Buffer> {
  if (query.length <= layout.diskId || !numbers.every((name) => isSafeU64(query, layout[name])))
    throw new FlotillaError('INVALID_ARGUMENT', 'malformed request to enter an epoch');
  const { role, term, config, last } = node.status();
  const isListed = config.members.some(({ diskId }) => diskId === query.toString('utf8', layout.diskId));
  if (role !== 'leader' || term !== readU64(query, layout.term) || !isListed)
    return encodeVerdict(query, 'wait');
  return encodeVerdict(query, (await continues(log, last, query)) ? 'enter' : 'diverged');
}

async function continues(log: ChainedLog, last: Index, query: Buffer): Promise<boolean> {
  const commit = toIndex(readU64(query, layout.commit));
  if (commit < log.floor.index || commit > last) return false;
  if (!(await chainOf(log, commit)).equals(query.subarray(layout.chain, layout.diskId))) return false;
  // A member's commit index can be stale, above all after a restart. Its later entries may therefore be replaced only if the
  // recovery began from a log that is at least as up to date, as in an election (R8).
  const lastTerm = toTerm(readU64(query, layout.lastTerm));
  const searched = { floor: log.floor, last, entryAt: (index: Index) => entryAt(log, index) };
  const fork = await epochEnd(searched, epochOf(lastTerm));
  if (fork === undefined) return false;
  return fork.term > lastTerm || (fork.term === lastTerm && fork.index >= readU64(query, layout.last));
}

/** A verdict is a hash that includes the query, so that damage in either direction cannot turn one verdict into another. */
function encodeVerdict(query: Buffer, verdict: Verdict): Buffer {
  return createHash('sha256').update(query).update(verdict).digest();
}

async function chainOf(log: ChainedLog, index: Index): Promise<Buffer> {
  return index === log.floor.index ? log.floor.chain : chainAt((await entryAt(log, index)).data);
}

async function entryAt(log: ChainedLog, index: Index): Promise<BatchInfo> {
  const [entry] = await log.read(index, index, 1);
  if (entry === undefined) throw new FlotillaError('INVALID_ARGUMENT', `entry ${index} was deleted`);
  return entry;
}
