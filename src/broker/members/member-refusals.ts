import type { ErrorCode } from '../../errors/codes.ts';
import type { ConfigRefusal, ProposalRefusal, TransferFailure } from '../../raft/core/types.ts';

interface Refusal {
  readonly code: ErrorCode;
  /** The message for the operator: why the change was refused, and what to do about it. */
  readonly text: string;
}

const pending = (text: string): Refusal => ({ code: 'CHANGE_PENDING', text });
const refused = (text: string): Refusal => ({ code: 'CHANGE_REFUSED', text });

/** The error code and operator message for each reason that Raft can give for refusing a membership change. */
export const changeRefusals: Readonly<Record<ConfigRefusal | ProposalRefusal, Refusal>> = {
  termNotCommitted: pending('the leader is new and has not committed an entry in its term yet; try again'),
  configPending: pending('an earlier change is not committed yet; try again when it is'),
  transferring: pending('leadership is being transferred; try again'),
  staleVersion: pending('the membership changed concurrently; check the members and try again'),
  learnerUnbound: pending(
    'it has not reported its disk id yet; check that it is running at the address it was added with',
  ),
  learnerInactive: pending('it did not respond within an election timeout; check that it is running'),
  learnerBehind: pending('it is still catching up'),
  notLeader: { code: 'NOT_LEADER', text: 'this broker is no longer the leader' },
  overloaded: { code: 'OVERLOADED', text: 'the leader is overloaded' },
  diskFull: refused("the leader's disk is full; free up space on it first"),
  poisoned: { code: 'STORAGE_FAILED', text: "the leader's disk failed" },
  nothingChanged: refused('nothing would change'),
  duplicateMember: refused('two members would have the same name'),
  memberRebound: refused('a member cannot change its disk; remove it, then add it again'),
  olderFormat: refused('a broker group cannot be downgraded to an older data format'),
  demotion: refused('a voter cannot be demoted to a learner; remove it, then add it again'),
  learnerFirst: refused('a new member must be a learner first'),
  oneVoterAtATime: refused('only one voter can be added or removed at a time'),
  transferFirst: refused('the leader cannot remove itself; transfer leadership first'),
};

export const transferRefusals: Readonly<Record<TransferFailure, Refusal>> = {
  notLeader: { code: 'NOT_LEADER', text: 'this broker is no longer the leader' },
  notVoter: refused('it is not a voter of the broker group'),
  inactive: refused('it did not respond within an election timeout; check that it is running'),
  busy: refused('its memory or disk is full, or its disk does not respond'),
  catchingUp: pending('it is still catching up'),
  incomplete: pending('it is still fetching queue files'),
  timedOut: pending('it did not take over in time; this broker is still the leader'),
  replaced: pending('a concurrent request chose a different target'),
  deposed: { code: 'NOT_LEADER', text: 'another broker became leader' },
};
