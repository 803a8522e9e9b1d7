/** Why a proposal was refused. A refusal guarantees that nothing was appended (R21). */
export type ProposalRefusal = 'notLeader' | 'transferring' | 'overloaded' | 'diskFull' | 'poisoned';
/** Why the leader refused a change to the Raft configuration. */
export type ConfigRefusal =
  /** The leader has not committed an entry of its term yet. Retry shortly. */
  | 'termNotCommitted'
  /** An earlier change is not committed yet. Retry shortly. */
  | 'configPending'
  /** The change is based on a configuration version other than the active one. */
  | 'staleVersion'
  | 'nothingChanged'
  | 'duplicateMember'
  /** The change gives an existing member a different disk id. Remove the member and add it again instead. */
  | 'memberRebound'
  /** The data format cannot decrease, and a voter cannot become a learner (remove it and add it again instead). */
  | 'olderFormat'
  | 'demotion'
  | 'learnerFirst'
  | 'oneVoterAtATime'
  /** The leader cannot remove itself. Transfer leadership first. */
  | 'transferFirst'
  /** The learner cannot become a voter, because the configuration does not record its disk id yet. */
  | 'learnerUnbound'
  /** The learner to be promoted has not responded for an election timeout. */
  | 'learnerInactive'
  /** The learner to be promoted has not been caught up for at least two heartbeat intervals, or is incomplete (S34). */
  | 'learnerBehind';

export type TransferFailure =
  | 'notLeader'
  /** The target is this node, a learner, or not a member. */
  | 'notVoter'
  /** The target has not responded for an election timeout. */
  | 'inactive'
  /** The target is over its memory limit, or its disk is full or stalled. */
  | 'busy'
  /** The target is not replicating normally yet. The leader is still finding the end of the target's log, or seeding it. */
  | 'catchingUp'
  /** The target lacks data below its floor (S34). */
  | 'incomplete'
  /** The target did not take over within an election timeout; this node still leads. */
  | 'timedOut'
  /** A transfer to a different target replaced this one. */
  | 'replaced'
  /** This node lost leadership before it told the target to start an election. */
  | 'deposed';
