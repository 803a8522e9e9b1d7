import { constants, openSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';

/**
 * The maximum number of characters to buffer while the log output is blocked. When the buffer is full, the oldest lines are
 * dropped.
 */
const WAITING_MAX = 256 * 1024;
const RETRY_MS = 250;
/** How long an exiting process waits for a blocked output to accept the last lines. */
const END_WAIT_MS = 200;
const END_POLL_MS = 10;

const none = Buffer.alloc(0);

/** Writes as many bytes as possible without blocking, and returns the number written. Throws if nothing can be written. */
export type Write = (bytes: Buffer) => number;

/** Returns a non-blocking writer for stdout or stderr. */
export function writerOf(stream: NodeJS.WriteStream & { fd: 1 | 2 }): Write {
  // Node.js makes pipes and sockets non-blocking, but not terminals. Reopen the terminal in non-blocking mode, because changing
  // the mode of the original descriptor would also affect the shell.
  let fd: number = stream.fd;
  if (isatty(fd)) {
    try {
      fd = openSync(`/dev/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
    } catch {
      // Reopening fails if the terminal belongs to another user (after `su`). Writes may then block.
    }
  }
  return (bytes) => writeSync(fd, bytes);
}

interface LogOutputOptions {
  readonly write: Write;
  /** Builds the log line that reports how many lines were dropped while the output was blocked. */
  readonly lostLine: (lost: number) => string;
  /** Writes to a fallback output, such as stderr. It is used only for a fatal error's log line, when the main output is blocked. */
  readonly lastWords: Write;
}

/**
 * Writes log lines without ever blocking the process, even if the output is blocked or closed. Buffers the lines that it cannot
 * write yet. If the buffer overflows, drops the oldest lines and later logs how many were dropped.
 */
export class LogOutput {
  readonly #options: LogOutputOptions;
  /** The remainder of a partially written line. */
  #rest: Buffer = none;
  readonly #waiting: string[] = [];
  #waitingLength = 0;
  #lost = 0;
  #newest = '';
  #retry: NodeJS.Timeout | undefined;

  constructor(options: LogOutputOptions) {
    this.#options = options;
  }

  /** Writes a log line, or buffers the line if the output is blocked. The line must end with a line feed. */
  write(line: string): void {
    this.#newest = line;
    this.#waiting.push(line);
    this.#waitingLength += line.length;
    while (this.#waitingLength > WAITING_MAX && this.#waiting.length > 1) {
      this.#take();
      this.#lost += 1;
    }
    if (this.#retry !== undefined || this.#drain()) return;
    this.#retry = setInterval(() => {
      if (this.#drain()) this.#stopRetrying();
    }, RETRY_MS).unref();
  }

  /** Flushes the buffered lines before the process exits, blocking for up to 200 ms. Returns whether all lines were written. */
  end(): boolean {
    const pause = new Int32Array(new SharedArrayBuffer(4));
    const deadline = performance.now() + END_WAIT_MS;
    while (!this.#drain()) {
      if (performance.now() > deadline) return false;
      Atomics.wait(pause, 0, 0, END_POLL_MS);
    }
    this.#stopRetrying();
    return true;
  }

  /**
   * Flushes the buffered lines. Pino calls this method after it logs a fatal error, just before the process exits. If the output
   * is blocked, the fatal line goes to the fallback output.
   */
  flushSync(): void {
    if (this.end()) return;
    try {
      this.#options.lastWords(Buffer.from(this.#newest));
    } catch {
      // The main output and the fallback output have both failed, so only the exit code reports the fatal error.
    }
  }

  #stopRetrying(): void {
    clearInterval(this.#retry);
    this.#retry = undefined;
  }

  #take(): string | undefined {
    const line = this.#waiting.shift();
    this.#waitingLength -= line?.length ?? 0;
    return line;
  }

  #next(): string | undefined {
    if (this.#lost === 0) return this.#take();
    const line = this.#options.lostLine(this.#lost);
    this.#lost = 0;
    return line;
  }

  /** Writes buffered lines until the output blocks. Returns whether all lines were written. */
  #drain(): boolean {
    for (;;) {
      if (this.#rest.length === 0) {
        const line = this.#next();
        if (line === undefined) return true;
        this.#rest = Buffer.from(line);
      }
      try {
        this.#rest = this.#rest.subarray(this.#options.write(this.#rest));
      } catch {
        return false;
      }
    }
  }
}
