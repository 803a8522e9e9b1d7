#!/usr/bin/env node
import { runCommand } from './run-command.ts';
import { exitCodes } from './shared/exit-codes.ts';
import { reportFailure } from './shared/fail.ts';
import { outputFailure, ReaderLeft } from './shared/stdout.ts';
import { outliveTerminal } from './shared/terminal.ts';

outliveTerminal();
let outputFailed = false;
process.stdout.on('error', (error: Error) => {
  const failure = outputFailure(error);
  // The program that reads stdout may close the pipe early, as in `flotilla errors ls | head`. That is not a failure.
  if (failure instanceof ReaderLeft || outputFailed) return;
  outputFailed = true;
  process.exitCode = reportFailure(failure, false);
});
// Ignore write errors on stderr, because there is nowhere left to report them.
process.stderr.on('error', () => undefined);

await runCommand(process.argv.slice(2));
// After Ctrl-C, exit without waiting for the remaining output, because stdout may be blocked.
// oxlint-disable-next-line unicorn/no-process-exit -- pending output would keep the process alive
if (process.exitCode === exitCodes.interrupted) process.exit();
