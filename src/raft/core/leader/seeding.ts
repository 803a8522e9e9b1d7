import { mark } from '../../../marks/marks.ts';
import type { PeerProgress } from './progress.ts';
import type { CoreState, LeaderState, Seed } from '../state.ts';
import { toIndex, type Index, type InstallFloorResponse } from '../types.ts';

/** The leader's side of seeding (snapshot transfer): a peer that needs deleted entries receives the state at the floor instead. */

/** Offers a seed to one peer at a time, and resends the offer every election timeout until the peer responds. Called once per tick. */
export function advanceSeeds(s: CoreState, lead: LeaderState): void {
  if (lead.seed !== undefined && !isDue(s, lead, lead.seed.peer)) lead.seed = undefined;
  if (lead.seed === undefined || s.configs.isStandby(lead.seed.peer.id)) lead.seed = nextSeed(s, lead);
  if (lead.seed === undefined) return;
  const { peer } = lead.seed;
  if (peer.seedOffer?.floor !== s.log.floor.index) {
    if (peer.seedOffer !== undefined) mark('seedFloorMoved');
    lead.seedId++;
    peer.seedOffer = { seedId: lead.seedId, floor: s.log.floor.index };
    lead.seed.sendAt = s.now;
  }
  if (s.now >= lead.seed.sendAt) offer(s, lead.seed, peer.seedOffer.seedId);
}

function offer(s: CoreState, seed: Seed, seedId: number): void {
  const { peer } = seed;
  const { floor } = s.log;
  seed.sendAt = s.now + s.options.electionTimeoutMs;
  mark('seedOffered');
  if (peer.offered < floor.index) peer.offered = floor.index;
  s.effects.send({
    kind: 'installFloor',
    from: s.id,
    to: peer.id,
    fromDiskId: s.options.diskId,
    term: s.term,
    floor,
    seedId,
    leaderCommit: s.log.commit,
  });
}

/**
 * Whether the peer needs a seed and is responsive. An unresponsive peer is skipped so that it does not block other peers, and
 * receives the same offer when it responds again.
 */
function isDue(s: CoreState, lead: LeaderState, peer: PeerProgress): boolean {
  return peer.state === 'seed' && lead.peers.get(peer.id) === peer && isActive(s, peer);
}

function isActive(s: CoreState, peer: PeerProgress): boolean {
  return s.now - peer.lastAckAt <= s.options.electionTimeoutMs;
}

/** Returns the seed to work on. A standby's seed can take long, so the other members never wait for it (R68). */
function nextSeed(s: CoreState, lead: LeaderState): Seed | undefined {
  let standbySeed = lead.seed;
  for (const peer of lead.peers.values()) {
    if (!isDue(s, lead, peer) || s.now < peer.seedAfter) continue;
    if (!s.configs.isStandby(peer.id)) return { peer, sendAt: s.now };
    standbySeed ??= { peer, sendAt: s.now };
  }
  return standbySeed;
}

/**
 * Handles a peer's response to a seed offer. If the seed failed, the leader waits an election timeout before it makes that peer
 * another offer, so that other peers can go first.
 */
export function onInstallFloorResponse(s: CoreState, lead: LeaderState, m: InstallFloorResponse): void {
  const peer = lead.peers.get(m.from);
  if (peer === undefined) return;
  peer.lastAckAt = s.now;
  if (peer.state !== 'seed' || peer.seedOffer?.seedId !== m.seedId) return;
  if (lead.seed?.peer === peer) lead.seed = undefined;
  if (m.ok) {
    const match = toIndex(Math.min(m.match, peer.offered));
    peer.installed(match);
    peer.confirm(match, s.log.termAt(match), m.fromDiskId);
    return;
  }
  mark('seedRepeated');
  peer.seedOffer = undefined;
  peer.seedAfter = s.now + s.options.electionTimeoutMs;
}

/**
 * Returns the highest index that retention may delete without removing entries that a seeded peer still needs to catch up.
 * Returns undefined if no peer is being seeded or catching up after a seed. Standbys do not count (R68).
 */
export function seedFloor(s: CoreState, lead: LeaderState): Index | undefined {
  let lowest =
    lead.seed === undefined || s.configs.isStandby(lead.seed.peer.id) ? undefined : s.log.floor.index;
  for (const peer of lead.peers.values()) {
    if (s.configs.isStandby(peer.id)) continue;
    if (peer.seeded && isActive(s, peer) && (lowest === undefined || peer.match < lowest))
      lowest = peer.match;
  }
  return lowest;
}
