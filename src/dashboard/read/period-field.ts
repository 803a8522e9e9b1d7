import { parsePeriod } from '../../config/units.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { periodProblem } from '../../model/periods.ts';

/** Parses a retention or an idle expiry from a form. Returns undefined for an empty field, which leaves the setting unchanged. */
export function periodIn(form: URLSearchParams, name: string): number | undefined {
  const text = form.get(name)?.trim() ?? '';
  if (text === '') return undefined;
  const periodMs = parsePeriod(text);
  const fault =
    periodMs === undefined
      ? `"${text}" is not a duration such as 1h or 30d`
      : periodProblem('a duration', periodMs);
  if (fault !== undefined) throw new FlotillaError('INVALID_ARGUMENT', fault);
  return periodMs;
}
