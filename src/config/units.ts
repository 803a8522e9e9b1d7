import { parseDuration } from '../model/unit-syntax.ts';

export { bytesPattern, durationPattern, parseBytes, parseDuration } from '../model/unit-syntax.ts';

const DURATION_MS: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
]);

const BYTES: ReadonlyMap<string, number> = new Map([
  ['B', 1],
  ['KiB', 2 ** 10],
  ['MiB', 2 ** 20],
  ['GiB', 2 ** 30],
  ['TiB', 2 ** 40],
]);

function format(value: number, units: ReadonlyMap<string, number>): string {
  const smallest = [...units.keys()][0] ?? '';
  for (const [unit, factor] of [...units].reverse()) {
    if (value >= factor && value % factor === 0) return `${value / factor}${unit}`;
  }
  return `${value}${smallest}`;
}

/** Formats a duration in the largest unit that represents it exactly. `parseDuration` accepts the result. */
export function formatDuration(milliseconds: number): string {
  return format(milliseconds, DURATION_MS);
}

/** Formats a size in the largest unit that represents it exactly. `parseBytes` accepts the result. */
export function formatBytes(bytes: number): string {
  return format(bytes, BYTES);
}

/** Parses a retention or an idle expiry: a positive duration, `forever` or `never` (Infinity), or `default` (0). */
export function parsePeriod(text: string): number | undefined {
  if (text === 'default') return 0;
  if (text === 'forever' || text === 'never') return Infinity;
  const periodMs = parseDuration(text);
  return periodMs === 0 ? undefined : periodMs;
}

/** Formats a retention or an idle expiry. `parsePeriod` accepts the result. */
export function formatPeriod(periodMs = 0, unlimited: 'forever' | 'never' = 'forever'): string {
  if (periodMs === 0) return 'default';
  return periodMs === Infinity ? unlimited : formatDuration(periodMs);
}
