// A process that runs one `flotilla` command after another for a CommandPool.
import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { runCommand } from '../../src/cli/run-command.ts';
import { TokenFile } from '../../src/cli/shared/token-file.ts';

export interface HostRequest {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** When the command has ended, the host writes this text, the exit code and a line feed to both stdout and stderr. */
  readonly endMarker: string;
}

/** The exit code of Node.js if the event loop drains before a top-level await settles. */
const unsettledExitCode = 13;
/** How long the host waits for gRPC connections, which close in the background. */
const closeWaitMs = 300;
/** How long a command may be idle before the pool runs the next command in another host. */
const idleMsMax = 1000;

const countOpenFiles = (): number => readdirSync('/dev/fd').length;
const outputs = [process.stdout, process.stderr];
const initial = { env: { ...process.env }, umask: process.umask(0), openFiles: countOpenFiles() };
process.umask(initial.umask);
let hasWarned = false;

function reset(env: HostRequest['env']): void {
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, initial.env, env);
  Object.defineProperty(process, 'stdin', { value: Readable.from([]), configurable: true });
  process.exitCode = undefined;
  process.umask(initial.umask);
  process.removeAllListeners('SIGINT').removeAllListeners('SIGTERM');
  TokenFile.closeAll();
}

/** The host exits instead if the command has left a file or a connection open, or may have used up a once-only warning. */
async function finish(endMarker: string): Promise<void> {
  if (hasWarned) return;
  const deadlineMs = performance.now() + closeWaitMs;
  while (countOpenFiles() > initial.openFiles) {
    if (performance.now() > deadlineMs) return;
    await sleep(2);
  }
  process.channel?.ref();
  for (const output of outputs) output.write(`${endMarker}${process.exitCode ?? 0}\n`);
}

/** Measures idle time instead of elapsed time, so that a busy machine does not cause the pool to start more hosts. */
function reportWhenIdle(): NodeJS.Timeout {
  const start = performance.eventLoopUtilization();
  const timer = setInterval(() => {
    if (performance.eventLoopUtilization(start).idle < idleMsMax) return;
    clearInterval(timer);
    process.send?.('idle');
  }, 100);
  return timer.unref();
}

/** A command ends when the event loop drains, so one that leaks a handle hangs as it would in its own process. */
async function run({ args, env, endMarker }: HostRequest): Promise<void> {
  reset(env);
  let isSettled = false;
  process.channel?.unref();
  const idleTimer = reportWhenIdle();
  process.once('beforeExit', () => {
    clearInterval(idleTimer);
    if (isSettled) void finish(endMarker);
    else process.exitCode ??= unsettledExitCode;
  });
  await runCommand(args);
  isSettled = true;
}

process.on('warning', () => (hasWarned = true));
process.on('message', (request: HostRequest) => void run(request));
process.on('disconnect', () => process.exit());
