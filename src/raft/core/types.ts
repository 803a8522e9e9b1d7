import { InvariantError } from '../../errors/flotilla-error.ts';
import type { CounterReport, SavedCounters } from './disk-counter.ts';
import type { DiskReport, LocalDisk } from './disk-report.ts';
import type { ConfigRefusal, ProposalRefusal, TransferFailure } from './refusals.ts';

export type { ConfigRefusal, ProposalRefusal, TransferFailure };

/** The position of an entry (one batch) in the Raft log. The first entry has index 1. */
export type Index = number & { readonly unit: 'Index' };
/** A Raft term. The term is 0 before the first election. */
export type Term = number & { readonly unit: 'Term' };
/** A time in milliseconds on one process's monotonic clock. Values from different processes cannot be compared. */
export type Millis = number & { readonly unit: 'Millis' };
/** The sequence number of a storage operation. `written(seq)` means that all operations up to `seq` are durable (S1). */
export type Seq = number & { readonly unit: 'Seq' };
/** The name of a broker, unique in its broker group. */
export type NodeId = string;

const isNatural = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
const isIndex = (value: number): value is Index => isNatural(value);
const isTerm = (value: number): value is Term => isNatural(value);
const isUnknownTerm = (value: number): value is Term => value === -1;
const isMillis = (value: number): value is Millis => isNatural(value);
const isSeq = (value: number): value is Seq => isNatural(value);

function outOfRange(what: string, value: number): InvariantError {
  return new InvariantError(`${what} out of range: ${value}`);
}
export function toIndex(value: number): Index {
  if (!isIndex(value)) throw outOfRange('index', value);
  return value;
}
export function toTerm(value: number): Term {
  if (!isTerm(value)) throw outOfRange('term', value);
  return value;
}
export function toMillis(value: number): Millis {
  if (!isMillis(value)) throw outOfRange('millis', value);
  return value;
}
export function toSeq(value: number): Seq {
  if (!isSeq(value)) throw outOfRange('seq', value);
  return value;
}

/** The result of `termAt` for an index outside the log. The value is not 0, because 0 is the term before the first election (R27). */
export const UNKNOWN_TERM: Term = unknownTerm(-1);

