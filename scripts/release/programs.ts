import { spawnSync, type SpawnSyncOptions } from 'node:child_process';

/** A failure that the release script reports without a stack trace. */
export class ReleaseError extends Error {
  override readonly name = 'ReleaseError';
}

const programTimeoutMs = 15 * 60_000;

/** Runs a program and shows its output. Throws `ReleaseError` if it fails. */
export function run(cwd: string, program: string, ...args: readonly string[]): void {
  const options: SpawnSyncOptions = {
    cwd,
    stdio: ['ignore', 'inherit', 'inherit'],
    timeout: programTimeoutMs,
  };
  const { status, signal, error } = spawnSync(program, args, options);
  if (status === 0 && error === undefined) return;
  const cause = error?.message ?? signal ?? `exit code ${status}`;
  throw new ReleaseError(`"${[program, ...args].join(' ')}" failed (${cause}); see its output above`);
}

/** Returns a program's output, or undefined if the program is missing or fails. */
export function outputOf(cwd: string, program: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync(program, args, { cwd, encoding: 'utf8', timeout: programTimeoutMs });
  return status === 0 ? stdout.trimEnd() : undefined;
}
