import { mark } from '../../../marks/marks.ts';
import { onLeaderContact } from './append.ts';
import { installFloor } from '../log/journal.ts';
import { mayDiscardEntries } from '../rollback/divergence.ts';
import type { CoreState } from '../state.ts';
import {
  toIndex,
  type Index,
  type InstallFloor,
  type InstallFloorResponse,
  type NodeId,
  type Seq,
  type Term,
} from '../types.ts';

/**
 * Handles a seed (snapshot transfer) offer, which the leader sends when retention has deleted the entries that this node needs
 * next. If the local log already reaches the leader's floor, replication resumes from there. Otherwise this node fetches the
 * state snapshot at that floor.
 */
export function onInstallFloor(s: CoreState, m: InstallFloor): void {
  onLeaderContact(s, m.from);
  const { floor, seedId } = m;
  if (floor.index <= s.log.commit || s.log.termAt(floor.index) === floor.term) fastForward(s, m);
  else if (s.recovering !== undefined || !mayDiscardEntries(s))
    respond(s, s.hardStateSeq, { to: m.from, seedId, match: undefined });
  else if (s.seeding?.seedId !== seedId) {
    const { from, term, payload, leaderCommit } = m;
    s.seeding = { from, term, seedId, floor, payload, leaderCommit };
  }
}

/**
 * Completes a seed without fetching a snapshot, because the local log already matches the leader's log up to the leader's floor.
 * Also advances the commit index to that floor, because a floor is always committed.
 */
function fastForward(s: CoreState, { from, floor, seedId }: InstallFloor): void {
  mark('seedFastForward');
  s.seeding = undefined;
  if (floor.index > s.log.commit) s.log.commitTo(floor.index);
  respond(s, s.log.lastSeq, { to: from, seedId, match: floor.index });
}

/**
 * Handles the end of a seed's snapshot download. If the download succeeded, installs the snapshot and replaces the log. Then
 * reports the result to the leader. A download for an earlier term or an earlier offer is ignored.
 */
export function onSeedFetched(
  s: CoreState,
  fetched: { readonly term: Term; readonly seedId: number; readonly ok: boolean },
): void {
  const { seeding } = s;
  if (seeding === undefined || s.term !== fetched.term || seeding.seedId !== fetched.seedId) return;
  s.seeding = undefined;
  const { from: to, seedId, floor } = seeding;
  if (!fetched.ok) {
    respond(s, s.hardStateSeq, { to, seedId, match: undefined });
    return;
  }
  mark('seedInstalled');
  installFloor(s, floor, seeding.payload);
  s.catchUpTo = seeding.leaderCommit;
  respond(s, s.log.lastSeq, { to, seedId, match: floor.index });
}

/** Sends the result of a seed to the leader once storage operation `needSeq` is durable (I9). */
function respond(s: CoreState, needSeq: Seq, result: SeedResult): void {
  s.effects.hold(needSeq, response(s, result));
  s.effects.release(s.log.writtenSeq, s);
}

/** Rejects a seed offer from the leader of an older term. The response contains this node's term, so the sender steps down (R1). */
export function rejectStaleInstall(s: CoreState, { from: to, seedId }: InstallFloor): void {
  s.effects.send(response(s, { to, seedId, match: undefined }));
}

interface SeedResult {
  readonly to: NodeId;
  readonly seedId: number;
  /** The index up to which this node's log now matches the leader's log, or undefined if the seed failed. */
  readonly match: Index | undefined;
}

function response(s: CoreState, { to, seedId, match }: SeedResult): InstallFloorResponse {
  return {
    kind: 'installFloorResp',
    from: s.id,
    to,
    fromDiskId: s.options.diskId,
    term: s.term,
    seedId,
    ok: match !== undefined,
    match: match ?? toIndex(0),
  };
}
