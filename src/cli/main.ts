#!/usr/bin/env node
import type { Command } from 'commander';
import { FlotillaError } from '../errors/flotilla-error.ts';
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

/** Adds a "did you mean" suggestion to an error about an unknown topic, consumer group, user or broker. */
async function explained(error: unknown): Promise<unknown> {
  if (!(error instanceof FlotillaError && error.code.endsWith('_NOT_FOUND'))) return error;
  const { withSuggestion } = await import('./shared/suggestion.ts');
  return withSuggestion(error, running);
}

/** Returns the full name of the subcommand that the arguments select, such as `flotilla cluster add`. */
function commandOf(program: Command, args: readonly string[]): string {
  let path = program.name();
  let at: Command | undefined = program;
  for (const word of args.filter((arg) => !arg.startsWith('-'))) {
    at = at.commands.find((child) => child.name() === word);
    if (at === undefined) break;
    path += ` ${word}`;
  }
  return path;
}

let program: Command | undefined;
let running: Command | undefined;
try {
  // The import is dynamic so that a failure to load the program, as under a low open file limit, is reported like any other error.
  const { buildProgram } = await import('./program.ts');
  program = buildProgram().hook('preAction', (_program, command) => {
    running = command;
  });
  await program.parseAsync(process.argv);
} catch (error) {
  const debug = program?.opts<{ debug: boolean }>().debug ?? false;
  process.exitCode = reportFailure(
    await explained(error),
    debug,
    program && commandOf(program, process.argv.slice(2)),
  );
}
// After Ctrl-C, exit without waiting for the remaining output, because stdout may be blocked.
// oxlint-disable-next-line unicorn/no-process-exit -- pending output would keep the process alive
if (process.exitCode === exitCodes.interrupted) process.exit();
