import { tagFilterFault } from '../../client/arguments/tag-filter.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';

/** Formats a condition as a flag, quoted for a POSIX shell. */
function sqlFlag(sql: string): string {
  return `--sql "${sql.replaceAll(/["$`\\]/g, String.raw`\$&`)}"`;
}

/**
 * Validates `--filter` and `--sql` before the SDK does, so that errors name the flags instead of SDK options.
 * @throws FlotillaError INVALID_ARGUMENT
 */
export function checkFilterFlags(filter: string | undefined, sql: string | undefined): void {
  if (sql?.trim() === '')
    throw new FlotillaError('INVALID_ARGUMENT', '--sql: expected a condition such as "price > 20"');
  if (filter === undefined) return;
  const fault = tagFilterFault(filter, sqlFlag);
  if (fault !== undefined) throw new FlotillaError('INVALID_ARGUMENT', `--filter${fault}`);
}
