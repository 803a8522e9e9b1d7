import { endOffsetOf } from '../../../commitlog/queue-files/file-format.ts';
import { uncovered, type QueueFile } from '../../../commitlog/queue-files/queue-file.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import type { FileOutput } from './file-output.ts';

/** Files of this size or more are never merged, which bounds how often a record is rewritten. */
const smallBytes = 256 * 1024;
/** How many small files one merge combines. The maximum keeps the result below the size limit of a file. */
const merged = { min: 4, max: 24 };

/** Returns the runs of small, consecutive files that are worth merging. The files must be ordered by name. */
export function mergeableRuns(
  files: readonly QueueFile[],
  sizeOf: (file: QueueFile) => number,
): QueueFile[][] {
  const runs: QueueFile[][] = [];
  for (const file of files) {
    if (sizeOf(file) >= smallBytes) continue;
    const run = runs.at(-1) ?? [];
    if (run.length < merged.max && file.start <= (run.at(-1)?.end ?? -1)) run.push(file);
    else runs.push([file]);
  }
  return runs.filter((run) => run.length >= merged.min);
}

/**
 * Returns the files that can be deleted together, because intact files that remain hold their offsets from `first` on. Of two files
 * with the same retained offsets, the one with fewer trimmed offsets remains.
 */
export function redundantFiles(
  intact: readonly QueueFile[],
  damaged: readonly QueueFile[],
  first: number,
): QueueFile[] {
  const startOf = (file: QueueFile): number => Math.max(first, file.start);
  const redundant = damaged.filter(
    (file) => uncovered(intact, { from: startOf(file), to: file.end }).length === 0,
  );
  let end = first;
  for (const file of intact.toSorted(
    (a, b) => startOf(a) - startOf(b) || b.end - a.end || b.start - a.start,
  )) {
    if (file.end <= end) redundant.push(file);
    else end = file.end;
  }
  return redundant;
}

/** Adds the records of a queue's consecutive files, from the offset `first` on, to the output as one new file. */
export async function rewrite(
  source: QueueFiles,
  files: readonly QueueFile[],
  first: number,
  output: FileOutput,
): Promise<void> {
  const [queue] = files;
  if (queue === undefined) return;
  let next = first;
  for (const file of files)
    for await (const records of source.records(file))
      for (const { position, record } of records) {
        if (endOffsetOf(record, 0) <= next) continue;
        output.add(queue, position, record);
        next = endOffsetOf(record, 0);
      }
  await output.drain();
}
