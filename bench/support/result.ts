/** Measured values by name. Each name includes the unit. */
export type Numbers = Readonly<Record<string, number>>;

/** A performance target and whether this run met it. */
export interface TargetVerdict {
  /** What the target measures, such as `send rate`. */
  readonly id: string;
  readonly text: string;
  readonly met: boolean;
}

export interface CaseResult {
  readonly name: string;
  readonly title: string;
  readonly numbers: Numbers;
  readonly targets: readonly TargetVerdict[];
}

export type Measurement = Pick<CaseResult, 'numbers' | 'targets'>;

export function target(id: string, text: string, met: boolean): TargetVerdict {
  return { id, text, met };
}

/** Rounds to three significant digits, or to an integer from 100 up. */
function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return 'n/a';
  if (Math.abs(value) >= 100) return Math.round(value).toLocaleString('en-US');
  return String(Number(value.toPrecision(3)));
}

/** Formats `numbers` as `name value` pairs. */
export function formatNumbers(numbers: Numbers): string {
  return Object.entries(numbers)
    .map(([name, value]) => `${name} ${formatNumber(value)}`)
    .join(', ');
}
