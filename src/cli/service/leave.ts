import { spawn } from 'node:child_process';

/** How long threads that are blocked in a system call may delay the exit. After this time, a helper process sends SIGKILL. */
const THREADS_DEADLINE_MS = 2000;

/**
 * Exits the process immediately. `process.exit` alone is not enough, because it waits for threads that are blocked in a system
 * call, and a hung disk or DNS lookup can block a thread indefinitely. No log lines are lost, because the logger writes
 * synchronously.
 */
export function leave(code: number): never {
  replaceProcess(code);
  killLater();
  // oxlint-disable-next-line unicorn/no-process-exit -- supervisors rely on the exit code
  process.exit(code);
}

/**
 * Uses `execve` to replace this process with a program that only exits with the given code. The kernel then terminates the old
 * threads, even blocked ones. Does nothing on Windows or before Node.js 22.15.
 */
function replaceProcess(code: number): void {
  const execve: unknown = Reflect.get(process, 'execve');
  if (typeof execve !== 'function' || process.platform === 'win32') return;
  process.emit('exit', code);
  // On Linux, /proc/self/exe works even if an upgrade has deleted the Node.js binary.
  const program = process.platform === 'linux' ? '/proc/self/exe' : process.execPath;
  Reflect.apply(execve, process, [program, [process.execPath, '-e', `process.exit(${code})`], {}]);
}

/** Starts a child process that kills this process if blocked threads prevent it from exiting. */
function killLater(): void {
  const { pid } = process;
  const helper = `
    setInterval(() => process.ppid === ${pid} || process.exit(), 50);
    setTimeout(() => process.kill(${pid}, 'SIGKILL'), ${THREADS_DEADLINE_MS});`;
  try {
    spawn(process.execPath, ['-e', helper], { detached: true, stdio: 'ignore' }).on('error', () => undefined);
  } catch {
    // The helper could not start because the system is out of memory or processes. Rely on the supervisor's stop timeout instead.
  }
}
