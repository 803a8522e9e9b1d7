import type { Reader, Writer } from '../../bytes/bytes.ts';

/** The offsets [from, to). */
export interface OffsetSpan {
  readonly from: number;
  readonly to: number;
}

/**
 * The offsets below a consumer group's position that it has yet to receive, because the archive could not provide them (S170). The
 * ranges are in ascending order and never empty. An instance is immutable, and undefined stands for no ranges.
 */
export class DeferredRanges {
  readonly ranges: readonly OffsetSpan[];

  private constructor(ranges: readonly OffsetSpan[]) {
    this.ranges = ranges;
  }

  /** Merges adjacent ranges and omits empty ones. */
  static of(spans: readonly OffsetSpan[]): DeferredRanges | undefined {
    const ranges: OffsetSpan[] = [];
    for (const { from, to } of spans) {
      if (from >= to) continue;
      const adjacent = ranges.at(-1)?.to === from ? ranges.pop() : undefined;
      ranges.push({ from: adjacent?.from ?? from, to });
    }
    return ranges.length === 0 ? undefined : new DeferredRanges(ranges);
  }

  get start(): number {
    return this.ranges[0]?.from ?? Infinity;
  }

  has(offset: number): boolean {
    return this.ranges.some(({ from, to }) => from <= offset && offset < to);
  }

  /** Counts the deferred offsets in [from, to). */
  count(from: number, to = Infinity): number {
    return this.ranges.reduce(
      (sum, range) => sum + Math.max(0, Math.min(to, range.to) - Math.max(from, range.from)),
      0,
    );
  }

  without(removed: OffsetSpan): DeferredRanges | undefined {
    return DeferredRanges.of(
      this.ranges.flatMap(({ from, to }) => [
        { from, to: Math.min(to, removed.from) },
        { from: Math.max(from, removed.to), to },
      ]),
    );
  }

  /** Returns the ranges for a copy of the queue whose offsets are higher by `shift` and start at `base`. */
  shifted(shift: number, base: number): DeferredRanges | undefined {
    return DeferredRanges.of(
      this.ranges.map(({ from, to }) => ({ from: Math.max(from + shift, base), to: to + shift })),
    );
  }

  write(writer: Writer): void {
    writer.varint(this.ranges.length);
    for (const { from, to } of this.ranges) writer.varint(from).varint(to);
  }

  static read(reader: Reader): DeferredRanges | undefined {
    const length = reader.count(2);
    return DeferredRanges.of(Array.from({ length }, () => ({ from: reader.varint(), to: reader.varint() })));
  }
}
