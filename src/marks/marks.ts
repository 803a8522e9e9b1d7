/**
 * The names of all coverage marks. A mark identifies a rare state that the tests must reach, so that the state does not go
 * untested. The code calls `mark(name)` when it enters the state. Outside tests, no listener is installed, so the call costs only
 * one comparison.
 */
export const markNames = [
  // elections
  'preVoteLost',
  'voteLost',
  'voteRefusedByLease',
  'stuckCandidateFreed',
  'selfVoteAfterLosing',
  'stepDownByCheckQuorum',
  'stepDownByDiskStall',
  'timeoutNowIgnored',
  'timeoutNowFollowed',
  'transferTimedOut',
  'preferredLeaderAsked',
  'pauseNoticed',
  'splitVote',
  'transferRefused',
  'transferAborted',
  'preferredLeaderCooldown',
  // replication
  'rejectionSkippedTerms',
  'staleRejectionIgnored',
  'windowFull',
  'probeResumedByHeartbeat',
  'duplicateAppend',
  'appendBelowFloor',
  'overlapWithoutTruncation',
  'truncation',
  'truncationOfTerms',
  'heldUntilDurable',
  'durableCappedByTruncation',
  'commitWithoutOwnDisk',
  'oldTermsCommitted',
  'proposalRefused.transferring',
  'proposalRefused.overloaded',
  'proposalRefused.diskFull',
  'byteWindowFull',
  'truncationAcrossSegments',
  // membership and seeding
  'configTruncated',
  'strangerTold',
  'removed',
  'recovered',
  'outdated',
  'epochEntered',
  'learnerVotes',
  'seedOffered',
  'seedInstalled',
  'seedFastForward',
  'seedAborted',
  'seedRepeated',
  'seedFloorMoved',
  'seedResumed',
  'seedSwitchFinished',
  'configRefused.termNotCommitted',
  'configRefused.configPending',
  'configRefused.transferring',
  'configRefused.staleVersion',
  'configRefused.nothingChanged',
  'configRefused.duplicateMember',
  'configRefused.memberRebound',
  'configRefused.olderFormat',
  'configRefused.demotion',
  'configRefused.learnerFirst',
  'configRefused.oneVoterAtATime',
  'configRefused.transferFirst',
  'configRefused.learnerUnbound',
  'configRefused.learnerInactive',
  'configRefused.learnerBehind',
  'leaderOnlyInNewConfig',
  'foreignDisk',
  'successorHeard',
  // reads
  'readConfirmed',
  'readRoundRepeated',
  'readFailed',
  'leaseServed',
  'leaseRefusedAfterPause',
  // storage
  'tornTailCut',
  'batchBehindHoleCut',
  'damageBelowMark',
  'amnesiaNoticed',
  'rollbackNoticed',
  'diverged',
  'markClamped',
  'hardStateSlotBad',
  'zombieSegmentRemoved',
  'repairedFromReplica',
  'tailRepaired',
  'readErrorOnLeader',
  'diskFullSoft',
  'diskFullHard',
  // forwarding
  'forwardRepeated',
  'forwardMoved',
  'forwardRefusalWithheld',
  'forwardUnclaimed',
  'groupStoodInFor',
  'groupReturned',
  'sendLeftToOthers',
  'gateHeldBack',
  'waitingCarried',
  'delaysPagedIn',
  // leases
  'leaseFollowed',
  'rangeAcknowledged',
  'leasesParked',
  'blockedParked',
  'leasedOnArrival',
  'leaseDroppedWithAnother',
  // packs
  'formatRaised',
  'packStored',
  'packTakenApart',
  'packRepeatsSingles',
] as const;
export type MarkName = (typeof markNames)[number];

let listener: ((name: MarkName) => void) | undefined;

/** Sets the listener that is called whenever the code reaches a coverage mark. Pass undefined to remove the listener. */
export function listenToMarks(listen: ((name: MarkName) => void) | undefined): void {
  listener = listen;
}

export function mark(name: MarkName): void {
  listener?.(name);
}
