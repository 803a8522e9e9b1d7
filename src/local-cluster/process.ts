import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { isErrorCode, type ErrorCode } from '../errors/codes.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

const MAIN = fileURLToPath(new URL('../cli/main.js', import.meta.url));
/**
 * The Node.js flags for brokers and NameServers. A small V8 young generation saves memory and costs no throughput. The flags
 * deliberately omit source maps, which would block a broker for 35 ms on its first connection error and so delay a leader
 * election.
 */
export const nodeFlags = ['--max-semi-space-size=4'];
const LOG_TAIL_LINES = 5;

export interface ProcessSpec {
  readonly name: string;
  /** Command-line arguments for `flotilla`. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /**
   * A wrapper command that starts the broker or NameServer. The wrapper must replace itself with the server through `exec`.
   * @default none
   */
  readonly launch?: readonly string[] | undefined;
  /** File that receives stdout and stderr. Restarts append to it. */
  readonly logFile: string;
  /** The host:port of the admin (HTTP) port. */
  readonly adminAddress: string;
}

const lastLine = z
  .string()
  .transform((text, context): unknown => {
    try {
      return JSON.parse(text);
    } catch {
      context.addIssue('invalid JSON');
      return z.NEVER;
    }
  })
  .pipe(
    z.object({
      code: z.custom<ErrorCode>((code) => typeof code === 'string' && isErrorCode(code)),
      err: z.object({ message: z.string() }),
    }),
  );

/** A child process of a local cluster. */
export class LocalProcess {
  readonly spec: ProcessSpec;
  #child: ChildProcess | undefined;

  constructor(spec: ProcessSpec) {
    this.spec = spec;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get running(): boolean {
    const child = this.#child;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /**
   * Starts the child process.
   * @param program the path of the entry point of the Flotilla build to run; defaults to the current build
   */
  start(program: string = MAIN): void {
    if (this.running) throw new FlotillaError('USAGE', `${this.spec.name} is already running`);
    const log = openSync(this.spec.logFile, 'a');
    try {
      // The child runs in its own process group, so that Ctrl-C reaches only the parent, which stops its children in order. If
      // the parent dies for any reason, the child's stdin closes and the child stops.
      const node = [process.execPath, ...nodeFlags, program, ...this.spec.args, '--until-stdin-ends'];
      const [command = '', ...args] = [...(this.spec.launch ?? []), ...node];
      this.#child = spawn(command, args, {
        stdio: ['pipe', log, log],
        detached: true,
        windowsHide: true,
        env: { ...process.env, ...this.spec.env },
      });
    } finally {
      closeSync(log);
    }
    this.#child.stdin?.on('error', () => undefined);
  }

  /** Sends a signal. Resolves immediately for SIGSTOP and SIGCONT, and otherwise when the process has exited. */
  async signal(signal: NodeJS.Signals, deadlineMs: number): Promise<void> {
    const child = this.#child;
    if (child === undefined || !this.running) return;
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') {
      child.kill(signal);
      return;
    }
    const ended = once(child, 'exit');
    child.kill(signal);
    const late = setTimeout(deadlineMs, 'late' as const, { ref: false });
    if ((await Promise.race([ended, late])) !== 'late') return;
    child.kill('SIGKILL');
    await ended;
    throw new FlotillaError(
      'INTERNAL',
      `${this.spec.name} did not exit within ${deadlineMs} ms of ${signal}`,
    );
  }

  /** Returns the reason why the process is not ready, or an empty string if it is ready. Throws if the process has exited. */
  async notReady(): Promise<string> {
    const child = this.#child;
    if (child !== undefined && !this.running) {
      throw this.#failure(`${child.exitCode ?? child.signalCode}`);
    }
    try {
      const response = await fetch(`http://${this.spec.adminAddress}/readyz?verbose`, {
        signal: AbortSignal.timeout(1000),
      });
      const text = await response.text();
      return response.ok ? '' : text.trim();
    } catch {
      return 'the admin port does not respond';
    }
  }

  /**
   * Builds the error to throw when the child process has exited. If the process's last log line contains an error code and
   * message, the error uses them.
   */
  #failure(end: string): FlotillaError {
    const { name, logFile } = this.spec;
    const last = lastLine.safeParse(this.logTail().split('\n').at(-1));
    if (last.success) return new FlotillaError(last.data.code, `${name}: ${last.data.err.message}`);
    return new FlotillaError(
      'INTERNAL',
      `${name} exited with ${end}; last lines of ${logFile}:\n${this.logTail()}`,
    );
  }

  logTail(): string {
    const lines = readFileSync(this.spec.logFile, 'utf8').trimEnd().split('\n');
    return lines.slice(-LOG_TAIL_LINES).join('\n');
  }
}
