import { appendFileSync, existsSync, readFileSync } from 'node:fs';

export interface Duration {
  readonly file: string;
  readonly ms: number;
}

/** Appends the duration of a finished test file to the list that the test runner has named, if any. */
export function recordDuration(file: string, ms: number): void {
  const list = process.env['FLOTILLA_TEST_TIMES'];
  if (list !== undefined) appendFileSync(list, `${Math.round(ms)}\t${file}\n`);
}

/** Returns the finished test files, slowest first. */
export function readDurations(list: string): readonly Duration[] {
  const lines = existsSync(list) ? readFileSync(list, 'utf8').matchAll(/^(\d+)\t(.*)$/gm) : [];
  return [...lines]
    .map(([, ms, file = '']) => ({ file, ms: Number(ms) }))
    .sort((one, other) => other.ms - one.ms);
}
