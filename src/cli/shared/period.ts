import { InvalidArgumentError } from 'commander';
import { parsePeriod } from '../../config/units.ts';
import { periodProblem } from '../../model/periods.ts';

/** Returns a parser for an option whose value is a retention or an idle expiry. */
export function period(unlimited: 'forever' | 'never'): (text: string) => number {
  return (text) => {
    const periodMs = parsePeriod(text);
    if (periodMs === undefined)
      throw new InvalidArgumentError(`expected a duration such as 1h or 400d, ${unlimited}, or default`);
    const fault = periodProblem('the duration', periodMs);
    if (fault !== undefined) throw new InvalidArgumentError(fault);
    return periodMs;
  };
}
