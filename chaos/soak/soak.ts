import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChildRunner } from './child.ts';
import type { Outcome, RunSource, Verdict } from './outcome.ts';
import { needsAttention, outcomeLines, summaryLines, verdictOf } from './summary.ts';

const progressMs = 30_000;
/** The soak ends early after this many failed or inconclusive runs, so that a broken build does not fill the disk. */
export const problemsMax = 20;

interface SoakOptions {
  readonly sources: readonly RunSource[];
  readonly runner: Pick<ChildRunner, 'isInterrupted' | 'lastLine'>;
  /** No run starts after this time. The run in progress finishes. */
  readonly durationMs: number;
  readonly outDir: string;
  readonly log: (line: string) => void;
}

/** Shares the time equally among the sources and runs one run at a time, so that no run slows another one down. */
export async function soak({ sources, runner, durationMs, outDir, log }: SoakOptions): Promise<Verdict> {
  const startedAt = performance.now();
  const elapsedMs = (): number => performance.now() - startedAt;
  const report = (line: string): void => log(`[${clock(elapsedMs())} of ${clock(durationMs)}] ${line}`);
  const accounts = sources.map((source) => ({ source, usedMs: 0 }));
  const outcomes: Outcome[] = [];
  const hasTooManyProblems = (): boolean => outcomes.filter(needsAttention).length >= problemsMax;
  const summaryFile = join(outDir, 'summary.txt');
  const summary = (verdict: string): string =>
    [
      ...summaryLines(sources, outcomes),
      '',
      `time     ${clock(elapsedMs())}`,
      `summary  ${summaryFile}`,
      `verdict  ${verdict}`,
    ].join('\n');

  const progress = setInterval(() => report(`  ${runner.lastLine.trim()}`), progressMs);
  try {
    do {
      const account = accounts.reduce((least, other) => (other.usedMs < least.usedMs ? other : least));
      const beganAt = performance.now();
      const results = await account.source.next((label) => report(`running ${label}`));
      account.usedMs += performance.now() - beganAt;
      outcomes.push(...results);
      for (const line of results.flatMap(outcomeLines)) report(line);
      // The results so far survive even if this process is killed.
      await writeFile(summaryFile, `${summary('none, the soak has not finished')}\n`);
    } while (elapsedMs() < durationMs && !runner.isInterrupted && !hasTooManyProblems());
  } finally {
    clearInterval(progress);
  }

  const verdict = verdictOf(outcomes, runner.isInterrupted);
  const text = summary(
    hasTooManyProblems() ? `${verdict}, stopped because ${problemsMax} runs did not pass` : verdict,
  );
  await writeFile(summaryFile, `${text}\n`);
  log(`\n${text}`);
  return verdict;
}

/** Formats a duration as `4:05`. */
function clock(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}
