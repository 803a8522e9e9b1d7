import { CounterState } from './counter-state.ts';
import type { CounterReport } from './disk-counter.ts';
import { DiskHealth } from './disk-health.ts';
import type { LocalDisk } from './disk-report.ts';
import { mark } from '../../marks/marks.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { LogView } from './log/log-view.ts';
import { ConfigStack } from './membership/config-stack.ts';
import { NumberQueue } from './log/number-queue.ts';
import { Effects } from './effects.ts';
import type { PeerProgress } from './leader/progress.ts';
import { quorumValue } from './membership/quorum.ts';
import {
  toSeq,
  toIndex,
  toMillis,
  type CommitRule,
  type CoreDeps,
  type CoreOptions,
  type DiskFullLevel,
  type Index,
  type LogSizes,
  type Member,
  type Millis,
  type NodeId,
  type RestoredState,
  type Role,
  type SeedOrder,
  type Seq,
  type Term,
} from './types.ts';

/**
 * A linearizable read that waits for a quorum to confirm that this node still leads. `index` is the commit index that the read
 * must see. It is undefined until the leader has committed the first entry of its term.
 */
export interface PendingRead {
  readonly token: number;
  readId: number;
  index: Index | undefined;
}

interface Transfer {
  readonly target: NodeId;
  readonly deadline: number;
  /** True once the transfer's target has nearly caught up. The leader then refuses proposals until the transfer ends (R48). */
  draining: boolean;
  sent: boolean;
}

/** The seed (snapshot transfer) in progress, and when to resend its offer. A leader seeds one peer at a time. */
export interface Seed {
  readonly peer: PeerProgress;
  sendAt: number;
}

/** The range of entries that this node acknowledged and then lost: `after < index <= upTo`. */
export interface Forgotten {
  readonly after: Index;
  readonly upTo: Index;
}

/** State that exists only while this node is the leader. */
export class LeaderState {
  readonly termStart: Index;
  readonly peers = new Map<NodeId, PeerProgress>();
  /** The sizes of the uncommitted entries that this leader has appended in its term, oldest first. */
  readonly ownBytes = new NumberQueue();
  uncommittedBytes = 0;
  nextHeartbeatAt = -Infinity;
  /**
   * The leader does not step down for lack of a quorum before this time. The time is set after a process pause, when responses
   * from followers may still be queued (R17).
   */
  quorumGraceUntil: number;
  reads: PendingRead[] = [];
  /** The id of the latest heartbeat round that linearizable reads are waiting for. `sentReadId` is the latest round that was sent. */
  readId = 0;
  sentReadId = 0;
  transfer: Transfer | undefined;
  /**
   * True once this leader has told a transfer target to campaign. The leader then serves no lease reads for the rest of the term
   * (R50).
   */
  leaseGivenUp = false;
  /** The time of the last process pause. Heartbeats sent before the pause do not count towards the leader's lease (R17). */
  leaseFloor = -Infinity;
  /** When to next try to transfer leadership because of a slow or full disk (R16). */
  diskTransferAt = -Infinity;
  /** When to next check whether the preferred leader can take over (R51). */
  preferAt = Infinity;
  /** When to next try to transfer leadership because an operator has drained this broker (R62). */
  drainTransferAt = -Infinity;
  drainAttempts = 0;
  seed: Seed | undefined;
  /** The id of the latest seed that this leader has offered in its term. Each new offer increments it. */
  seedId = 0;

  constructor(termStart: Index, now: Millis) {
    this.termStart = termStart;
    this.quorumGraceUntil = now;
  }
}

/**
 * All state of one Raft replica, shared by the modules in this folder. Fields that Raft's safety depends on, such as the term and
 * vote, can be changed only through methods.
 */
export class CoreState {
  readonly id: NodeId;
  readonly options: CoreOptions;
  readonly sizes: LogSizes;
  readonly commitRule: CommitRule;
  readonly log: LogView;
  readonly diskHealth: DiskHealth;
  readonly configs: ConfigStack;
  readonly counters: CounterState;
  readonly effects = new Effects();
  now = toMillis(0);
  role: Role = 'follower';
  leader: NodeId | undefined;
  lead: LeaderState | undefined;

