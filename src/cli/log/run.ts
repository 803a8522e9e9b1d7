import { listGenerations } from '../../commitlog/backup/generations.ts';
import { holderOf } from '../../commitlog/open/dir-lock.ts';
import { dumpLog, dumpQueueFiles, type DumpOptions } from '../../commitlog/offline/dump.ts';
import type { DataDir } from '../../commitlog/format/paths.ts';
import { inspectLog, type LogSummary } from '../../commitlog/offline/inspect.ts';
import {
  summarizeQueueFiles,
  verifyQueueFiles,
  type QueueFilesReport,
} from '../../commitlog/offline/queue-files.ts';
import { verifyLog } from '../../commitlog/offline/verify.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { storageError } from '../../runtime/disk-error.ts';
import { systemDisk } from '../../runtime/disk.ts';
import { IndexCheck, type IndexReport } from '../../store/search/index-check.ts';
import { safeFor } from '../shared/escape.ts';
import { formatOf, note, print, printList, printObject, type OutputOptions } from '../shared/format.ts';
import { Progress } from '../shared/progress.ts';
import { writeNow } from '../shared/stdout.ts';
import { count, several } from '../shared/table.ts';
import { contentOf, plain } from './dump-format.ts';
import { SkippedRecords } from '../../store/replay/skipped-records.ts';
import { damagedSnapshots } from '../../commitlog/offline/snapshots.ts';

interface DumpFlags {
  readonly from?: number;
  readonly to?: number;
  readonly topic?: string;
  readonly queueFiles?: boolean;
}

/**
 * Calls `read` on a broker's data directory, or on a backup's newest generation. Reports an I/O error as a storage failure, so that it
 * is not mistaken for damaged data.
 */
export function reading<T>(dir: string, read: (home: DataDir) => T): T {
  try {
    return read(dataDir(dir));
  } catch (error) {
    throw storageError(error, `cannot read ${dir}`);
  }
}

function dataDir(dir: string): DataDir {
  const [newest] = listGenerations({ disk: systemDisk, dir });
  if (newest === undefined)
    throw new FlotillaError('USAGE', `${dir} is not a data directory: it has no identity file`);
  const holder = holderOf(dir);
  if (holder !== undefined)
    note(
      `note: ${dir} is in use: ${holder}; data that the broker is still writing may be reported as damaged`,
    );
  if (newest.dir !== dir) note(`note: reading ${newest.dir}, the backup's newest generation`);
  return newest;
}

function plainFields(object: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, plain(value ?? null)]));
}

function segmentRows(summary: LogSummary): Parameters<typeof printList<LogSummary['segments'][number]>>[1] {
  return {
    rows: summary.segments,
    columns: [
      { header: 'segment', cell: (segment) => String(segment.base).padStart(20, '0') },
      {
        header: 'first',
        cell: (segment) => (segment.footer === undefined ? '-' : count(segment.footer.firstIndex)),
        align: 'right',
      },
      {
        header: 'last',
        cell: (segment) => (segment.footer === undefined ? '-' : count(segment.footer.lastIndex)),
        align: 'right',
      },
      { header: 'bytes', cell: (segment) => count(segment.fileBytes), align: 'right' },
      { header: 'state', cell: (segment) => (segment.footer === undefined ? 'open' : 'sealed') },
    ],
    name: (segment) => segment.path,
  };
}

export function inspect(dir: string, options: OutputOptions): void {
  const summary = reading(dir, (home) => ({ ...inspectLog(home), queueFiles: summarizeQueueFiles(home) }));
  const format = formatOf(options);
  if (format === 'json' || format === 'yaml') {
    printObject(options, plainFields(summary), dir);
    return;
  }
  if (format === 'table') {
    const { identity, hardState, flushMark, floor } = summary;
    for (const [name, value] of Object.entries({ identity, hardState, flushMark, floor })) {
      print(`${name.padEnd(10)} ${JSON.stringify(plain(value ?? null))}`);
    }
    for (const queue of summary.queueFiles) print(`queueFiles ${JSON.stringify(queue)}`);
  }
  printList(options, segmentRows(summary));
}

const verdicts = {
  normal: 'the log is not damaged',
  torn: 'the last write is incomplete; the broker removes it when it starts, and no acknowledged message is lost',
  corrupt:
    'synced data is damaged; the broker keeps it, does not serve it, and fetches it again from the other replicas',
} as const;

