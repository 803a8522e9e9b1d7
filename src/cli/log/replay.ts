import { recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import { dumpRecord, type DumpedRecord } from '../../commitlog/offline/dump.ts';
import { decodeCommand } from '../../store/commands/commands.ts';
import { replayLog } from '../../store/replay/replay-log.ts';
import type { FailedRecord } from '../../store/replay/trial-state.ts';
import { formatOf, note, print, printObject, type OutputOptions } from '../shared/format.ts';
import { Progress } from '../shared/progress.ts';
import { several } from '../shared/table.ts';
import { contentOf } from './dump-format.ts';
import { reading } from './run.ts';
import { requireNewFile, saveDump } from './save-dump.ts';

/** The output lists this many failed records. The saved file contains all of them. */
const listedMax = 20;

interface ReplayFlags extends OutputOptions {
  readonly from?: number;
  readonly save: string;
}

/** Finds the records that no broker can apply, saves them, and prints the setting that skips them. */
export function replay(dir: string, options: ReplayFlags): void {
  const file = requireNewFile(options.save);
  const { listed, ...report } = saveDump(file, (write) => findFailures(dir, options.from, write));
  const setting = report.skipRecords.join(',');
  if (formatOf(options) !== 'table') return printObject(options, { ...report, file }, setting);
  const { firstIndex, lastIndex, records, messages } = report;
  for (const line of listed) print(line);
  print(`replayed entries ${firstIndex} to ${lastIndex}: ${several(records, 'record')} cannot be applied`);
  if (setting !== '') print(`commitLog.skipRecords: ${setting}`);
  if (records === 0)
    return note(
      'if the broker still fails, its checkpoint is wrong; delete its folders `state` and `consumequeue`, which it rebuilds from the log',
    );
  note(`saved the records, which contain ${several(messages, 'message')}, to ${options.save}`);
  note(
    'next, add this setting to every member of the broker group, including standbys, and restart them; then resend the saved messages and repeat the saved commands (see docs/runbooks/process-down.md)',
  );
}

function findFailures(
  dir: string,
  from: number | undefined,
  write: (part: object) => void,
): ReturnType<typeof replayLog> & { records: number; messages: number; listed: string[] } {
  using progress = new Progress();
  const totals = { records: 0, messages: 0 };
  const listed: string[] = [];
  const report = reading(dir, (home) =>
    replayLog(home, {
      from,
      onProgress: (done, of) => progress.show(() => `segment ${done + 1} of ${of}`),
      onFailed({ index, term, storeTimestampMs }, failed) {
        const records = failed.map((one) => {
          const dumped = decoded(one);
          totals.records += one.last - one.first + 1;
          totals.messages += Number(dumped.fields['messages'] ?? 'messageId' in dumped.fields);
          if (listed.length < listedMax)
            listed.push(`entry ${index}, record ${one.first} (${dumped.kind}): ${one.reason}`);
          return { ...dumped, reason: one.reason, base64: one.record.toString('base64') };
        });
        write({ index, term, storeTimestampMs, records });
      },
    }),
  );
  return { ...report, ...totals, listed };
}

function decoded({ record, position }: FailedRecord): DumpedRecord {
  try {
    const kind = record.readUInt8(recordPrefix.kind);
    const dumped = dumpRecord(record, position, kind, contentOf);
    return kind === recordKind.command
      ? { ...dumped, fields: { command: decodeCommand(record, 0) } }
      : dumped;
  } catch {
    // The saved file still contains the bytes of a malformed record.
    return { kind: 'unknown', position, bytes: record.length, fields: {} };
  }
}
