import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { addTo } from '../../../runtime/add-to.ts';
import type { Command } from '../../commands/commands.ts';
import type { LeaderContext } from '../context.ts';
import type { IndexedRun, RunIndex } from '../paged-ids/run-index.ts';
import { searchRun } from '../paged-ids/run-reads.ts';
import { writeCommands } from './write-commands.ts';

type Removal = Command & { readonly idHash: Buffer };

/** This many removals fit in a log entry of the smallest size. */
const removalsAtOnce = 1024;
const unreadable = refused('CHANGE_PENDING', 'a page of delayed messages could not be read');

/**
 * Removes delayed messages from hidden copies. A command has no effect if its message has just moved between the table and a page,
 * so the function repeats the search until it finds nothing. No page-out starts meanwhile, so a search cannot miss a message.
 */
export async function dropCopies(
  context: LeaderContext,
  runs: RunIndex,
  idHashes: readonly Buffer[],
): Promise<Outcome<null>> {
  context.relocation.isDropping = true;
  try {
    for (let left = idHashes; left.length > 0;) {
      const removals = await findRemovals(context, runs, left);
      if (removals === undefined) return unreadable;
      const outcome = await writeCommands(context, removals, dataFormats.shortFreezes, removalsAtOnce);
      if (outcome.kind !== 'done') return outcome;
      left = [...new Set(removals.map(({ idHash }) => idHash))];
    }
    return done(null);
  } finally {
    context.relocation.isDropping = false;
  }
}

/** Resolves to undefined if a page that may have one of the messages is unreadable. */
async function findRemovals(
  context: LeaderContext,
  runs: RunIndex,
  idHashes: readonly Buffer[],
): Promise<readonly Removal[] | undefined> {
  const isInTable = (idHash: Buffer): boolean => context.state.delays.find(idHash, 0) >= 0;
  const inTable = new Set(idHashes.filter(isInTable));
  const byRun = new Map<IndexedRun, Buffer[]>();
  for (const idHash of idHashes) for (const run of runs.candidates(idHash, 0)) addTo(byRun, run, idHash);
  const removals: Removal[] = [];
  for (const [run, wanted] of byRun) {
    const results = await searchRun(context, run, wanted);
    if (results.includes('unreadable')) return undefined;
    for (const [at, idHash] of wanted.entries()) {
      const found = results[at];
      if (typeof found === 'object') removals.push({ kind: 'dropPaged', idHash, ...found });
    }
  }
  const unpaged = idHashes.filter((idHash) => inTable.has(idHash) || isInTable(idHash));
  return [...removals, ...unpaged.map((idHash) => ({ kind: 'carried', idHash }) as const)];
}
