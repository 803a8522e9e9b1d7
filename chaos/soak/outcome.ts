/** A run is `inconclusive` if it was invalid, crashed or hung. Only `passed` is evidence that the guarantees hold. */
export type Verdict = 'passed' | 'failed' | 'inconclusive' | 'interrupted';

/** The result of one chaos run, or of consecutive simulation seeds. */
export interface Outcome {
  readonly kind: 'sim' | 'chaos';
  /** Names the run and its seeds. */
  readonly label: string;
  readonly verdict: Verdict;
  /** How many runs it stands for. Each simulation seed is one run. */
  readonly runs: number;
  /** Violations, or the reasons why the run proves nothing. */
  readonly details: readonly string[];
  /** The command that repeats it. */
  readonly replay: string;
  /** The file or directory with its output. */
  readonly evidence: string;
}

/** A source of runs with new seeds. */
export interface RunSource {
  readonly kind: Outcome['kind'];
  /** Starts the next run, after it has passed its label to `announce`. */
  next(announce: (label: string) => void): Promise<readonly Outcome[]>;
  /** Describes for the summary what was and was not covered. */
  coverage(): readonly string[];
}