function unknownTerm(value: number): Term {
  if (!isUnknownTerm(value)) throw outOfRange('unknown term', value);
  return value;
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';
export type EntryKind = 'data' | 'termStart' | 'config';

/** A series of consecutive log entries that have the same term. `bytes` is their total size. */
export interface Run {
  readonly firstIndex: Index;
  readonly count: number;
  readonly term: Term;
  readonly bytes: number;
}

export interface Member {
  readonly id: NodeId;
  readonly role: 'voter' | 'learner';
  /** The id of the member's data directory, or undefined until a Raft configuration has recorded that id (R0). */
  readonly diskId: string | undefined;
  /** The last known host:port of the member's peer port. If undefined, the address comes from configuration files. */
  readonly address: string | undefined;
  /** Set if an operator has drained or closed the member. The member then hands leadership to a caught-up voter (R62). */
  readonly mode?: 'drained' | 'closed';
  /** The member's site. Absent for the default site, and until the leader has recorded the site (R64). */
  readonly site?: string;
}
/** A Raft configuration: the full member list, never a delta (R53). The list is empty on a node that is waiting to join (R59). */
export interface GroupConfig {
  readonly version: number;
  readonly members: readonly Member[];
  /** The newest data format that log entries may use. The value never decreases. Absent means data format 1. */
  readonly format?: number;
}

/** Consecutive entries of one term, which end where the next run begins. */
export interface TermRun {
  readonly term: Term;
  readonly firstIndex: Index;
}

/** Describes the last entry that retention has deleted. The log continues after it. In a new log, the index and term are 0. */
export interface Floor {
  readonly index: Index;
  readonly term: Term;
  readonly config: GroupConfig;
  /** The latest terms of the deleted entries, in log order (R79). Absent before data format 9. */
  readonly terms?: readonly TermRun[];
}

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly fromDiskId: string;
  readonly term: Term;
  /** The sender's wall clock, on votes, heartbeats and heartbeat responses. The core neither sets nor reads it (S52). */
  readonly wallMs?: number;
  /** The disk counters that the sender knows, on votes, heartbeats and their responses (R77). */
  readonly counters?: CounterReport;
}
export interface VoteRequest extends Envelope {
  readonly kind: 'preVoteReq' | 'voteReq';
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /** True if a leadership transfer started the election. Voters then vote even if a leader contacted them recently (R12). */
  readonly transfer: boolean;
}
export interface VoteResponse extends Envelope {
  readonly kind: 'preVoteResp' | 'voteResp';
  readonly granted: boolean;
}
/** Raft's AppendEntries request. The core lists only indexes and terms. The sender's driver attaches the entries' bytes. */
export interface Append extends Envelope {
  readonly kind: 'append';
  readonly prevIndex: Index;
  readonly prevTerm: Term;
  readonly runs: readonly Run[];
  readonly leaderCommit: Index;
  readonly readId: number;
  /** The Raft configurations among this append's entries. The follower activates each one as soon as it appends it (R53). */
  readonly configs: readonly { readonly index: Index; readonly config: GroupConfig }[];
  /** The received entries. The core does not read them, and passes them on in the follower's storage operation. */
  readonly payload?: unknown;
}
export interface AppendResponse extends Envelope {
  readonly kind: 'appendResp';
  readonly result:
    | { readonly ok: true; readonly match: Index }
    | {
        readonly ok: false;
        readonly prevIndex: Index;
        readonly hintIndex: Index;
        readonly hintTerm: Term;
        /** The follower may have lost acknowledged entries, because its disk is damaged or is an older copy (S14). */
        readonly lost: boolean;
      };
  readonly floorIndex: Index;
  readonly readId: number;
  /** True if the follower cannot accept entries now, for example because too many bytes are waiting to be written (S8). */
  readonly busy: boolean;
}
/** Identifies a log entry that a follower has acknowledged, and the disk on which the follower stored it. */
export interface Confirmed {
  readonly index: Index;
  readonly term: Term;
  readonly diskId: string;
}
export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /** Set if the follower should accept entries even at the hard limit (S39). */
  readonly freesSpace?: true;
  readonly commit: Index;
  readonly readId: number;
  readonly sentAt: Millis;
  /** The last entry that the follower acknowledged to this leader. A follower that lacks this entry has lost data (S14). */
  readonly confirmed: Confirmed | undefined;
}
export interface HeartbeatResponse extends Envelope {
  readonly kind: 'heartbeatResp';
  readonly readId: number;
  /** The heartbeat's send time on the leader's clock, echoed back so that the leader can compute its read lease. */
  readonly sentAt: Millis;
  readonly busy: boolean;
  /** True if the follower needs an append to verify that its log matches the leader's log up to the commit index (R33). */
  readonly unverified: boolean;
  /** Set if the follower lacks data below its floor that another replica may have (S34). */
  readonly incomplete?: true;
  readonly disk?: DiskReport;
}
/** Completes a leadership transfer by making the target campaign immediately (R49). */
export interface TimeoutNow extends Envelope {
  readonly kind: 'timeoutNow';
  readonly minLast: Index;
}
/** Offers a seed to a follower that needs deleted entries. The follower must fetch the state snapshot at the leader's floor. */
export interface InstallFloor extends Envelope {
  readonly kind: 'installFloor';
  readonly floor: Floor;
  /** Identifies the seed offer within the leader's term. A resent offer has the same id. */
  readonly seedId: number;
  readonly leaderCommit: Index;
  /** The data that the receiver's log needs to install the floor. The core does not read it. */
  readonly payload?: unknown;
}
export interface InstallFloorResponse extends Envelope {
  readonly kind: 'installFloorResp';
  readonly seedId: number;
  readonly ok: boolean;
  /** The index up to which the follower's log is durable and matches the leader's log, or 0 if `ok` is false. */
  readonly match: Index;
}
/** Notifies a candidate that it was removed from the broker group, according to the sender's committed configuration (R60). */
export interface Removed extends Envelope {
  readonly kind: 'removed';
  /** The log index of the sender's latest committed Raft configuration. */
  readonly configIndex: Index;
}
export type Message =
  | VoteRequest
  | VoteResponse
  | Append
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | TimeoutNow
  | InstallFloor
  | InstallFloorResponse
  | Removed;

/** At `soft`, a leader refuses client data. At `hard`, it also tries to transfer leadership, and a follower refuses entries (S16). */
export type DiskFullLevel = DiskReport['level'];

