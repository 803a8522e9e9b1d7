/** The limits of a consumer group's different filters on one topic. See docs/reference/filters.md. */
export const groupFilterLimits = {
  filters: 256,
  totalChars: 256 * 1024,
  /** A filter that appears within this time of the group's first filter gets the messages that were skipped before it. */
  startupMs: 30_000,
  /** How long skipped messages are reported, unless the consumer group is reset first. */
  reportMs: 3_600_000,
} as const;

export const defaultFilterExpiryMs = 5 * 60_000;

/** The start of each problem that a leader reports about a consumer group's filters. */
export const filterProblem = 'different filters in consumer group';

export const filterAdvice =
  'give each filter its own consumer group, and get skipped messages back with `flotilla group reset`; see docs/runbooks/filter-conflict.md';

export interface FilterProblem {
  readonly group: string;
  readonly topic: string;
  readonly what: string;
}

export function filterProblemText({ group, topic, what }: FilterProblem): string {
  return `${filterProblem} ${group} on topic ${topic}: ${what}`;
}
