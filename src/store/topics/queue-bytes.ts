/** Two marks are at most this many bytes apart, or `gapShare` of their distance from the queue's end if that is more. */
const gapBytes = 2048;
const gapShare = 1 / 16;
const marksPerThinning = 64;

/**
 * Estimates the size of a queue's messages from any offset to the end, without reading the disk. It interpolates between running
 * totals (marks), whose number grows with the logarithm of the size. The estimate is exact for messages of equal size.
 */
export class QueueBytes {
  readonly #offsets: number[];
  readonly #totals = [0];
  #end: number;
  #total = 0;
  #markedTotal = 0;
  #thinAt = marksPerThinning;

  constructor(end: number) {
    this.#offsets = [end];
    this.#end = end;
  }

  /** The messages below this offset have not been measured, and count as empty. */
  get start(): number {
    return this.#offsets[0] ?? 0;
  }

  get end(): number {
    return this.#end;
  }

  append(count: number, bytes: number): void {
    if (this.#total > this.#markedTotal && this.#total + bytes - this.#markedTotal > gapBytes) {
      this.#offsets.push(this.#end);
      this.#totals.push(this.#total);
      this.#markedTotal = this.#total;
      this.#thin();
    }
    this.#end += count;
    this.#total += bytes;
  }

  /** Adds the size of the messages at the offsets [from, start). */
  prepend(from: number, bytes: number): void {
    this.#offsets.unshift(from);
    this.#totals.unshift((this.#totals[0] ?? 0) - bytes);
    this.#thin();
  }

  forgetBelow(offset: number): void {
    const count = this.#offsets.findLastIndex((marked) => marked <= offset);
    this.#offsets.splice(0, count);
    this.#totals.splice(0, count);
  }

  from(offset: number): number {
    if (offset >= this.#end) return 0;
    const first = Math.max(offset, this.start);
    const at = this.#offsets.findLastIndex((marked) => marked <= first);
    const [low, high] = [this.#offsets[at] ?? 0, this.#offsets[at + 1] ?? this.#end];
    const [before, after] = [this.#totals[at] ?? 0, this.#totals[at + 1] ?? this.#total];
    return Math.round(this.#total - before - ((after - before) * (first - low)) / Math.max(1, high - low));
  }

  #thin(): void {
    if (this.#offsets.length < this.#thinAt) return;
    const [offsets, totals] = [this.#offsets, this.#totals];
    let kept = 1;
    for (let at = 1; at < offsets.length; at++) {
      const next = totals[at + 1] ?? Infinity;
      if (next - (totals[kept - 1] ?? 0) <= (this.#total - next) * gapShare) continue;
      offsets[kept] = offsets[at] ?? 0;
      totals[kept] = totals[at] ?? 0;
      kept += 1;
    }
    offsets.length = kept;
    totals.length = kept;
    this.#thinAt = kept + marksPerThinning;
  }
}

/** The sizes of a topic's queues. They are neither stored nor replicated, so a restarted broker measures older messages again. */
export class TopicBytes {
  readonly #queues = new Map<number, QueueBytes>();
  #appended = 0;

  /** The size of all messages that this process has applied to the topic. */
  get appended(): number {
    return this.#appended;
  }

  /** Returns the sizes of the queue that ends at the offset `end`. */
  of(queueId: number, end: number): QueueBytes {
    const known = this.#queues.get(queueId);
    if (known?.end === end) return known;
    const queue = new QueueBytes(end);
    this.#queues.set(queueId, queue);
    return queue;
  }

  append(queueId: number, offset: number, count: number, bytes: number): void {
    this.of(queueId, offset).append(count, bytes);
    this.#appended += bytes;
  }

  from(queueId: number, offset: number): number {
    return this.#queues.get(queueId)?.from(offset) ?? 0;
  }

  forgetBelow(queueId: number, offset: number): void {
    this.#queues.get(queueId)?.forgetBelow(offset);
  }
}