/** Verifies the log, the message index and the queue files. Throws CHECK_FAILED if the log is too damaged to read. */
function report(dir: string): ReturnType<typeof verifyLog> & {
  readonly messageIndex: IndexReport;
  readonly queueFiles: QueueFilesReport;
  readonly damagedSnapshots: readonly string[];
} {
  using progress = new Progress();
  try {
    return reading(dir, (home) => {
      const index = new IndexCheck(home, inspectLog(home).identity.segmentBytes);
      const onProgress = (done: number, of: number): void =>
        progress.show(() => `segment ${done + 1} of ${of}`);
      const skipped = new SkippedRecords(home);
      const found = verifyLog(home, onProgress, (entry) => index.add(skipped.mask(entry)));
      const queueFiles = verifyQueueFiles(home, (done, of) =>
        progress.show(() => `queue file ${done + 1} of ${of}`),
      );
      return {
        ...found,
        queueFiles,
        damagedSnapshots: damagedSnapshots(home, found.summary),
        messageIndex: index.report(found.last.end),
      };
    });
  } catch (error) {
    if (!(error instanceof FlotillaError && error.code === 'DATA_CORRUPT')) throw error;
    throw new FlotillaError('CHECK_FAILED', error.message, { cause: error });
  }
}

/**
 * Verifies the log and prints the result. Throws CHECK_FAILED if data is damaged or the message index does not match the log. An
 * incomplete last write does not count as damage.
 */
export function verify(dir: string, options: OutputOptions): void {
  const { summary: _summary, last, ...found } = report(dir);
  const object = { ...found, lastIndex: last.index, lastTerm: last.term };
  const format = formatOf(options);
  if (format === 'table') {
    print(
      `${several(found.batches, 'batch', 'batches')}, ${several(found.records, 'record')}, last entry ${last.index} of term ${last.term}`,
    );
    for (const { position, what } of found.problems) print(`  at ${position}: ${what}`);
    print(`${found.verdict}: ${verdicts[found.verdict]}`);
    printIndex(found.messageIndex);
    printQueueFiles(found.queueFiles);
    for (const problem of found.damagedSnapshots) print(`  ${problem}`);
  } else printObject(options, object, found.verdict);
  if (found.damaged) {
    const [first] = found.problems;
    throw new FlotillaError('CHECK_FAILED', `${dir}: ${first?.what ?? verdicts[found.verdict]}`);
  }
  const [damage] = [...found.queueFiles.problems, ...found.damagedSnapshots];
  if (damage !== undefined)
    throw new FlotillaError(
      'CHECK_FAILED',
      `${dir}: ${damage}; the broker fetches it again from the other replicas`,
    );
  const [wrong] = found.messageIndex.problems;
  if (wrong !== undefined)
    throw new FlotillaError(
      'CHECK_FAILED',
      `${dir}: ${wrong.what}. No message is lost: delete the messageindex directory and the broker will rebuild it`,
    );
}

function printQueueFiles({ files, problems }: QueueFilesReport): void {
  for (const problem of problems) print(`  ${problem}`);
  if (files > 0) print(`queue files: ${count(files - problems.length)} of ${count(files)} intact`);
}

function printIndex({ blocks, damagedSegments, problems }: IndexReport): void {
  for (const { position, what } of problems) print(`  at ${position}: ${what}`);
  for (const base of damagedSegments)
    print(`  the message index of segment ${base} is damaged; the broker will rebuild it`);
  print(`message index: ${several(blocks, 'block matches', 'blocks match')} the log`);
}

/** Writes the log to stdout as NDJSON, and blocks while the pipe is full. @throws ReaderLeft */
export function dump(dir: string, flags: DumpFlags): void {
  const options: DumpOptions = { ...flags, contentOf };
  if (flags.queueFiles === true && (flags.from ?? flags.to) !== undefined)
    throw new FlotillaError('USAGE', '--from and --to select log entries, so omit them with --queue-files');
  const write = (part: object): void => writeNow(safeFor(process.stdout, `${JSON.stringify(plain(part))}\n`));
  reading(dir, (home) => (flags.queueFiles === true ? dumpQueueFiles : dumpLog)(home, options, write));
}
