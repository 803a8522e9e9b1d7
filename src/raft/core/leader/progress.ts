import { assert } from '../../../errors/flotilla-error.ts';
import type { DiskReport } from '../disk-report.ts';
import { RecentLatency } from '../recent-latency.ts';
import { Inflights } from './inflights.ts';
import {
  UNKNOWN_TERM,
  toIndex,
  type Confirmed,
  type CoreOptions,
  type Index,
  type Member,
  type Millis,
  type NodeId,
  type Term,
} from '../types.ts';

/**
 * How the leader replicates to a peer.
 * - `probe`: the leader does not know which entries the peer has, and sends one append at a time to find out.
 * - `replicate`: the leader pipelines appends, up to the size of the flow control window.
 * - `seed`: the peer needs entries that retention has deleted, so the peer fetches the state snapshot at the floor instead.
 */
export type ProgressState = 'probe' | 'replicate' | 'seed';

/**
 * The leader's record of one peer's replication progress in the current term. `next` is the index of the next entry to send to
 * the peer, and `match` is the index of the last entry that the peer acknowledged.
 */
export class PeerProgress {
  readonly id: NodeId;
  readonly inflights: Inflights;
  /** The id of the peer's disk, or undefined if the configuration does not record a disk for the peer yet (R0). */
  readonly diskId: string | undefined;
  state: ProgressState = 'probe';
  /** True while the leader waits for the peer's response to a probe, and sends it only heartbeats. Any response clears the flag. */
  paused = false;
  /**
   * True if the peer is over its memory limit or its disk is stalled or full. A busy peer receives no entries and is not a target
   * for a leadership transfer (S8, R16).
   */
  busy = false;
  /** True if the peer lacks data below its floor. It is then neither promoted nor made leader (S34). */
  incomplete = false;
  disk: DiskReport | undefined;
  /** The highest commit index sent to the peer. */
  sentCommit = toIndex(0);
  /**
   * The highest entry index that this leader has sent to the peer. If the peer acknowledges a higher index, the leader uses this
   * index instead (R36).
   */
  offered = toIndex(0);
  /** The highest entry that the peer has acknowledged to this leader. Unlike `match`, it does not decrease if the peer loses data. */
  confirmed: Confirmed | undefined;
  /** When the peer last responded in this term. The leader steps down if too few peers have responded recently (R15). */
  lastAckAt: Millis;
  /** When the leader sent the latest heartbeat that the peer has responded to. The leader's read lease is computed from it (R45). */
  ackedSendTime = -Infinity;
  /**
   * The id of the latest heartbeat round that the peer has responded to. A linearizable read completes once a quorum has
   * responded to the read's round (R43).
   */
  readAck = 0;
  /** The time since which the peer has been nearly caught up (see `isNear`), or undefined if it lags. Updated once per tick (R55). */
  nearSince: Millis | undefined;
  /** True if the peer has installed a seed and has not caught up yet. */
  seeded = false;
  /** The latest seed that the leader offered to this peer. If the leader's floor moves, the leader makes a new offer. */
  seedOffer: { readonly seedId: number; readonly floor: Index } | undefined;
  /** The earliest time at which the leader may offer this peer another seed after a failed one. */
  seedAfter = -Infinity;
  readonly #latency = new RecentLatency();
  /** The append whose acknowledgement is being timed. The leader times one append at a time. */
  #timedEnd: Index | undefined;
  #timedAt = 0;
  #match = toIndex(0);
  #next: Index;

  constructor(
    member: Member,
    next: Index,
    start: { now: Millis; options: CoreOptions; leader?: Member | undefined },
  ) {
    this.id = member.id;
    this.diskId = member.diskId;
    this.#next = next;
    this.lastAckAt = start.now;
    this.inflights = new Inflights(
      windowEntriesOf(member, start.leader, start.options),
      start.options.windowBytesMax,
    );
  }

  get match(): Index {
    return this.#match;
  }
  get next(): Index {
    return this.#next;
  }

