/**
 * The mode of a broker group's member, as set by an operator.
 * - `open`: the member operates normally.
 * - `drained`: leadership and clients move to other brokers whenever possible. The member keeps its data and its vote, and still
 * serves the requests that reach it.
 * - `closed`: the member is drained and also refuses client requests.
 */
export const memberModes = ['open', 'drained', 'closed'] as const;
export type MemberMode = (typeof memberModes)[number];

/** The site of a broker that does not set the `site` key. */
export const defaultSite = 'default';

/** A member of a broker group, with its replication state as seen by the leader. */
export interface GroupMember {
  readonly name: string;
  readonly role: 'voter' | 'learner';
  readonly site: string;
  /** Whether the member is a learner at a site that has no voter. A standby serves no clients. */
  readonly isStandby: boolean;
  /**
   * The host:port at which other brokers reach this member. Undefined if only the configuration files, not the log, hold the
   * address.
   */
  readonly address: string | undefined;
  /** The id of the member's disk as recorded in the log, or undefined if the member has not reported a disk id yet. */
  readonly diskId: string | undefined;
  /** The id of the disk that the broker last reported. If this id differs from `diskId`, the broker's data was lost or replaced. */
  readonly seenDiskId: string | undefined;
  readonly leads: boolean;
  /**
   * The replication state:
   * - `probe`: the leader is searching for the point where the member's log matches its own.
   * - `replicate`: the leader is sending entries.
   * - `seed`: the leader is sending a snapshot.
   */
  readonly state: 'leader' | 'probe' | 'replicate' | 'seed';
  /** The highest log index that the leader knows to be durable on the member. */
  readonly matchIndex: number;
  /** The number of entries in the leader's log that the member does not have yet. */
  readonly lagEntries: number;
  readonly lagBytes: number;
  /** The age of the oldest entry that the member has not confirmed, or 0 if it has confirmed all entries. */
  readonly lagMs: number;
  /** The milliseconds since the leader last received a message from the member. 0 for the leader itself. */
  readonly lastContactMs: number;
  /** Whether the member responded within the last election timeout. */
  readonly alive: boolean;
  /** Whether the member's memory or disk is full, or its disk hangs. */
  readonly busy: boolean;
  /**
   * Whether the member has nearly caught up, so that the leader could send all missing entries without waiting for a response. A
   * learner can be promoted to voter only if this is true.
   */
  readonly caughtUp: boolean;
  /**
   * How long the member has been stalled. A stalled member responds to heartbeats but confirms no log entries. The value is 0 or
   * absent if the member is not stalled.
   */
  readonly stalledMs?: number;
  /**
   * The newest data format that the member supports. Undefined if the member is unreachable, or if the leader's release is too
   * old to report this field.
   */
  readonly knownFormat: number | undefined;
  readonly mode: MemberMode;
}

export interface GroupMembers {
  readonly group: string;
  readonly term: number;
  readonly leader: string;
  /** The version of the broker group's membership, which increases by one with every change. */
  readonly version: number;
  /** The index of the log entry that holds the current membership, or 0 if the broker group still has its initial membership. */
  readonly index: number;
  /** False while the latest membership change is uncommitted, and so may still be reverted. */
  readonly committed: boolean;
  readonly commitIndex: number;
  readonly lastIndex: number;
  /** The newest data format that the broker group may use. */
  readonly format: number;
  readonly members: readonly GroupMember[];
  /**
   * The highest number of voters that the broker group has had, which reveals whether the broker group has shrunk. The number
   * comes from the retained log and the leader's configuration file. Older releases report 0 or omit the field.
   */
  readonly peakVoters?: number;
}

export interface RemoveOptions {
  /** If true, the member is removed even if the remaining members cannot tolerate a broker failure. */
  readonly force: boolean;
  /** If true, the leader adds the member again as a learner, with its disk, as soon as the removal is committed. */
  readonly keepAsLearner?: boolean;
}

export interface RecoverOptions {
  /**
   * If true, skips a safety check of the recovery from a lost majority. Normally, the recovery is refused if a supposedly lost
   * voter still accepts TCP connections.
   */
  readonly ignoreOpenPorts?: boolean;
  /** If true, the standbys and the other members at the surviving broker's site stay in the broker group as learners. */
  readonly keepSite?: boolean;
  /** If true, recovers even if a NameServer or the archive shows that the broker group runs, or has continued, without the broker. */
  readonly force?: boolean;
}

/** The state of a surviving broker after its broker group has lost its majority. */
export interface Survivor {
  readonly broker: string;
  /** The archive that the recovery takes over, or '' if there is none. */
  readonly archiveUrl?: string;
  /** The broker's site, or '' if its broker group's data format does not store sites. */
  readonly site: string;
  /**
   * The index of the broker's last log entry. The surviving broker with the highest `lastTerm` has the most complete log, and
   * `lastIndex` breaks ties.
   */
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The index of the last log entry that is synced to the broker's disk. */
  readonly durableIndex: number;
  /**
   * The highest commit index that this broker has received from a leader since startup. If the value exceeds `lastIndex`, the
   * broker's log is missing committed entries.
   */
  readonly announcedIndex: number;
  /** The time at which the broker's last log entry was stored, in ms since 1970, or undefined if the log is empty. */
  readonly newestMs: number | undefined;
  readonly voters: readonly { readonly name: string; readonly answers: boolean }[];
  /** The reason why this broker cannot become the only member in order to recover its broker group. Undefined if it can. */
  readonly obstacle: string | undefined;
}
