import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';

// The path of the chaos harness. The CLI runs the harness as a child process, because production code must not import test code.
const harness = fileURLToPath(new URL('../../../chaos/main.js', import.meta.url));
const forwardedSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Runs the chaos harness and exits with its exit code. */
export async function runChaos(args: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, [harness, ...(args.length === 0 ? ['--help'] : args)], {
    stdio: 'inherit',
  });
  for (const signal of forwardedSignals) process.on(signal, () => child.kill(signal));
  await once(child, 'exit');
  process.exitCode =
    child.exitCode ?? 128 + (child.signalCode === null ? 0 : constants.signals[child.signalCode]);
}
