import { FlotillaError } from '../../errors/flotilla-error.ts';
import { confirm } from './confirm.ts';
import { escapeLine } from './escape.ts';
import { note, print } from './format.ts';
import { several } from './table.ts';

export interface PruneOptions {
  readonly yes: boolean;
  readonly dryRun: boolean;
}

const concurrency = 32;

/** Deletes many things after one confirmation, and prints their names. It skips those in use, and stops at any other failure. */
export async function prune(
  noun: string,
  names: readonly string[],
  { yes, dryRun }: PruneOptions,
  remove: (name: string) => Promise<unknown>,
): Promise<void> {
  const what = several(names.length, noun);
  note(`${dryRun ? 'would delete' : 'deleting'} ${what}`);
  if (!yes && !dryRun && names.length > 0) await confirm(`delete ${what}`, 'prune');
  const removeOne = async (name: string): Promise<void> => {
    try {
      if (!dryRun) await remove(name);
      print(name);
    } catch (error) {
      if (!FlotillaError.is(error, 'CHANGE_REFUSED')) throw error;
      note(escapeLine(`skipped ${name}: ${error.message}`));
    }
  };
  for (let at = 0; at < names.length; at += concurrency)
    await Promise.all(names.slice(at, at + concurrency).map(removeOne));
}
