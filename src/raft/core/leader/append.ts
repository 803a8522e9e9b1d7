import { buggify } from '../../../marks/buggify.ts';
import { mark } from '../../../marks/marks.ts';
import { assert } from '../../../errors/flotilla-error.ts';
import { advanceCommit } from './commit.ts';
import type { PeerProgress } from './progress.ts';
import { confirmReads } from './read-index.ts';
import type { CoreState, LeaderState } from '../state.ts';
import { toIndex, type AppendResponse, type Index, type Run } from '../types.ts';

/**
 * Sends each peer as many entries as it can accept. Called once per `RaftCore.drain`, so that one append carries several
 * proposals.
 */
export function sendToPeers(s: CoreState, lead: LeaderState): void {
  for (const peer of lead.peers.values()) sendToPeer(s, lead, peer);
}

function sendToPeer(s: CoreState, lead: LeaderState, peer: PeerProgress): void {
  if (peer.state === 'seed' || peer.paused || peer.busy) return;
  if (peer.state === 'probe') sendAppend(s, lead, { peer, entries: true });
  else while (hasRoom(s, peer)) sendAppend(s, lead, { peer, entries: true });
}

/** Whether to send the peer another append. Rechecks the peer's state, because `sendAppend` may have switched the peer to seeding. */
function hasRoom(s: CoreState, peer: PeerProgress): boolean {
  if (peer.state !== 'replicate' || peer.next > s.log.last) return false;
  if (peer.inflights.full) mark(peer.inflights.bytesFull ? 'byteWindowFull' : 'windowFull');
  return !peer.inflights.full;
}

/**
 * Sends the current commit index to the followers that have no entries left to receive (R39). Called once per tick, because
 * sending it after every commit would double the number of messages in a quiet broker group. Under load, the next append carries
 * the commit index anyway.
 */
export function announceCommit(s: CoreState, lead: LeaderState): void {
  for (const peer of lead.peers.values()) {
    const idle = peer.state === 'replicate' && !peer.paused && !peer.busy && peer.next > s.log.last;
    if (idle && peer.sentCommit < s.log.commit) sendAppend(s, lead, { peer, entries: false });
  }
}

/**
 * Sends a peer an append that starts at the peer's `next` index. If `entries` is false, the append is empty, and only announces
 * the commit index or checks where the peer's log ends.
 */
export function sendAppend(
  s: CoreState,
  lead: LeaderState,
  what: { peer: PeerProgress; entries: boolean },
): void {
  const { peer } = what;
  const prevIndex = toIndex(peer.next - 1);
  if (prevIndex < s.log.floor.index) {
    peer.seed();
    return;
  }
  const prevTerm = s.log.termAt(prevIndex);
  const { runs, end, bytes } = what.entries ? takeEntries(s, lead, peer.next) : nothing(prevIndex);
  s.effects.send({
    kind: 'append',
    from: s.id,
    to: peer.id,
    fromDiskId: s.options.diskId,
    term: s.term,
    prevIndex,
    prevTerm,
    runs,
    leaderCommit: s.log.commit,
    readId: lead.readId,
    configs: s.configs.between(peer.next, end),
  });
  peer.sent(end, bytes, s.now);
  peer.sentCommit = s.log.commit;
}

interface Taken {
  readonly runs: readonly Run[];
  readonly end: Index;
  readonly bytes: number;
}

const nothing = (end: Index): Taken => ({ runs: [], end, bytes: 0 });

/** Selects as many entries, starting at `from`, as fit into one append (R26). */
function takeEntries(s: CoreState, lead: LeaderState, from: Index): Taken {
  const runs: Run[] = [];
  let next = from;
  let bytes = 0;
  const bytesMax = buggify('shortAppend') ? 1 : s.options.appendBytesMax;
  while (next <= s.log.last && bytes < bytesMax) {
    const fit = fitOneRun(s, lead, { from: next, bytesMax: bytesMax - bytes });
    if (runs.length > 0 && bytes + fit.bytes > bytesMax) break;
    const previous = runs.at(-1);
    const term = s.log.termAt(next);
    if (previous?.term === term) {
      runs[runs.length - 1] = {
        ...previous,
        count: previous.count + fit.count,
        bytes: previous.bytes + fit.bytes,
      };
    } else runs.push({ firstIndex: next, count: fit.count, term, bytes: fit.bytes });
    next = toIndex(next + fit.count);
    bytes += fit.bytes;
  }
  return { runs, end: toIndex(next - 1), bytes };
}

