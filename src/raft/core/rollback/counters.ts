import { mark } from '../../../marks/marks.ts';
import { diskKey, isHigher, knownCountersMax, zeroCounter, type DiskCounter } from '../disk-counter.ts';
import { committedIndex, saveCounters } from '../log/journal.ts';
import { formatOf } from '../membership/config-stack.ts';
import { adoptTerm, becomeFollower } from '../role.ts';
import type { CoreState } from '../state.ts';
import { toTerm, type Message } from '../types.ts';

/** The minimum interval between routine writes of the counters. A shorter one detects newer copies, but costs more syncs. */
export const counterSaveMs = 500;
/** On a slow disk, the interval is this many times the duration of a write, so that the counters rarely delay entries. */
const writesPerSave = 8;

/** Merges the counters in a peer's message into this node's memory, and detects whether this node's disk was rolled back (R78). */
export function learnCounters(s: CoreState, m: Message): void {
  const { counters } = s;
  noteReported(s, m);
  if (isLeaderHeartbeat(s, m)) counters.heartbeatTerm = m.term;
  if (m.counters === undefined) return;
  const { own, known, acceptedTerm, last } = m.counters;
  if (acceptedTerm > counters.acceptedTerm) {
    counters.acceptedTerm = acceptedTerm;
    saveCounters(s);
  }
  remember(s, diskKey(m.fromDiskId), own);
  for (const counter of known) {
    if (counter.disk !== counters.disk) remember(s, counter.disk, counter);
    else if (isHigher(counter, counters.own) && remember(s, counter.disk, counter)) onRolledBack(s, counter);
  }
  if (isLeaderHeartbeat(s, m) && counters.target?.term !== m.term)
    counters.target = { term: m.term, last, leaderDisk: diskKey(m.fromDiskId) };
}

function isLeaderHeartbeat(s: CoreState, m: Message): boolean {
  return m.kind === 'heartbeat' && m.term >= s.term;
}

/** A response without counters comes from a disk that has none, for example a copy from before data format 9. */
function noteReported(s: CoreState, m: Message): void {
  const isResponse = m.kind === 'voteResp' || m.kind === 'preVoteResp' || m.kind === 'heartbeatResp';
  if (isResponse && s.configs.isVoter(m.from))
    s.counters.reported.set(m.from, { disk: diskKey(m.fromDiskId), ...(m.counters?.own ?? zeroCounter) });
}

/** Records a disk's counter if it is the highest so far, and returns whether it was. */
function remember(s: CoreState, disk: string, counter: DiskCounter): boolean {
  const { counters } = s;
  if (!isHigher(counter, counters.highestOf(disk))) return false;
  let known = [
    ...counters.known.filter((each) => each.disk !== disk),
    { disk, term: counter.term, count: counter.count },
  ];
  // The member list of a log that is behind may omit current disks, so such a node forgets a disk only if it has no room.
  if (counters.raised?.term === s.term || known.length > knownCountersMax) {
    const disks = memberDisks(s);
    if (!disks.includes(disk)) return false;
    known = known.filter((each) => disks.includes(each.disk));
  }
  counters.known = known;
  counters.isDirty = true;
  return true;
}

function memberDisks({ id: self, configs, counters }: CoreState): readonly string[] {
  const peers = configs.latest.members.flatMap(({ id, diskId }) =>
    id === self || diskId === undefined ? [] : diskKey(diskId),
  );
  return [counters.disk, ...peers].slice(0, knownCountersMax);
}

function onRolledBack(s: CoreState, highest: DiskCounter): void {
  mark('rollbackNoticed');
  s.counters.wasRolledBack = true;
  s.counters.target = undefined;
  // The disk has acknowledged entries in that term, so the leader of an older term must not bring it up to date.
  if (highest.term > s.term) adoptTerm(s, toTerm(highest.term));
  else if (s.role === 'leader' && !s.isOnlyVoter) becomeFollower(s, undefined);
  saveCounters(s);
}

/**
 * Raises this disk's counter and saves whatever has changed. Called once per tick. The counter grows only while the log is up to
 * date, so a rolled-back disk cannot overtake its peers' memory by restarting or by campaigning (R77).
 */
export function advanceCounters(s: CoreState): void {
  const { counters } = s;
  if (!hasPeers(s) && !counters.isRolledBack) return;
  const leaderDisk = upToDateWith(s);
  // A pending write counts too, because the disk may have just become slow.
  const writeMs = Math.max(s.diskHealth.latency.lastMs, s.diskHealth.waitMs(s.now));
  const intervalMs = Math.max(counterSaveMs, writesPerSave * writeMs);
  if (leaderDisk !== undefined && (counters.isRolledBack || counters.raised?.term !== s.term))
    raise(s, leaderDisk);
  else if (counters.pending === undefined && s.now >= counters.savedAt + intervalMs)
    saveRoutinely(s, leaderDisk);
}

function saveRoutinely(s: CoreState, leaderDisk: string | undefined): void {
  if (leaderDisk !== undefined && s.counters.raised?.index !== s.log.durable) raise(s, leaderDisk);
  else saveChangedCounters(s);
}

export function saveChangedCounters(s: CoreState): void {
  const { isDirty, isInUse, savedCommit } = s.counters;
  if (isDirty || (isInUse && hasPeers(s) && committedIndex(s) > savedCommit.index)) saveCounters(s);
}

function hasPeers(s: CoreState): boolean {
  return s.configs.latest.members.length > 1;
}

/** A rolled-back disk may have lost a vote of the current term. A vote for itself prevents a second one. */
function useUpVote(s: CoreState): void {
  if (s.vote === undefined) s.saveHardState(s.term, s.id);
}

/** Returns the disk of the current leader if the local log has everything that this disk can have acknowledged up to its term. */
function upToDateWith({ counters, lead, log, configs, term, faulty }: CoreState): string | undefined {
  if (lead !== undefined) {
    const isEnabled = counters.isInUse || formatOf(configs.at(log.commit).config) >= counters.firstFormat;
    return isEnabled && log.commit >= lead.termStart ? counters.disk : undefined;
  }
  const { target } = counters;
  if (target?.term !== term || faulty !== undefined) return undefined;
  return Math.min(log.durable, log.matched) >= target.last ? target.leaderDisk : undefined;
}

function raise(s: CoreState, leaderDisk: string): void {
  const { counters } = s;
  if (counters.isRolledBack) useUpVote(s);
  const count = Math.max(counters.own.count, counters.highestOf(counters.disk).count) + 1;
  counters.own = { term: s.term, count };
  counters.leaderDisk = leaderDisk;
  counters.raised = { term: s.term, index: s.log.durable };
  saveCounters(s);
}

/**
 * Lets a rolled-back node vote and lead without the entries that it has lost, because an operator has accepted their loss. A node with a
 * leader is about to catch up, so nothing is lost, and the next failover must not look like a loss (R80).
 */
export function acceptRollback(s: CoreState): void {
  const { counters } = s;
  if (!counters.isRolledBack || s.leader !== undefined) return;
  useUpVote(s);
  const { term, count } = counters.highestOf(counters.disk);
  counters.own = { term, count };
  counters.acceptedTerm = Math.max(counters.acceptedTerm, s.term);
  counters.leaderDisk = '';
  saveCounters(s);
}

export function onCountersWritten({ counters, log }: CoreState): void {
  if (counters.pending === undefined || counters.pending.seq > log.writtenSeq) return;
  counters.durable = counters.pending.own;
  counters.pending = undefined;
}
