import { mark } from '../../marks/marks.ts';
import { unreachable } from '../../errors/flotilla-error.ts';
import { takeAll } from './effects.ts';
import * as election from './election.ts';
import * as follower from './follower/append.ts';
import * as followerSeed from './follower/seed.ts';
import { onRecovered } from './log/recovered.ts';
import { checkState } from './invariants.ts';
import { changesTerm, isForUs, isWellFormed } from './intake.ts';
import { writeAmplification } from './disk-report.ts';
import { checkDisk, checkQuorum } from './leader/health.ts';
import { followPreference, transferIfDrained, preferCooldown } from './leader/preference.ts';
import { proposeConfig, proposeData } from './leader/proposal.ts';
import type { ConfigProposal, DataProposal, Proposal } from './log/proposals.ts';
import { readIndex, restartReads } from './leader/read-index.ts';
import {
  becomeOutdated,
  enterEpoch,
  isOfOurEpoch,
  recover,
  type RecoveryRefusal,
} from './membership/recovery.ts';
import { checkMembership, onRemoved } from './membership/removal.ts';
import { announceCommit, onAppendResponse, sendToPeers } from './leader/append.ts';
import { advanceCommit } from './leader/commit.ts';
import { onHeartbeatResponse, sendHeartbeats } from './leader/heartbeat.ts';
import { onUnreachable, watchPeers } from './leader/peers.ts';
import { adoptTerm, becomeFollower } from './role.ts';
import {
  acceptRollback,
  advanceCounters,
  learnCounters,
  onCountersWritten,
  saveChangedCounters,
} from './rollback/counters.ts';
import { detectDivergence } from './rollback/divergence.ts';
import { advanceSeeds, onInstallFloorResponse } from './leader/seeding.ts';
import { CoreState, type LeaderState } from './state.ts';
import { statusOf, type CoreStatus } from './status.ts';
import * as transfer from './leader/transfer.ts';
import type {
  DiskFullLevel,
  AppendResponse,
  ConfigRefusal,
  CoreDeps,
  CoreOptions,
  GroupConfig,
  HeartbeatResponse,
  Input,
  InstallFloorResponse,
  Message,
  Millis,
  Output,
  ProposeResult,
  ProposalRefusal,
  RestoredState,
  SeedOrder,
  Seq,
  SoftState,
} from './types.ts';

/** The Raft core's inputs that report progress or a change in this node's storage. */
type StorageInput = Extract<
  Input,
  {
    kind:
      | 'written'
      | 'applied'
      | 'floorAdvanced'
      | 'seedFetched'
      | 'damaged'
      | 'repaired'
      | 'recovering'
      | 'recovered'
      | 'incomplete'
      | 'diskFull';
  }
>;
/** The inputs that report which disks and logs belong to the broker group's history. */
type LineageInput = Extract<
  Input,
  { kind: 'superseded' | 'diskSucceeded' | 'epochConfirmed' | 'rollbackAccepted' }
>;
/** The responses that followers send to their leader. */
type FollowerResponse = AppendResponse | HeartbeatResponse | InstallFloorResponse;

/**
 * One replica of a Raft group, implemented as a pure state machine. It consumes inputs and returns effects as data; it performs
 * no I/O and reads no clock.
 *
 * The driver calls `step` or `propose` any number of times and then calls `drain` once. It executes the returned storage
 * operations in order, sends the messages, and reports completed writes with the `written` input. All times come from one
 * monotonic clock.
 *
 * The core maintains these invariants, which docs/internals/rules.md lists by id:
 * - A term has at most one leader. The term never decreases, and a node votes at most once per term (I1, I2).
 * - The indexes satisfy floor <= applied <= commit <= last, and only `last` can decrease (I3). The floor is the entry just before
 * the first one that retention has kept.
 * - A committed entry is never truncated or replaced, and a leader never truncates its own log (I5, I6).
 * - A leader advances its commit index only to an entry of its own term that a majority has stored durably (I7).
 * - A node sends a vote or an acknowledgement only after the corresponding write is durable (I9).
 * - A leader has at most one uncommitted configuration, and each configuration changes at most one voter (I10).
 * - A node that may have lost acknowledged entries does not lead, and votes only for candidates that have them (S14).
 * - The vote of a node whose disk is known to be rolled back counts only in a unanimous election (R78).
 *
 * The core throws InvariantError when it detects a violation, and the process must then exit. To follow the algorithm, read
 * `election/election.ts`, `leader/append.ts`, `leader/commit.ts` and `follower/append.ts` next.
 */
