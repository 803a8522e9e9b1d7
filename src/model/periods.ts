/** The range of a finite retention or idle expiry. */
const periodLimits = { minimumMs: 1000, maximumDays: 36_500 } as const;

/** Returns why a retention or an idle expiry is invalid. The values 0 (the default) and Infinity are valid. */
export function periodProblem(setting: string, periodMs = 0): string | undefined {
  const { minimumMs, maximumDays } = periodLimits;
  const isInRange =
    Number.isInteger(periodMs) && periodMs >= minimumMs && periodMs <= maximumDays * 86_400_000;
  return isInRange || periodMs === 0 || periodMs === Infinity
    ? undefined
    : `${setting} must be between 1 second and ${maximumDays} days, in whole milliseconds, or unlimited`;
}

/** Converts a period for JSON, which cannot represent Infinity. */
export function periodForJson(periodMs: number | string | undefined): number | string | undefined {
  return periodMs === Infinity ? 'forever' : periodMs;
}
