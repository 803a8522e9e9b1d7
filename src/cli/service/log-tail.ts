const linesMax = 200;
/** The maximum length of a log line on the dashboard, in characters. Longer lines are omitted. */
const lineMax = 4000;

/** Keeps the most recent log lines of a broker or NameServer in memory, so that the dashboard can show them. */
export class LogTail {
  readonly #lines: string[] = [];

  /** The most recent log lines, oldest first. */
  get lines(): readonly string[] {
    return this.#lines;
  }

  /** Adds a log line in JSON format, and discards the oldest line if the buffer is full. */
  add(line: string): void {
    if (line.length > lineMax) return;
    this.#lines.push(line);
    if (this.#lines.length > linesMax) this.#lines.shift();
  }
}