  /** When a leader last contacted this node. Startup counts as contact (R14). Undefined until the core has handled its first input. */
  lastContactAt: number | undefined;
  electionDeadline = Infinity;
  lastTickAt: Millis | undefined;
  /** A former leader that is presumed dead, so elections do not wait for its vote. It is cleared when there is a leader again. */
  goneLeader: NodeId | undefined;
  /** Whether each voter granted or refused its vote in this node's current pre-vote or election, including this node itself. */
  readonly votes = new Map<NodeId, boolean>();
  /** The sequence number of the disk write that saves this node's vote for itself. The vote counts only once it is durable (R4). */
  selfVoteSeq = toSeq(0);
  /** The votes of this node's election in the current term, if it has timed out. A late vote resumes that election (R81). */
  suspendedVotes: ReadonlyMap<NodeId, boolean> | undefined;
  /** When this node issued the last write of its term and vote. */
  hardStateIssuedAt = toMillis(0);
  /** Until this time, a candidate expects that the voters are still saving their votes (R81). */
  votesDueAt = -Infinity;

  /** True if this follower owes the leader an acknowledgement that is waiting for a disk write (R34). */
  ackDue = false;
  /** The highest entry index that this follower has acknowledged to the leader of the current term. */
  ackedTo = toIndex(0);
  /**
   * The id of the latest heartbeat round received from the current leader. Responses echo it to confirm the leader's pending
   * reads.
   */
  readIdSeen = 0;

  poisoned = false;
  /** `isComplete` means that the log has lost no entry, but cannot read some of them (S17). */
  faulty: (RestoredState['faulty'] & { readonly isComplete?: true }) | undefined;
  /**
   * Set while log recovery continues behind damage. The node must not change its log, so it refuses entries and seeds (R74).
   * `confirmed` is the latest entry that a heartbeat has named as acknowledged since startup.
   */
  recovering: { confirmed?: { readonly index: Index; readonly term: Term } } | undefined;
  /** The entries that this node acknowledged and then lost, as revealed by a heartbeat. Kept until the process exits (S14). */
  forgotten: Forgotten | undefined;
  diskFull: DiskFullLevel = 'none';
  disk: LocalDisk | undefined;
  /** What remains of the disk's allowance after the entries that its last measurement did not include (S39). */
  allowanceBytes = Infinity;
  /** The term of the latest heartbeat, if it announced that the leader's entries free space (S39). */
  freeingTerm: Term | undefined;
  /** True while this node lacks data below its floor that another replica may have. It then leads only as a last resort (S34). */
  incomplete = false;
  /** Set while this node fetches the state snapshot for a seed. The node rejects appends during that time. */
  seeding: (SeedOrder & { readonly leaderCommit: Index }) | undefined;
  /**
   * After a seed, this node cannot campaign until its commit index reaches this index, which is the leader's commit index at the
   * start of the seed.
   */
  catchUpTo = toIndex(0);
  /** The log index of the configuration that removed this node from the broker group, as reported by another member (R60). */
  removedAt = toIndex(0);
  /**
   * True if an operator recovered the broker group without this node after a lost majority. The node then stops participating
   * (R61).
   */
  outdated = false;
  /** The leader of a later epoch that replicates to this outdated node, and so may let it resume (R65). */
  laterLeader: { readonly id: NodeId; readonly term: Term } | undefined;
  /** When this node last notified each non-member of its removal. Used to limit the rate of those notices. */
  readonly notices = new Map<NodeId, Millis>();
  /**
   * How many times this node has tried to transfer leadership to the preferred broker. Each attempt doubles the backoff. The
   * count is reset when the preferred broker leads, or when this node is drained and follows another leader (R51, R62).
   */
  preferAttempts = 0;
  /** When the preferred broker last transferred leadership to this node, and the length of that series of transfers (R51). */
  returnedLeadership = { at: -Infinity, count: 0 };
  /** The number of Raft messages dropped because they were malformed, misaddressed, or sent from an unexpected disk id (R0). */
  dropped = 0;
  /** The index of the last entry that `RaftCore.drain` has handed to the driver for writing. */
  emittedLast: Index;
  /**
   * The last commit index that `RaftCore.drain` reported to the driver. Installing a seed sets this field to the floor's index,
   * so that the driver is not asked to apply entries that the snapshot already includes.
   */
  emittedCommit: Index;

