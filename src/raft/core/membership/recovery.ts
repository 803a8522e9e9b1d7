import { mark } from '../../../marks/marks.ts';
import { becomeFollower } from '../election/role.ts';
import type { ConfigProposal } from '../leader/proposal.ts';
import { appendOwn } from '../log/journal.ts';
import type { CoreState } from '../state.ts';
import { toIndex, toTerm, type GroupConfig, type Member, type Message, type Term } from '../types.ts';
import { tellRemoved } from './removal.ts';

/**
 * A group that has lost a majority of its disks can not decide anything, so an operator decides: one survivor goes on alone, in
 * a new epoch. Epochs are ranges of terms, so long that no group elects its way from one into the next. Entries of the new epoch
 * thus win against all that the lost members may hold, also at NameServers, which follow the highest term (R61).
 */
const epochTerms = 1_000_000_000;

export function epochOf(term: Term): number {
  return Math.floor(term / epochTerms);
}

/** The first term that a recovery uses. */
export function recoveredTerm(last: Term): Term {
  return toTerm((epochOf(last) + 1) * epochTerms);
}

/** Why this node does not go on alone. */
export type RecoveryRefusal = 'leaderHeard' | 'notMember' | 'outdated' | 'damaged' | 'diskFailed';

export function recoveryRefusal(s: CoreState): RecoveryRefusal | undefined {
  if (s.poisoned || s.stalled) return 'diskFailed';
  if (s.outdated) return 'outdated';
  if (s.leaseHolds) return 'leaderHeard';
  if (s.removed || s.ownMember === undefined) return 'notMember';
  return s.faulty === undefined ? undefined : 'damaged';
}

/**
 * The way from a configuration to one with `self` as the only member. Each step changes one voter at most, as in every other
 * log (I10).
 */
export function stepsToOne(before: GroupConfig, self: Member, format: number): readonly GroupConfig[] {
  const voter: Member = { ...self, role: 'voter' };
  const others = before.members.filter(({ id }) => id !== self.id);
  const left = others.map((_, at) => [voter, ...others.slice(at + 1)]);
  // A restored group of one removes no other member, but still needs a step that binds its name to the new disk.
  const isRebound = others.length === 0 && before.members[0]?.diskId !== self.diskId;
  const lists = self.role === 'voter' && !isRebound ? left : [[voter, ...others], ...left];
  return lists.map((members, at) => ({
    ...before,
    version: before.version + 1 + at,
    members,
    ...(at === lists.length - 1 ? { format } : {}),
  }));
}

/** Appends these configurations in a new epoch. The last one names only this node, which then elects itself as always. */
export function recover(s: CoreState, steps: readonly ConfigProposal[]): RecoveryRefusal | undefined {
  const refusal = recoveryRefusal(s);
  if (refusal !== undefined) return refusal;
  mark('recovered');
  s.saveHardState(recoveredTerm(s.term), s.id);
  becomeFollower(s, undefined);
  for (const { bytes, payload, config } of steps) {
    const { index } = appendOwn(s, { kind: 'config', bytes, payload });
    s.configs.push(index, config);
  }
  // The entries that a seed lacked are given up with the rest.
  s.catchUpTo = toIndex(0);
  s.electionDeadline = s.now;
  return undefined;
}

/**
 * Whether a message may be heard. Members of an earlier epoch are told that theirs is over, and learn nothing else. Whoever
 * hears of a later one stays idle with what it holds, since its log may contradict that of the new group. An empty disk that
 * joins belongs to no epoch yet.
 */
export function isOfOurEpoch(s: CoreState, m: Message): boolean {
  const later = epochOf(m.term) - epochOf(s.term);
  if (later < 0) tellRemoved(s, m.from, toIndex(0));
  if (later <= 0) return later === 0 && !s.outdated;
  if (s.configs.latest.members.length === 0) return true;
  if (!s.outdated) {
    mark('outdated');
    s.outdated = true;
    becomeFollower(s, undefined);
  }
  return false;
}