/**
 * Counts how many entries of the same term, starting at `from`, fit into `bytesMax`. The sizes normally come from the log. New
 * entries that have not been handed to the log yet take their sizes from `lead.ownBytes`.
 */
function fitOneRun(
  s: CoreState,
  lead: LeaderState,
  limit: { readonly from: Index; readonly bytesMax: number },
): { readonly count: number; readonly bytes: number } {
  const { from } = limit;
  if (from > s.emittedLast) return fitOwn(s, lead, limit);
  const end = toIndex(Math.min(s.log.runEnd(from), s.emittedLast));
  const fit = s.sizes.fit(from, end, limit.bytesMax);
  assert(
    fit.count >= 1 && fit.count <= end - from + 1,
    `the log reports that ${fit.count} entries of ${from} to ${end} fit (R26)`,
  );
  return fit;
}

function fitOwn(
  s: CoreState,
  lead: LeaderState,
  limit: { readonly from: Index; readonly bytesMax: number },
): { readonly count: number; readonly bytes: number } {
  const base = s.log.last - lead.ownBytes.length + 1;
  let bytes = lead.ownBytes.at(limit.from - base);
  let count = 1;
  while (limit.from + count <= s.log.last) {
    const size = lead.ownBytes.at(limit.from + count - base);
    if (bytes + size > limit.bytesMax) break;
    bytes += size;
    count++;
  }
  return { count, bytes };
}

/** Updates the peer's progress from its response: which entries it has, and which entry to send next. */
export function onAppendResponse(s: CoreState, lead: LeaderState, m: AppendResponse): void {
  const peer = lead.peers.get(m.from);
  if (peer === undefined) return;
  peer.recordResponse(m, s.now);
  if (m.result.ok) onAccepted(s, lead, { peer, match: m.result.match, diskId: m.fromDiskId });
  else if (peer.state === 'seed') return;
  else if (m.busy)
    peer.probeAt(toIndex(Math.max(peer.match + 1, Math.min(peer.next, m.result.prevIndex + 1))));
  else onRejected(s, peer, m.result);
  confirmReads(s);
}

function onAccepted(
  s: CoreState,
  lead: LeaderState,
  ack: { peer: PeerProgress; match: Index; diskId: string },
): void {
  const { peer } = ack;
  const match = toIndex(Math.min(ack.match, peer.offered));
  if (peer.state === 'seed' && match < s.log.floor.index) return;
  peer.acked(match);
  peer.confirm(match, s.log.termAt(match), ack.diskId);
  assert(
    peer.match <= s.log.last,
    `${peer.id} holds entry ${peer.match}, but the log of its leader ends at ${s.log.last} (I8)`,
  );
  advanceCommit(s, lead);
}

function onRejected(
  s: CoreState,
  peer: PeerProgress,
  hint: AppendResponse['result'] & { readonly ok: false },
): void {
  const rejected = hint.prevIndex;
  const common = s.log.lastAtMost(hint.hintIndex, hint.hintTerm);
  if (hint.lost) peer.lost(toIndex(Math.max(common, 0)));
  if (rejected <= peer.match || (peer.state === 'probe' && rejected !== peer.next - 1)) {
    mark('staleRejectionIgnored');
    return;
  }
  const next = toIndex(Math.max(peer.match + 1, Math.min(rejected, common + 1)));
  if (s.log.termAt(rejected) > s.log.termAt(toIndex(next - 1)) + 1) mark('rejectionSkippedTerms');
  if (next - 1 < s.log.floor.index) peer.seed();
  else peer.probeAt(next);
}
