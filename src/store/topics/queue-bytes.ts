/** Two marks are at most this many bytes apart, or `gapShare` of their distance from the queue's end if that is more. */
const gapBytes = 2048;
const gapShare = 1 / 16;
/** Marks may be further apart if interpolating between them is never wrong by more than this. */
const errorBytes = 512;
const marksPerThinning = 64;
/** Up to this many marks, the array has no spare capacity, because a broker may have 100,000 queues with few messages. */
const fewMarks = 16;

/**
 * Estimates the size of a queue's messages from any offset to the end, without reading the disk. It interpolates between running
 * totals (marks), whose number grows with the logarithm of the size. The estimate is exact for messages of equal size.
 */
export class QueueBytes {
  /** The offset and the running total of each mark, in turn. */
  #marks: number[];
  #end: number;
  #total = 0;
  /** The range of average message sizes that keeps the estimates since the last mark within `errorBytes`. */
  #lowestAverage = 0;
  #highestAverage = Infinity;
  #thinAt = marksPerThinning;

  constructor(end: number) {
    this.#marks = [end, 0];
    this.#end = end;
  }

  /** The messages below this offset have not been measured, and count as empty. */
  get start(): number {
    return this.#marks[0] ?? 0;
  }

  get end(): number {
    return this.#end;
  }

  get markCount(): number {
    return this.#marks.length / 2;
  }

  append(count: number, bytes: number): void {
    const marks = this.#marks;
    const unmarked = this.#total - (marks[marks.length - 1] ?? 0);
    const messages = this.#end - (marks[marks.length - 2] ?? 0);
    if (unmarked > 0) {
      this.#lowestAverage = Math.max(this.#lowestAverage, (unmarked - errorBytes) / messages);
      this.#highestAverage = Math.min(this.#highestAverage, (unmarked + errorBytes) / messages);
      const average = (unmarked + bytes) / (messages + count);
      const isAccurate = average >= this.#lowestAverage && average <= this.#highestAverage;
      if (!isAccurate && unmarked + bytes > gapBytes) this.#mark();
    }
    this.#end += count;
    this.#total += bytes;
  }

  #mark(): void {
    if (this.markCount < fewMarks) this.#marks = this.#marks.concat([this.#end, this.#total]);
    else this.#marks.push(this.#end, this.#total);
    this.#lowestAverage = 0;
    this.#highestAverage = Infinity;
    this.#thin();
  }

  /** Adds the size of the messages at the offsets [from, start). */
  prepend(from: number, bytes: number): void {
    this.#marks = [from, (this.#marks[1] ?? 0) - bytes].concat(this.#marks);
    this.#thin();
  }

  forgetBelow(offset: number): void {
    this.#marks = this.#marks.slice(this.#markAt(offset));
  }

  from(offset: number): number {
    if (offset >= this.#end) return 0;
    const first = Math.max(offset, this.start);
    const at = this.#markAt(first);
    const [low = 0, before = 0, high = this.#end, after = this.#total] = this.#marks.slice(at, at + 4);
    return Math.round(this.#total - before - ((after - before) * (first - low)) / Math.max(1, high - low));
  }

  /** Returns the array index of the last mark at or below the offset, or of the first mark. */
  #markAt(offset: number): number {
    let at = this.#marks.length - 2;
    while (at > 0 && (this.#marks[at] ?? 0) > offset) at -= 2;
    return at;
  }

  #thin(): void {
    const marks = this.#marks;
    if (this.markCount < this.#thinAt) return;
    let kept = 2;
    for (let at = 2; at < marks.length; at += 2) {
      const next = marks[at + 3] ?? Infinity;
      if (next - (marks[kept - 1] ?? 0) <= (this.#total - next) * gapShare) continue;
      marks[kept++] = marks[at] ?? 0;
      marks[kept++] = marks[at + 1] ?? 0;
    }
    marks.length = kept;
    this.#thinAt = kept / 2 + marksPerThinning;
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
