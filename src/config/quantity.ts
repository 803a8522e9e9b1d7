import { z } from 'zod';
import { amountPerSecond, formatBytes, parseBytes, parseDuration } from '../model/unit-syntax.ts';

type Range = readonly [least: string, most: string, example: string];

/** Returns the schema of a number with a unit that must lie within a range. */
export function quantity(
  parse: (text: string) => number | undefined,
  [least, most, example]: Range,
): z.ZodType<number> {
  const [min = 0, max = 0] = [parse(least), parse(most)];
  return z.coerce.string().transform((text, context) => {
    const value = parse(text);
    if (value === undefined) context.addIssue(`expected a number with a unit, for example ${example}`);
    else if (value < min || value > max)
      context.addIssue(`out of range: expected ${least} to ${most}, for example ${example}`);
    return value ?? 0;
  });
}

export const duration = (...range: Range): z.ZodType<number> => quantity(parseDuration, range);
export const bytes = (...range: Range): z.ZodType<number> => quantity(parseBytes, range);
export const bytesPerSecond = (...range: Range): z.ZodType<number> =>
  quantity((text) => parseBytes(amountPerSecond(text)), range);

export const bytesOrUnlimited = (least: string): z.ZodType<number> =>
  quantity(
    (text) => (text === 'unlimited' ? Number.MAX_SAFE_INTEGER : parseBytes(text)),
    [least, 'unlimited', '100GiB or unlimited'],
  );

export const formatByteLimit = (limit: number): string =>
  limit === Number.MAX_SAFE_INTEGER ? 'unlimited' : formatBytes(limit);