  readonly canTruncate: NonNullable<CoreDeps['canTruncate']>;
  readonly #random: CoreDeps['random'];
  #term: Term;
  #vote: NodeId | undefined;
  #hardStateSeq = toSeq(0);

  constructor(options: CoreOptions, restored: RestoredState, deps: CoreDeps) {
    this.id = options.id;
    this.options = options;
    this.sizes = deps.log;
    this.canTruncate = deps.canTruncate ?? (() => true);
    this.#random = deps.random;
    this.commitRule = deps.commitRule ?? quorumValue;
    this.log = new LogView(restored);
    this.diskHealth = new DiskHealth(this.log, options);
    assert(
      restored.term >= this.log.lastTerm,
      `the stored term ${restored.term} is below that of the log, ${this.log.lastTerm} (I2)`,
    );
    this.configs = new ConfigStack(restored);
    this.counters = new CounterState(options.diskId, restored, deps.counterFormat);
    this.#term = restored.term;
    this.#vote = restored.vote;
    this.faulty = restored.faulty;
    this.emittedLast = restored.last;
    this.emittedCommit = this.log.commit;
  }

  get term(): Term {
    return this.#term;
  }
  get vote(): NodeId | undefined {
    return this.#vote;
  }
  /** The sequence number of the last write of the term and vote. Votes and acknowledgements wait until that write is durable (I9). */
  get hardStateSeq(): Seq {
    return this.#hardStateSeq;
  }
  get hardStateDurable(): boolean {
    return this.log.writtenSeq >= this.#hardStateSeq;
  }

