/** Maximum number of report lines per ava run, shared by all its failures. */
const linesMax = 80;
/** Minimum number of lines per failure, regardless of the number of failures. */
const linesPerFailureMin = 12;
const lastLines = 6;
const failedTest = '✘ [fail]: ';
const failure = /^([✘◌] |Uncaught exception in |Unhandled rejection in )/;

/** Returns a line of ava's output without colors and indentation. */
export function textOf(line) {
  // oxlint-disable-next-line no-control-regex
  return line.replaceAll(/\u001B\[[0-9;]*m/g, '').trim();
}

/** Collects the failures from the output of one ava run. */
export class FailedTests {
  /** One line per failure. */
  names = [];
  /**
   * The last section of the output, in which ava explains each failure. It begins with a horizontal rule.
   * @readonly
   */
  #parts = [];

  read(line) {
    const text = textOf(line);
    if (text === '─') this.#parts.push([]);
    else if (this.#parts.length === 0 && failure.test(text)) this.names.push(text);
    else if (this.#parts.length > 0 && this.#isTitle(text)) this.#parts.push([]);
    this.#parts.at(-1)?.push(line);
  }

  /** The explanation of each failure. All have the same line limit, so that a long one cannot hide the others. */
  get report() {
    const room = Math.max(linesPerFailureMin, Math.floor(linesMax / Math.max(1, this.names.length)));
    return this.#parts.flatMap((lines) => shortened(lines, room));
  }

  #isTitle(text) {
    return text !== '' && this.names.some((name) => `${name} `.startsWith(`${failedTest}${text} `));
  }
}

/** Keeps the last lines, because they show where the failure happened. */
function shortened(lines, room) {
  const hidden = lines.length - room;
  if (hidden <= 0) return lines;
  return [...lines.slice(0, room - lastLines), `  [${hidden} more lines]`, ...lines.slice(-lastLines)];
}