export class RaftCore {
  readonly #s: CoreState;
  #emittedSoft: SoftState;
  #emittedSeed: SeedOrder | undefined;

  constructor(options: CoreOptions, restored: RestoredState, deps: CoreDeps) {
    this.#s = new CoreState(options, restored, deps);
    this.#emittedSoft = { role: 'follower', term: restored.term, leader: undefined, removed: false };
  }

  step(input: Input, now: Millis): void {
    this.#advanceClock(now);
    if (this.#s.poisoned) {
      if (input.kind === 'readIndex' || input.kind === 'transfer') this.#dispatch(input);
      return;
    }
    this.#dispatch(input);
    this.#healFaulty();
    checkState(this.#s);
  }

  /** Appends an entry if this node is the leader. A refusal guarantees that nothing was appended (R21). */
  propose(proposal: DataProposal, now: Millis): ProposeResult;
  propose(proposal: ConfigProposal, now: Millis): ProposeResult<ProposalRefusal | ConfigRefusal>;
  propose(
    proposal: DataProposal | ConfigProposal,
    now: Millis,
  ): ProposeResult<ProposalRefusal | ConfigRefusal> {
    this.#advanceClock(now);
    return proposal.entryKind === 'data' ? proposeData(this.#s, proposal) : proposeConfig(this.#s, proposal);
  }

  /**
   * Makes this node the only voter of its broker group, after a majority of the members is lost (R61). Returns the reason if the
   * node refuses, in which case nothing has changed.
   */
  recover(steps: readonly Proposal[], now: Millis, skippedEpochs = 0): RecoveryRefusal | undefined {
    this.#advanceClock(now);
    return recover(this.#s, steps, skippedEpochs);
  }

  /** Returns the storage operations, messages and other effects that the core has produced since the previous call. */
  drain(): Output {
    const s = this.#s;
    if (s.lead !== undefined) {
      sendToPeers(s, s.lead);
      if (s.lead.readId > s.lead.sentReadId) sendHeartbeats(s, s.lead);
      transfer.advanceTransfer(s, s.lead);
    }
    s.emittedLast = s.log.last;
    const commit = s.log.commit > s.emittedCommit ? s.log.commit : undefined;
    s.emittedCommit = s.log.commit;
    return {
      storage: takeAll(s.effects.storage),
      messages: takeAll(s.effects.messages),
      commit,
      reads: takeAll(s.effects.reads),
      soft: this.#changedSoft(),
      seed: this.#changedSeed(),
      transfers: takeAll(s.effects.transfers),
    };
  }

  /** The active Raft configuration (the member list). The getter returns the same object until the configuration changes. */
  get config(): GroupConfig {
    return this.#s.configs.latest;
  }

  get diskFull(): DiskFullLevel {
    return this.#s.diskFull;
  }

  /** The earliest time at which a tick may start an election, or Infinity on a leader or a diverged node. */
  get electionDeadline(): number {
    const { lead, counters, electionDeadline } = this.#s;
    return lead === undefined && !counters.isDiverged ? electionDeadline : Infinity;
  }

  /** The number of uncommitted entries. */
  get uncommitted(): number {
    return this.#s.log.last - this.#s.log.commit;
  }

  status(): CoreStatus {
    return statusOf(this.#s);
  }

  /**
   * Advances the core's time to `now`. The first call after startup counts as contact with a leader, so this node refuses to vote
   * for one election timeout. The refusal is needed because a leader may still hold a read lease based on a heartbeat that this
   * node responded to before the restart (R14).
   */
  #advanceClock(now: Millis): void {
    const s = this.#s;
    if (now > s.now) s.now = now;
    if (s.lastContactAt !== undefined) return;
    s.lastContactAt = now;
    s.resetElectionTimer();
    if (s.isOnlyVoter) s.electionDeadline = now;
  }

  #dispatch(input: Input): void {
    const s = this.#s;
    switch (input.kind) {
      case 'tick':
        return this.#onTick();
      case 'message':
        return this.#onMessage(input.message);
      case 'unreachable':
        return onUnreachable(s, input.peer);
      case 'peerGone':
        onUnreachable(s, input.peer);
        return election.onPeerGone(s, input.peer);
      case 'readIndex':
        return readIndex(s, input.token);
      case 'transfer':
        return transfer.onTransfer(s, input.target);
      case 'paused':
        return this.#onPaused();
      case 'synced':
        return s.diskHealth.onSynced(s.now);
      case 'stopping':
        return saveChangedCounters(s);
      case 'storageFailed':
        return this.#onStorageFailed();
      default:
        return this.#onLineage(input);
    }
  }

  #onLineage(input: LineageInput | StorageInput): void {
    const s = this.#s;
    if (input.kind === 'superseded') becomeOutdated(s);
    else if (input.kind === 'diskSucceeded') s.configs.succeed(input);
    else if (input.kind === 'epochConfirmed') enterEpoch(s, input);
    else if (input.kind === 'rollbackAccepted') acceptRollback(s);
    else this.#onStorage(input);
  }

  #onStorage(input: StorageInput): void {
    const s = this.#s;
    switch (input.kind) {
      case 'written':
        return this.#onWritten(input.seq);
      case 'applied':
        return s.log.appliedTo(input.index);
      case 'floorAdvanced':
        s.log.advanceFloor(input.floor);
        return s.configs.advanceFloor(input.floor);
      case 'seedFetched':
        return followerSeed.onSeedFetched(s, input);
      case 'damaged':
        return this.#onDamaged();
      case 'repaired':
        return this.#onRepaired();
      case 'recovering':
        s.recovering = {};
        return;
      case 'recovered':
        return onRecovered(s, input.log);
      case 'incomplete':
        s.incomplete = input.incomplete;
        return;
      case 'diskFull':
        return this.#onDiskMeasured(input);
      default:
        return unreachable(input);
    }
  }

