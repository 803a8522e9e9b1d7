/** One queue of a dead-letter topic. */
export interface DeadLetterQueue {
  readonly brokerGroup: string;
  readonly group: string;
  readonly topic: string;
  readonly queueId: number;
  /** The offset of the first dead letter that remains in the queue. All remaining dead letters are in the offset range [from, end). */
  readonly from: number;
  readonly end: number;
  /** The number of dead letters that were neither redriven nor acknowledged. */
  readonly left: number;
}
export interface RedriveRequest {
  readonly topic: string;
  readonly queueId: number;
  /** The first offset to redrive. The request covers the dead letters with offsets in the range [from, until). */
  readonly from: number;
  readonly until: number;
  readonly max: number;
  /** The topic to republish the dead letters to, or '' to republish each one to its original topic. */
  readonly to: string;
  /** If true, the broker only counts the dead letters and does not redrive them. */
  readonly dryRun: boolean;
}
export interface RedriveResult {
  /** The number of dead letters that were redriven. In a dry run, the number that would have been redriven. */
  readonly moved: number;
  /** The number of dead letters that could not be redriven. */
  readonly skipped: number;
  /** The queue offset at which the next redrive request should start. It equals the request's `until` if no dead letters are left. */
  readonly next: number;
  /** The reason why a dead letter could not be redriven, or '' if none was skipped. */
  readonly problem: string;
}