/** An event for the Raft core to handle. The current time is passed to `RaftCore.step` as a separate argument. */
export type Input =
  | { readonly kind: 'tick' }
  | { readonly kind: 'message'; readonly message: Message }
  /** All storage operations up to `seq` are durable. */
  | { readonly kind: 'written'; readonly seq: Seq }
  /** The disk has completed a sync. A group of storage operations may need several, so this shows progress before `written` does. */
  | { readonly kind: 'synced' }
  | { readonly kind: 'applied'; readonly index: Index }
  /** The stream to the peer broke and may have lost appends, so the leader must resend the unacknowledged entries (R40). */
  | { readonly kind: 'unreachable'; readonly peer: NodeId }
  /** The peer is presumed dead, because its stream broke and its port refuses connections. An election can start early. */
  | { readonly kind: 'peerGone'; readonly peer: NodeId }
  | { readonly kind: 'readIndex'; readonly token: number }
  /** Transfers leadership to `target`. The outcome is reported as a `TransferResult`. */
  | { readonly kind: 'transfer'; readonly target: NodeId }
  /** All entries up to `floor` were durably removed from this disk. */
  | { readonly kind: 'floorAdvanced'; readonly floor: Floor }
  /** The download of a seed's state snapshot has ended. `ok` is true if the snapshot was fetched and verified. */
  | { readonly kind: 'seedFetched'; readonly term: Term; readonly seedId: number; readonly ok: boolean }
  | { readonly kind: 'diskFull'; readonly level: DiskFullLevel; readonly disk?: LocalDisk }
  /** The process was paused or the VM suspended (R17). */
  | { readonly kind: 'paused' }
  /** Entries in this node's log are damaged, and no other broker could take over leadership (S17). */
  | { readonly kind: 'damaged' }
  /** All entries that were damaged or unreadable can be read again. */
  | { readonly kind: 'repaired' }
  /** The log was corrupt at startup, and recovery continues behind the damage. This input must precede all messages (R74). */
  | { readonly kind: 'recovering' }
  | { readonly kind: 'recovered'; readonly log: RecoveredLog }
  /** A later history has taken over the broker group's archive (S79). */
  | { readonly kind: 'superseded' }
  | { readonly kind: 'incomplete'; readonly incomplete: boolean }
  /** The peer's disk was replaced after the configuration at `configIndex`, and the new disk holds this broker group's log (R0). */
  | {
      readonly kind: 'diskSucceeded';
      readonly peer: NodeId;
      readonly diskId: string;
      readonly configIndex: Index;
    }
  /** The leader of `term`, in a later epoch, has confirmed that it continues this node's log as of `commit` and `last` (R65). */
  | { readonly kind: 'epochConfirmed'; readonly term: Term; readonly commit: Index; readonly last: Index }
  /** An operator has accepted the loss of the entries that this node's rolled-back disk lacks (R78). */
  | { readonly kind: 'rollbackAccepted' }
  /** The node is about to stop, so it must not defer any write. */
  | { readonly kind: 'stopping' }
  /** The disk failed, so the node must send no more votes, acknowledgements or heartbeats (S15). */
  | { readonly kind: 'storageFailed' };

export type ProposeResult<Reason extends string = ProposalRefusal> =
  | { readonly ok: true; readonly index: Index; readonly term: Term }
  | { readonly ok: false; readonly reason: Reason };

/** The outcome of a leadership transfer. `ok` means that this node told the target to campaign and is no longer the leader. */
export type TransferResult =
  | { readonly target: NodeId; readonly ok: true }
  | { readonly target: NodeId; readonly ok: false; readonly reason: TransferFailure };

/** A write to storage. The core numbers the operations, and the driver executes them in that order (S1). */
export type StorageOp =
  | {
      readonly kind: 'hardState';
      readonly seq: Seq;
      readonly term: Term;
      readonly vote: NodeId | undefined;
    }
  | { readonly kind: 'counters'; readonly seq: Seq; readonly saved: SavedCounters }
  | { readonly kind: 'truncate'; readonly seq: Seq; readonly from: Index }
  /** Records that the log has lost the acknowledged entry `index`. The log counts as damaged until it has the entry again (S14). */
  | { readonly kind: 'claim'; readonly seq: Seq; readonly index: Index; readonly term: Term }
  /** Writes entries that this follower received. `payload` is the Append's payload. Entries below `firstIndex` are skipped. */
  | {
      readonly kind: 'append';
      readonly seq: Seq;
      readonly firstIndex: Index;
      readonly lastIndex: Index;
      readonly payload: unknown;
    }
  /** Writes an entry that this leader created. `payload` is the value passed to `propose`, or undefined for `termStart`. */
  | {
      readonly kind: 'appendOwn';
      readonly seq: Seq;
      readonly index: Index;
      readonly term: Term;
      readonly entryKind: EntryKind;
      readonly commit: Index;
      readonly payload: unknown;
    }
  /** Replaces the whole log with an empty log that starts at `floor`, and loads the state snapshot for that floor. */
  | { readonly kind: 'installFloor'; readonly seq: Seq; readonly floor: Floor; readonly payload: unknown };

/** Instructs the driver to fetch the state snapshot at `floor` from the node `from`, and then to report `seedFetched`. */
export interface SeedOrder {
  readonly from: NodeId;
  readonly term: Term;
  readonly seedId: number;
  readonly floor: Floor;
  readonly payload: unknown;
}