  #onDiskMeasured({ level, disk }: Extract<Input, { kind: 'diskFull' }>): void {
    const s = this.#s;
    s.diskFull = level;
    s.disk = disk;
    if (disk !== undefined) s.allowanceBytes = disk.allowanceBytes - s.log.unstableBytes * writeAmplification;
    if (level !== 'none') mark(level === 'soft' ? 'diskFullSoft' : 'diskFullHard');
  }

  #onTick(): void {
    const s = this.#s;
    const gap = s.lastTickAt === undefined ? 0 : s.now - s.lastTickAt;
    s.lastTickAt = s.now;
    if (gap > s.options.electionTimeoutMs / 2) this.#onPaused();
    if (s.counters.isDiverged) return;
    advanceCounters(s);
    if (s.lead !== undefined) this.#leaderTick(s.lead);
    else if (s.now >= s.electionDeadline && s.hardStateDurable) {
      if (election.mayCampaign(s)) election.startPreVote(s);
      else {
        election.forgetSilentLeader(s);
        checkMembership(s);
      }
    }
  }

  #leaderTick(lead: LeaderState): void {
    const s = this.#s;
    if (transfer.expireTransfer(s, lead)) lead.preferAt = s.now + preferCooldown(s);
    checkQuorum(s, lead);
    if (s.lead !== undefined) checkDisk(s, lead);
    if (s.lead === undefined) return;
    watchPeers(s, lead);
    followPreference(s, lead);
    transferIfDrained(s, lead);
    advanceSeeds(s, lead);
    announceCommit(s, lead);
    if (s.now >= lead.nextHeartbeatAt) sendHeartbeats(s, lead);
  }

  /**
   * Handles a pause of this process by postponing the next election and, on a leader, the next quorum check. Messages that
   * arrived during the pause are still queued, and may show that the leader or the quorum is alive (R17).
   */
  #onPaused(): void {
    const s = this.#s;
    mark('pauseNoticed');
    s.postponeElection();
    if (s.lead === undefined) return;
    s.lead.quorumGraceUntil = s.now + 2 * s.options.heartbeatIntervalMs;
    restartReads(s);
  }

  #onWritten(seq: Seq): void {
    const s = this.#s;
    const wasDurable = s.hardStateDurable;
    if (seq > s.log.writtenSeq) s.diskHealth.onWritten(s.now);
    s.log.written(seq);
    if (s.hardStateDurable && !wasDurable) election.resumeElectionTimer(s);
    s.effects.release(s.log.writtenSeq, s);
    onCountersWritten(s);
    election.onHardStateWritten(s);
    follower.sendDueAck(s);
    if (s.lead !== undefined) advanceCommit(s, s.lead);
  }

  /**
   * Clears this node's damaged state once every entry that it may have acknowledged is durable and committed. The node may then
   * lead again (S14).
   */
  #healFaulty(): void {
    const { faulty, log, recovering } = this.#s;
    if (faulty === undefined || recovering !== undefined) return;
    if (log.durable >= faulty.claimedLast && log.commit >= faulty.claimedLast) this.#s.faulty = undefined;
  }

  /**
   * Handles damage to the local log. A leader steps down, because it cannot replicate entries that it cannot read. The node does
   * not campaign again until its log is repaired, or every entry that it currently holds is committed (S17). If this node is the
   * only voter, the method does nothing, because no other node could take over.
   */
  #onDamaged(): void {
    const s = this.#s;
    if (s.faulty !== undefined || s.configs.voterSets.every((set) => set.length === 1)) return;
    s.faulty = { claimedLast: s.log.last, claimedTerm: s.log.lastTerm, isComplete: true };
    if (s.role !== 'follower') becomeFollower(s, undefined);
  }

  /** The node must not wait for a commit, because it may be the only one whose log is long enough to win an election. */
  #onRepaired(): void {
    if (this.#s.faulty?.isComplete === true) this.#s.faulty = undefined;
  }

  #onStorageFailed(): void {
    const s = this.#s;
    becomeFollower(s, undefined);
    s.poisoned = true;
    s.effects.dropMessages();
  }

  #onMessage(m: Message): void {
    const s = this.#s;
    if (!isForUs(s, m) || !isWellFormed(m)) {
      s.dropped++;
      return;
    }
    if (s.counters.isDiverged || !isOfOurEpoch(s, m) || detectDivergence(s, m)) return;
    learnCounters(s, m);
    // The leader that was presumed dead has sent a message, so it is running again, and elections must wait for its vote.
    if (m.from === s.goneLeader) s.goneLeader = undefined;
    if (m.term > s.term && changesTerm(m)) adoptTerm(s, m.term);
    if (m.term < s.term) this.#onStale(m);
    else this.#onCurrent(m);
  }

  /** Responds to a request from an older term. The response contains this node's term, so that the sender can update its own (R1). */
  #onStale(m: Message): void {
    const s = this.#s;
    if (m.kind === 'append') follower.rejectStaleAppend(s, m);
    else if (m.kind === 'heartbeat') follower.respondToHeartbeat(s, m);
    else if (m.kind === 'installFloor') followerSeed.rejectStaleInstall(s, m);
    else if (m.kind === 'voteReq' || m.kind === 'preVoteReq') election.onVoteRequest(s, m);
    else if (m.kind === 'preVoteResp' && !m.granted) election.onVoteResponse(s, m);
  }

  #onCurrent(m: Message): void {
    const s = this.#s;
    if (isResponse(m)) {
      if (s.lead !== undefined) onResponse(s, s.lead, m);
      return;
    }
    switch (m.kind) {
      case 'preVoteReq':
      case 'voteReq':
        return election.onVoteRequest(s, m);
      case 'preVoteResp':
      case 'voteResp':
        return election.onVoteResponse(s, m);
      case 'append':
        return follower.onAppend(s, m);
      case 'heartbeat':
        return follower.onHeartbeat(s, m);
      case 'timeoutNow':
        return election.onTimeoutNow(s, m);
      case 'installFloor':
        return followerSeed.onInstallFloor(s, m);
      case 'removed':
        return onRemoved(s, m);
      default:
        return unreachable(m);
    }
  }

  #changedSoft(): SoftState | undefined {
    const { role, term, leader, removed } = this.#s;
    const old = this.#emittedSoft;
    const same = role === old.role && term === old.term && leader === old.leader && removed === old.removed;
    if (same) return undefined;
    this.#emittedSoft = { role, term, leader, removed };
    return this.#emittedSoft;
  }

  #changedSeed(): Output['seed'] {
    const order = this.#s.seeding;
    if (order === this.#emittedSeed) return undefined;
    this.#emittedSeed = order;
    return { order };
  }
}

function isResponse(m: Message): m is FollowerResponse {
  return m.kind === 'appendResp' || m.kind === 'heartbeatResp' || m.kind === 'installFloorResp';
}

function onResponse(s: CoreState, lead: LeaderState, m: FollowerResponse): void {
  if (m.kind === 'appendResp') onAppendResponse(s, lead, m);
  else if (m.kind === 'heartbeatResp') onHeartbeatResponse(s, lead, m);
  else onInstallFloorResponse(s, lead, m);
}
