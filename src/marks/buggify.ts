/**
 * The unusual behaviors that tests can force by means of `buggify`. Each one is legal but rare in production, such as sending
 * less than would fit, refusing a request, or acting late. Tests force them often, to reach states that would otherwise hardly
 * ever occur. Each name is used in exactly one place in the code.
 */
export const rareChoices = [
  /** The leader sends a Raft append message with only one entry, although more would fit. */
  'shortAppend',
  /** The leader probes for the end of a follower's log again, although it already knows the follower's progress. */
  'probeAgain',
  /** A follower reports that it is busy although it has capacity. */
  'busyFollower',
  /** A leader refuses a proposal although it has capacity. */
  'refuseProposal',
  /** For the lifetime of the process, the leader allows only one append message, or only a few bytes, in flight per follower. */
  'narrowWindow',
  'narrowByteWindow',
  /** A replica delays applying committed entries, or applies them one at a time. */
  'applyLater',
  'applyOne',
  /** A replica refuses another member's request to fetch stored bytes, or returns only a few of the bytes. */
  'refuseFetch',
  'shortFetch',
  /** The log evicts batches from its memory cache as soon as they are on disk. */
  'emptyCache',
  /** The log defers writing the flush mark, which records how far the log is synced, until the next writes or until it is idle. */
  'lateMark',
  /** The log rolls over to a segment that was not preallocated. */
  'unpreparedRoll',
  /** The leader proposes a command that leases only a few messages, while another lease command for that queue is still in flight. */
  'smallLease',
] as const;
export type RareChoice = (typeof rareChoices)[number];

let decider: ((choice: RareChoice) => boolean) | undefined;

/** Installs a test's function that decides whether each `buggify` call returns true. Pass undefined to make all calls return false. */
export function decideRareChoices(decide: ((choice: RareChoice) => boolean) | undefined): void {
  decider = decide;
}

/**
 * Returns whether the caller should take the named unusual code path now. Outside tests, it returns false and costs one
 * comparison.
 */
export function buggify(choice: RareChoice): boolean {
  return decider !== undefined && decider(choice);
}
