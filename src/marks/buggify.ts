/**
 * The names of the unusual behaviors that tests can force through `buggify`, such as sending a short batch, refusing a request or
 * acting late. These behaviors are correct, but rare in production. Tests force them often in order to reach rare states. Each
 * name is used in exactly one place in the code.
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
  /**
   * The leader's replication window is tiny for the lifetime of the process. With `narrowWindow`, only 2 append messages may be
   * in flight per follower. With `narrowByteWindow`, only 4 KiB may be in flight.
   */
  'narrowWindow',
  'narrowByteWindow',
  /** A replica delays applying committed entries, or applies them one at a time. */
  'applyLater',
  'applyOne',
  /** When another replica fetches log or snapshot data, this replica refuses (`refuseFetch`) or returns less data (`shortFetch`). */
  'refuseFetch',
  'shortFetch',
  /** The log evicts batches from its memory cache as soon as they are on disk. */
  'emptyCache',
  /**
   * The log postpones writing its flush mark, which records how far the log is synced. It writes the mark after a later sync or
   * when idle.
   */
  'lateMark',
  /** The log treats a small write like a large one, and does not zero the bytes that follow it. */
  'noZeroAhead',
  /**
   * The leader leases a small batch of messages while an earlier lease command for the same queue is in flight. Normally it would
   * wait for a full batch.
   */
  'smallLease',
  /** A block of parked leases counts as full although it has room. */
  'smallRetryBlock',
] as const;
export type RareChoice = (typeof rareChoices)[number];

let decider: ((choice: RareChoice) => boolean) | undefined;

/** Installs the function with which a test decides the result of each `buggify` call. With undefined, every call returns false. */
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
