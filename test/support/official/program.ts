import { fork, type ChildProcess, type Serializable } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';

const ignore = (): void => undefined;

/** A logger for the official client that prints nothing. */
export const quiet = { info: ignore, warn: ignore, error: ignore, debug: ignore, close: ignore };

export function notifyParent(message: object): void {
  process.send?.(message);
}

/**
 * Exits this process when the work finishes or the parent disconnects. Otherwise the official client would keep the process
 * alive, because it leaves sockets and timers open after `shutdown`.
 */
export function endWith(work: Promise<void>): void {
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  work
    .catch((error: unknown) => process.stderr.write(`${String(error)}\n`))
    .finally(() => process.disconnect());
}

/** Starts a program that uses the official client. Resolves with the report for which `isLast` is true. */
export function runProgram<Report>(
  t: Pick<ExecutionContext, 'teardown'>,
  { program, task }: { readonly program: URL; readonly task: Serializable },
  isLast: (report: Report, child: ChildProcess) => boolean,
): Promise<Report> {
  const child = fork(fileURLToPath(program));
  t.teardown(() => child.kill('SIGKILL'));
  child.send(task);
  return new Promise((resolve, reject) => {
    child.on('exit', () => reject(new Error('the client process ended early')));
    child.on('message', (report: Report) => {
      if (isLast(report, child)) resolve(report);
    });
  });
}
