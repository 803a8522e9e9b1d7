import type { CliCommand } from '../shared/command.ts';
import { wholeNumber, withOutput } from '../shared/options.ts';

export function addLogCommands(program: CliCommand): void {
  const log = program
    .command('log')
    .description('inspect the data directory of a stopped broker (read-only)');
  withOutput(log.command('inspect <dir>'))
    .description("show the broker's identity, state files, segments and queue files")
    .examples('flotilla log inspect /var/lib/flotilla', 'flotilla log inspect ./data/broker-0 --json')
    .runs(async () => (await import('./run.ts')).inspect);
  withOutput(log.command('verify <dir>'))
    .description(
      'verify every byte of the log, the state snapshots and the queue files, and check the message index; exit code 4 if data is damaged',
    )
    .examples('flotilla log verify /var/lib/flotilla', 'flotilla log verify ./data/broker-0 --json')
    .runs(async () => (await import('./run.ts')).verify);
  const index = wholeNumber(0, Number.MAX_SAFE_INTEGER);
  withOutput(log.command('replay <dir>'))
    .description('find the committed records that crash the brokers, and print the setting that skips them')
    .requiredOption('--save <file>', 'new file for those records, including message bodies')
    .option('--from <index>', 'start at the last state snapshot before this log entry', index)
    .examples(
      'flotilla log replay /var/lib/flotilla --from 5120 --save skipped.ndjson',
      'flotilla log replay /backups/g0 --save skipped.ndjson --json',
    )
    .runs(async () => (await import('./replay.ts')).replay);
  log
    .command('dump <dir>')
    .description('print one JSON object per batch, oldest first, including message bodies')
    .option('--from <index>', 'index of the first log entry to print', index)
    .option('--to <index>', 'index of the last log entry to print', index)
    .option('--topic <name>', 'print only messages in this topic')
    .option('--queue-files', 'print the older messages in the queue files instead of the log')
    .examples(
      'flotilla log dump ./data/broker-0 --topic orders',
      'flotilla log dump ./data/broker-0 --from 100 --to 200',
    )
    .runs(async () => (await import('./run.ts')).dump);
}
