import { missingText } from '../../client/admin/survey.ts';
import type { MissingPart } from '../../client/admin/types/inventory.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';

/**
 * Throws if a server's part of the result is missing, so that scripts do not mistake partial results for complete results. The
 * caller must print its results first.
 * @throws FlotillaError with the code of the first missing part
 */
export function requireComplete(missing: readonly MissingPart[]): void {
  const [first] = missing;
  if (first !== undefined)
    throw new FlotillaError(first.code, `the result is incomplete: ${missingText(missing)}`);
}