  /** Saves term and vote in one write (R4). Only a higher term clears the vote, so a node cannot vote twice in a term (R3). */
  saveHardState(term: Term, vote: NodeId | undefined): void {
    assert(term >= this.#term, `the term would decrease from ${this.#term} to ${term} (I2)`);
    const kept = this.#vote === undefined || this.#vote === vote;
    assert(term > this.#term || kept, `the vote of term ${term} changes from ${this.#vote} to ${vote} (I2)`);
    if (term === this.#term && vote === this.#vote) return;
    if (term > this.#term) this.#enterTerm();
    this.#term = term;
    this.#vote = vote;
    this.#hardStateSeq = this.log.issue(this.now);
    this.hardStateIssuedAt = this.now;
    this.effects.storage.push({ kind: 'hardState', seq: this.#hardStateSeq, term, vote });
  }

  /** Discards the state that was valid only in the previous term. */
  #enterTerm(): void {
    this.log.forgetMatch();
    this.effects.dropHeld();
    this.suspendedVotes = undefined;
    this.ackDue = false;
    this.ackedTo = toIndex(0);
    this.readIdSeen = 0;
    if (this.seeding !== undefined) mark('seedAborted');
    this.seeding = undefined;
  }

  /** This node's entry in the member list. Undefined if the node is not listed, or is listed with a different disk id (R0). */
  get ownMember(): Member | undefined {
    const member = this.configs.member(this.id);
    const bound = member?.diskId ?? this.options.diskId;
    return bound === this.options.diskId ? member : undefined;
  }

  get isOnlyVoter(): boolean {
    return this.configs.voterSets.every((set) => set.length === 1) && this.configs.isVoter(this.id);
  }

  /** The fields that add this node's disk counters to a message. There are none until the broker group uses counters (R77). */
  get counterFields(): { readonly counters: CounterReport } | undefined {
    const { counters, lead } = this;
    if (!counters.isInUse) return undefined;
    const [last, termStart] = lead === undefined ? [0, 0] : [this.log.last, lead.termStart];
    const { known, acceptedTerm } = counters;
    return { counters: { own: counters.durable, known, acceptedTerm, last, termStart } };
  }

  /** Whether the disk has stopped completing writes. A disk that is steadily slow is not stalled (R16). */
  get stalled(): boolean {
    return this.diskHealth.isStalled(this.now);
  }

  /**
   * Whether this node must refuse new entries, because too many bytes are waiting to be written or the disk is stalled or full
   * (S8), or log recovery has not ended (R74).
   */
  get busy(): boolean {
    if (this.recovering !== undefined) return true;
    const usesReserve = this.freeingTerm === this.term && this.disk !== undefined;
    const isFull = this.allowanceBytes <= 0 || (this.diskFull === 'hard' && !usesReserve);
    return this.log.unstableBytes > this.options.unstableBytesMax || this.stalled || isFull;
  }

  /**
   * Whether a member has reported that a newer configuration excludes this node (R60). The report is ignored once the local log
   * reaches that configuration, so a stale or wrong report does no lasting harm.
   */
  get removed(): boolean {
    return this.outdated || this.removedAt > this.configs.latestIndex;
  }

  /**
   * Whether this node is the leader, or a leader contacted it within the last election timeout. If so, the node refuses to vote
   * for other candidates (R12).
   */
  get leaseHolds(): boolean {
    if (this.role === 'leader') return true;
    return this.now - (this.lastContactAt ?? -Infinity) < this.options.electionTimeoutMs;
  }

  /**
   * Picks a random election deadline between one and two election timeouts from now, to make split votes rare (R5). Two cases
   * shift the deadline:
   * - An up-to-date preferred leader campaigns one heartbeat interval earlier, but waits at least one timeout (R19).
   * - A drained or incomplete node campaigns one timeout later (R62, S34).
   */
  resetElectionTimer(): void {
    const { electionTimeoutMs, heartbeatIntervalMs, preferredLeader } = this.options;
    const jitter = this.#random.nextU32() % electionTimeoutMs;
    const ahead = preferredLeader === this.id && this.log.matched === this.log.last ? heartbeatIntervalMs : 0;
    const back = this.#campaignsLast ? electionTimeoutMs : 0;
    this.electionDeadline = this.now + electionTimeoutMs + Math.max(0, jitter - ahead) + back;
  }

  /**
   * Schedules an early election because the leader is presumed dead. The voters campaign 50 ms apart, in member list order. The
   * first voter usually wins before the next one starts, provided that its log is up to date.
   */
  scheduleEarlyElection(): void {
    const { members } = this.configs.latest;
    const others = members.filter(({ id, role }) => role === 'voter' && id !== this.goneLeader);
    const turn = others.findIndex(({ id }) => id === this.id);
    this.#electSoon(50 * Math.max(0, turn), 20);
  }

  /** Retries an undecided election after the leader has died. The delay is random, so that the candidates do not collide again. */
  retryElection(): void {
    this.#electSoon(0, 141);
  }

  get #campaignsLast(): boolean {
    return this.incomplete || this.configs.isDrained(this.id);
  }

  #electSoon(afterMs: number, jitterMs: number): void {
    const back = this.#campaignsLast ? 300 : 0;
    this.electionDeadline = this.now + 10 + afterMs + (this.#random.nextU32() % jitterMs) + back;
  }

  /** Delays the election, so that messages that were queued during a process pause are handled first (R17). */
  postponeElection(): void {
    const { heartbeatIntervalMs, electionTimeoutMs } = this.options;
    this.electionDeadline = this.now + 2 * heartbeatIntervalMs + (this.#random.nextU32() % electionTimeoutMs);
  }

  /** Returns the index of the last entry that a member has stored. For this node, only durable entries count (R25). */
  readonly matchOf = (id: NodeId): number =>
    id === this.id ? this.log.durable : (this.lead?.peers.get(id)?.match ?? 0);
}