/** The effects that one `RaftCore.drain` call returns. The driver must execute them in the order of these fields. */
export interface Output {
  /** Storage operations come first, because an Append in `messages` may refer to the entries that they write. */
  readonly storage: readonly StorageOp[];
  /** Messages that are safe to send now. The core holds a message back until the writes it depends on are durable. */
  readonly messages: readonly Message[];
  /** The new commit index, or undefined if it has not advanced. Installing a seed advances it without setting this field. */
  readonly commit: Index | undefined;
  readonly reads: readonly (
    | { readonly token: number; readonly ok: true; readonly index: Index }
    | { readonly token: number; readonly ok: false }
  )[];
  /** The node's new role, term, leader and removal status, or undefined if none of them has changed. */
  readonly soft: SoftState | undefined;
  /** Set if the driver must cancel any running seed download. If `order` is defined, the driver then starts that download. */
  readonly seed: { readonly order: SeedOrder | undefined } | undefined;
  readonly transfers: readonly TransferResult[];
}
export interface SoftState {
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
  /** True if another member reported that this node was removed (R60). The node still votes but does not campaign. */
  readonly removed: boolean;
}

export interface CoreOptions {
  readonly id: NodeId;
  readonly diskId: string;
  /** The minimum election timeout. Each actual timeout is random, between this value and twice this value (R5). */
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** A leader whose writes take longer than this looks for a successor with a faster disk (R16). */
  readonly diskStallMs: number;
  readonly appendBytesMax: number;
  readonly windowMessagesMax: number;
  readonly windowBytesMax: number;
  readonly unstableBytesMax: number;
  readonly uncommittedBytesMax: number;
  /** Whether the leader may serve linearizable reads from a time-based lease (R45). All members must use the same value. */
  readonly leaseReads: boolean;
  /** The member that should lead whenever it can (R51). All members must use the same value. */
  readonly preferredLeader: NodeId | undefined;
}

/** The persisted state that the core starts from. */
export interface RestoredState {
  readonly term: Term;
  readonly vote: NodeId | undefined;
  readonly floor: Floor;
  readonly last: Index;
  /** The last index that the state machine has applied, between the floor and `last`. Applied entries are known to be committed. */
  readonly applied: Index;
  /** The first index of each term among the entries above the floor, in ascending order. */
  readonly terms: readonly TermRun[];
  /** The Raft configurations in the retained log, each with the index of its entry, in log order. */
  readonly configs: readonly { readonly index: Index; readonly config: GroupConfig }[];
  /** Set if the log lost entries up to `claimedLast`. The node must neither lead nor vote for a candidate that lacks them (S14). */
  readonly faulty: { readonly claimedLast: Index; readonly claimedTerm: Term } | undefined;
  readonly counters?: SavedCounters | undefined;
  /**
   * An entry that the log's files show to be committed. The node keeps it, and the committed entry in `counters`, even if a leader
   * lacks them (R79). Undefined if the log's durability allows the loss of committed entries.
   */
  readonly commitHint?: Index | undefined;
}

/** The log at the end of a recovery that has continued after startup. All of its entries are durable. */
export type RecoveredLog = Pick<RestoredState, 'last' | 'terms' | 'configs' | 'faulty' | 'commitHint'>;

export interface CoreDeps {
  /** A source of uniform 32-bit random numbers. The core uses it only to randomize election timeouts. */
  readonly random: { nextU32(): number };
  readonly log: LogSizes;
  /**
   * Whether the log can be truncated at `from` now, to make room for the entries in an append's `payload`. Damage can prevent that
   * until it is repaired (S141). @default always true
   */
  readonly canTruncate?: (from: Index, payload: unknown) => boolean;
  /** The first data format that has disk counters (R77). @default no format has them */
  readonly counterFormat?: number;
  /** Computes the commit index from the last durable index of each voter. @default the highest index that a majority has */
  readonly commitRule?: CommitRule | undefined;
}

/** Computes the commit index from each voter's last stored index (`matchOf`). Each set in `sets` must have its own quorum. */
export type CommitRule = (sets: readonly (readonly NodeId[])[], matchOf: (id: NodeId) => number) => number;

/** Lets the Raft core look up the sizes of stored entries synchronously, so that it can limit the size of an append. */
export interface LogSizes {
  /** Counts the entries in [from, last] that fit into `bytesMax`. The count is at least 1, and `bytes` may be an upper bound. */
  fit(from: Index, last: Index, bytesMax: number): { readonly count: number; readonly bytes: number };
}
