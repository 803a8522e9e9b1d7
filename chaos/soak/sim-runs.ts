import { join } from 'node:path';
import { exitCodes } from '../cli/execute-run.ts';
import { commandLine, type ChildResult, type ChildRunner, type Invocation } from './child.ts';
import type { Outcome, RunSource } from './outcome.ts';

interface SimRunsOptions {
  readonly firstSeed: number;
  /** Seeds per child process. */
  readonly batch: number;
  readonly threads: number;
  readonly sabotage: readonly string[];
  readonly outDir: string;
}

/** Runs consecutive simulation seeds in batches. */
export class SimRuns implements RunSource {
  readonly kind = 'sim';
  readonly #runner: Pick<ChildRunner, 'run' | 'isInterrupted'>;
  readonly #options: SimRunsOptions;
  #nextSeed: number;

  constructor(runner: Pick<ChildRunner, 'run' | 'isInterrupted'>, options: SimRunsOptions) {
    this.#runner = runner;
    this.#options = options;
    this.#nextSeed = options.firstSeed;
  }

  async next(announce: (label: string) => void): Promise<readonly Outcome[]> {
    const { batch, threads, outDir } = this.#options;
    const seeds = `${this.#nextSeed}..${this.#nextSeed + batch - 1}`;
    const label = `simulation seeds ${seeds}`;
    announce(label);
    const invocation = this.#invocation('--seeds', seeds, '--threads', String(threads));
    const evidence = join(outDir, `sim-${seeds}.log`);
    const result = await this.#runner.run(invocation, evidence);
    const failures = failuresIn(result);
    const isComplete = result.exitCode === (failures.size === 0 ? exitCodes.valid : exitCodes.violated);
    const unfinished = this.#runner.isInterrupted ? 'interrupted' : 'inconclusive';
    const verdict = isComplete ? 'passed' : unfinished;
    if (verdict !== 'interrupted') this.#nextSeed += batch;
    const outcomes: Outcome[] = [];
    for (const [seed, text] of failures) outcomes.push(await this.#failure(seed, text, evidence));
    const runs = batch - failures.size;
    if (runs === 0) return outcomes;
    const details = verdict === 'inconclusive' ? [`the simulation ${result.ending}`] : [];
    const others = failures.size === 0 ? label : `the other ${label}`;
    const replay = commandLine(invocation);
    return [...outcomes, { kind: this.kind, label: others, verdict, runs, details, replay, evidence }];
  }

  coverage(): readonly string[] {
    const { firstSeed } = this.#options;
    return [
      this.#nextSeed === firstSeed
        ? 'no batch of seeds finished'
        : `seeds ${firstSeed}..${this.#nextSeed - 1}`,
    ];
  }

  /** Runs the seed alone to keep its plan and its last events. That run does not change the verdict. */
  async #failure(seed: string, text: string, batchLog: string): Promise<Outcome> {
    const invocation = this.#invocation('--seed', seed);
    const trace = join(this.#options.outDir, `sim-${seed}.log`);
    if (!this.#runner.isInterrupted) await this.#runner.run(invocation, trace);
    return {
      kind: this.kind,
      label: `simulation seed ${seed}`,
      verdict: 'failed',
      runs: 1,
      details: [text],
      replay: commandLine(invocation),
      evidence: this.#runner.isInterrupted ? batchLog : trace,
    };
  }

  #invocation(...args: readonly string[]): Invocation {
    const { sabotage } = this.#options;
    return { script: 'sim', args: sabotage.length === 0 ? args : [...args, '--sabotage', ...sabotage] };
  }
}

/** What the simulation reported about each seed that failed. */
function failuresIn({ lines }: ChildResult): ReadonlyMap<string, string> {
  const failures = new Map<string, string>();
  for (const line of lines) {
    const [, seed, text = ''] = /^seed (\d+): ((?:BROKEN|NOT DETERMINISTIC).*)$/u.exec(line) ?? [];
    if (seed !== undefined && !failures.has(seed)) failures.set(seed, text);
  }
  return failures;
}
