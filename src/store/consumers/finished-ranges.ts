import type { Reader, Writer } from '../../bytes/bytes.ts';

/**
 * The offsets ahead of a consumer group's position that it has already processed. Only a topic restore creates them, when it
 * appends processed messages behind unprocessed ones.
 */
export class FinishedRanges {
  /** The start and end of each range, in ascending order. */
  #bounds: number[] = [];

  /** The start of the first range, or Infinity if there is none. */
  get start(): number {
    return this.#bounds[0] ?? Infinity;
  }

  /** @param first must not be below the end of the last range */
  add(first: number, count: number): void {
    if (this.#bounds.at(-1) === first) this.#bounds.pop();
    else this.#bounds.push(first);
    this.#bounds.push(first + count);
  }

  has(offset: number): boolean {
    return this.#boundsUpTo(offset) % 2 === 1;
  }

  countFrom(offset: number): number {
    return this.#bounds.reduce(
      (sum, bound, at) => sum + Math.max(bound, offset) * (at % 2 === 0 ? -1 : 1),
      0,
    );
  }

  /** Returns the first unfinished offset from `offset` on, and removes the ranges below it. */
  skip(offset: number): number {
    const passed = this.#boundsUpTo(offset);
    return Math.max(offset, this.#bounds.splice(0, passed + (passed % 2)).at(-1) ?? 0);
  }

  /** Returns the ranges for a copy of the queue whose offsets are higher by `shift` and start at `base`. */
  shifted(shift: number, base: number): FinishedRanges {
    const ranges = new FinishedRanges();
    ranges.#bounds = this.#bounds.map((bound) => Math.max(bound + shift, base));
    return ranges;
  }

  write(writer: Writer): void {
    writer.varint(this.#bounds.length).varints(this.#bounds);
  }

  static read(reader: Reader): FinishedRanges {
    const ranges = new FinishedRanges();
    ranges.#bounds = Array.from({ length: reader.count(1) }, () => reader.varint());
    return ranges;
  }

  #boundsUpTo(offset: number): number {
    let [low, high] = [0, this.#bounds.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#bounds[middle] ?? Infinity) <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
