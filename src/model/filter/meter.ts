/** The costs of a filter's operations in work units. A unit is roughly a nanosecond, but never depends on the machine. */
export const workUnits = { message: 300, term: 50, property: 100, scannedChar: 4, topicLevel: 60 } as const;

/** A search through a text, such as LIKE or CONTAINS, whose cost grows with the text's length. */
export interface TextScan {
  readonly accepts: (text: string) => boolean;
  readonly unitsPerChar: number;
}

/** A test of a subject, which is normally a stored record. */
export interface MeteredTest<T> {
  /** Estimates the work units of `matches` without reading the subject. A test without this method has a small, fixed cost. */
  readonly estimate?: ((subject: T) => number) | undefined;
  /** The result is meaningless if the test has left the meter interrupted. */
  matches(subject: T, meter?: Meter): boolean;
}

/**
 * Counts the work of testing one message, and interrupts the test at a limit. To resume, the caller repeats the test with the same
 * meter. The meter replays the results of the finished text scans, and always runs at least one more.
 */
export class Meter {
  /** The work units of all attempts. */
  spent = 0;
  isInterrupted = false;
  #limit = Infinity;
  #results: boolean[] | undefined;
  #position = 0;
  #hasAdvanced = false;

  /** Starts an attempt that may spend about this many units. */
  allow(units: number): void {
    this.#limit = this.spent + units;
    this.#position = 0;
    this.#hasAdvanced = false;
    this.isInterrupted = false;
  }

  scan({ accepts, unitsPerChar }: TextScan, text: string): boolean {
    const results = (this.#results ??= []);
    if (this.#position === results.length) {
      this.isInterrupted = this.#hasAdvanced && this.spent >= this.#limit;
      if (this.isInterrupted) return false;
      this.#hasAdvanced = true;
      this.spent += unitsPerChar * text.length;
      results.push(accepts(text));
    }
    return results[this.#position++] === true;
  }
}