  /** How long the peer has recently taken to acknowledge entries, or how long it has been taking now if that is longer (R16). */
  latencyMs(now: Millis): number {
    return Math.max(this.#latency.peakMs(now), this.waitMs(now));
  }

  /** How long the leader has been waiting for the acknowledgement of the timed append. */
  waitMs(now: Millis): number {
    return this.#timedEnd === undefined ? 0 : now - this.#timedAt;
  }

  /** Records a response from the peer in the current term. */
  recordResponse({ busy, readId }: { readonly busy: boolean; readonly readId: number }, now: Millis): void {
    this.lastAckAt = now;
    this.busy = busy;
    if (readId > this.readAck) this.readAck = readId;
  }

  /** Records that the leader sent the peer an append whose last entry has index `end`. */
  sent(end: Index, bytes: number, now: Millis): void {
    if (end >= this.#next) this.#sentEntries(end, bytes, now);
    else if (this.state === 'probe') this.paused = true;
    if (end > this.offered) this.offered = end;
  }

  #sentEntries(end: Index, bytes: number, now: Millis): void {
    if (this.#timedEnd === undefined) {
      this.#timedEnd = end;
      this.#timedAt = now;
    }
    if (this.state === 'probe') {
      this.paused = true;
      return;
    }
    this.inflights.add(end, bytes);
    this.#next = toIndex(end + 1);
  }

  /** Records that the peer has durably stored all entries up to `match`. */
  acked(match: Index): void {
    assert(
      match <= this.offered,
      `${this.id} acknowledged entry ${match}, but was sent none above ${this.offered} (R36)`,
    );
    if (this.#timedEnd !== undefined && match >= this.#timedEnd) {
      this.#latency.add(this.waitMs(this.lastAckAt), this.lastAckAt);
      this.#timedEnd = undefined;
    }
    if (match > this.#match) this.#match = match;
    if (this.#next <= this.#match) this.#next = toIndex(this.#match + 1);
    if (this.state === 'replicate') this.inflights.freeTo(this.#match);
    else this.#startReplicate();
    this.paused = false;
  }

  /**
   * Records that the peer has acknowledged entry `index` on the disk `diskId`. Each heartbeat names the latest such entry, so
   * that the peer can detect whether it has lost the entry. An entry below the leader's floor is not recorded, because it is
   * committed and its term is no longer known.
   */
  confirm(index: Index, term: Term, diskId: string): void {
    const known = this.confirmed?.diskId === diskId ? this.confirmed.index : 0;
    if (index > known && term !== UNKNOWN_TERM) this.confirmed = { index, term, diskId };
  }

  /**
   * Lowers the peer's match index after the peer has lost acknowledged entries, because its disk is damaged or was restored from
   * an older copy. No other method lowers the match index (S14). Committed entries stay safe, because the peer cannot lead until
   * it has received the lost entries again.
   */
  lost(match: Index): void {
    if (match >= this.#match) return;
    this.#match = match;
    this.probe();
  }

  /** Records that the peer has installed a seed, so its log now starts at `floor`. The leader replicates later entries normally. */
  installed(floor: Index): void {
    if (floor > this.#match) this.#match = floor;
    this.seeded = true;
    this.seedOffer = undefined;
    this.probe();
  }

  /** Restarts replication from the entry after the peer's last acknowledged one, because later appends may have been lost (R40). */
  probe(): void {
    this.probeAt(toIndex(this.#match + 1));
  }

  probeAt(next: Index): void {
    assert(next > this.#match, `${this.id} holds entry ${this.#match}, next must not be ${next} (I8)`);
    this.state = 'probe';
    this.paused = false;
    this.#next = next;
    this.#timedEnd = undefined;
    this.inflights.clear();
  }

  seed(): void {
    this.state = 'seed';
    this.inflights.clear();
  }

  #startReplicate(): void {
    this.state = 'replicate';
    this.#next = toIndex(this.#match + 1);
    this.inflights.clear();
  }
}

/**
 * Returns how many appends may be in flight to a member. Commits do not wait for a learner, so a busy leader sends hundreds of
 * appends during one round trip to a learner at another site. With the usual window, such a learner would never count as caught up.
 */
export function windowEntriesOf(
  { role, site }: Member,
  leader: Member | undefined,
  { windowMessagesMax }: CoreOptions,
): number {
  return role === 'learner' && site !== leader?.site ? 16 * windowMessagesMax : windowMessagesMax;
}

/** Whether the peer has nearly caught up: all entries up to `last` were sent to it, and its flow control window is not full. */
export function isNear(peer: PeerProgress, last: Index): boolean {
  return peer.state === 'replicate' && peer.next > last && !peer.inflights.full;
}
