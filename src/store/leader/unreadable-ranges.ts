import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { archiveUnavailable } from '../../model/backup/archive.ts';
import type { QueueIndex, QueueUnits } from '../sources.ts';

/** How long a delivery waits for the archive. The shorter time applies while another read is overdue. */
const timeoutMs = { normal: 1000, degraded: 100 } as const;
const probeIntervalMs = 1000;
/** A range is forgotten once no delivery has needed it for this long. */
const idleMs = 60_000;

interface Queue {
  readonly topic: string;
  readonly queueId: number;
}

/** The offsets [from, to) of a queue. */
interface QueueRange extends Queue {
  readonly from: number;
  readonly to: number;
}

export interface UnreadableRange extends QueueRange {
  error: UnreadableError;
  readonly sinceMs: number;
  neededMs: number;
  /** When to read the range again. It is Infinity while a read is in flight. */
  probeMs: number;
}

/** The error of a read in an unreadable range. Its code is DATA_CORRUPT if the archive has lost the messages. */
export class UnreadableError extends FlotillaError {}

const none: readonly UnreadableRange[] = [];

/**
 * Tracks the archived messages that the leader cannot read at the moment, so that deliveries continue without them. A read that
 * fails or is overdue adds a range, and a successful probe removes it. Nothing here is replicated, and no message is consumed (S30).
 */
export class UnreadableRanges {
  /** Changes whenever a range is added or removed. */
  version = 0;
  readonly #queues: QueueIndex;
  readonly #clock: () => number;
  readonly #ranges = new Map<string, readonly UnreadableRange[]>();
  readonly #reads = new Set<{ readonly sinceMs: number; readonly expire: () => void }>();
  readonly #onChanged: (topic: string) => void;
  #overdue = 0;

  constructor(queues: QueueIndex, elapsedMs: () => number, onChanged: (topic: string) => void) {
    this.#onChanged = onChanged;
    this.#queues = queues;
    this.#clock = elapsedMs;
  }

  get isEmpty(): boolean {
    return this.#ranges.size === 0;
  }

  get topics(): ReadonlySet<string> {
    return new Set([...this.#ranges.values()].flat().map(({ topic }) => topic));
  }

  of(queue: Queue): readonly UnreadableRange[] {
    return this.isEmpty ? none : (this.#ranges.get(keyOf(queue)) ?? none);
  }

  at(queue: Queue, offset: number): UnreadableRange | undefined {
    if (this.isEmpty) return undefined;
    const range = this.of(queue).find(({ from, to }) => from <= offset && offset < to);
    if (range !== undefined) range.neededMs = this.#clock();
    return range;
  }

  has(queue: Queue, offset: number): boolean {
    return this.at(queue, offset) !== undefined;
  }

  /** Returns the first unreadable offset from `offset` on, or Infinity. */
  firstFrom(queue: Queue, offset: number): number {
    let first = Infinity;
    for (const { from, to } of this.of(queue))
      if (to > offset) first = Math.min(first, Math.max(from, offset));
    return first;
  }

  /** Reads like `QueueIndex.read`, but rejects with an `UnreadableError` instead of waiting long for the archive. */
  read(topic: string, queueId: number, from: number, maxUnits: number): QueueUnits | Promise<QueueUnits> {
    const known = this.at({ topic, queueId }, from);
    if (known !== undefined) return Promise.reject(known.error);
    const units = this.#queues.read(topic, queueId, from, maxUnits);
    if (!(units instanceof Promise)) return units;
    const to = this.#queues.evictedTo(topic, queueId, from);
    return to > from ? this.#watch({ topic, queueId, from, to }, units) : units;
  }

  /** Records the range if another kind of read has failed because of the archive, so that diagnoses can report it. */
  check(topic: string, queueId: number, offset: number): void {
    if (this.#queues.evictedTo(topic, queueId, offset) === offset) return;
    void new Promise((resolve) => resolve(this.read(topic, queueId, offset, 1))).catch(() => undefined);
  }

  tick(): void {
    const nowMs = this.#clock();
    for (const read of this.#reads) {
      if (nowMs - read.sinceMs < (this.#overdue > 0 ? timeoutMs.degraded : timeoutMs.normal)) break;
      this.#reads.delete(read);
      read.expire();
    }
    for (const ranges of this.#ranges.values())
      for (const range of ranges) {
        if (nowMs < range.probeMs) continue;
        if (nowMs - range.neededMs >= idleMs) this.#remove(range);
        else void this.#probe(range, () => this.#queues.read(range.topic, range.queueId, range.from, 1));
      }
  }

  #watch(evicted: QueueRange, units: Promise<QueueUnits>): Promise<QueueUnits> {
    return new Promise((resolve, reject) => {
      const expire = (): void => {
        const range = this.#add(evicted, archiveUnavailable('it has not responded yet'));
        this.#overdue += 1;
        void this.#probe(range, () => units).then(() => (this.#overdue -= 1));
        reject(range.error);
      };
      const read = { sinceMs: this.#clock(), expire };
      this.#reads.add(read);
      units.then(
        (loaded) => this.#reads.delete(read) && resolve(loaded),
        (error: unknown) => this.#reads.delete(read) && reject(this.#add(evicted, error).error),
      );
    });
  }

  async #probe(range: UnreadableRange, read: () => QueueUnits | Promise<QueueUnits>): Promise<void> {
    range.probeMs = Infinity;
    try {
      await read();
      this.#remove(range);
    } catch (cause) {
      // After an outage, only a part of the range may still be unreadable. The next delivery finds that part.
      if (endOf(range, cause) < range.to) this.#remove(range);
      range.error = errorOf(cause);
      range.probeMs = this.#clock() + probeIntervalMs;
    }
  }

  #add(evicted: QueueRange, cause: unknown): UnreadableRange {
    const [to, nowMs] = [endOf(evicted, cause), this.#clock()];
    const range = {
      ...evicted,
      to,
      error: errorOf(cause),
      sinceMs: nowMs,
      neededMs: nowMs,
      probeMs: nowMs + probeIntervalMs,
    };
    const others = this.of(range).filter((other) => other.from < range.from || other.to > to);
    this.#set(range, [...others, range]);
    return range;
  }

  #remove(range: UnreadableRange): void {
    const others = this.of(range).filter((other) => other !== range);
    this.#set(range, others);
  }

  #set(queue: Queue, ranges: readonly UnreadableRange[]): void {
    this.version += 1;
    this.#onChanged(queue.topic);
    if (ranges.length === 0) this.#ranges.delete(keyOf(queue));
    else this.#ranges.set(keyOf(queue), ranges);
  }
}

function keyOf({ topic, queueId }: Queue): string {
  return `${topic}/${queueId}`;
}

/** A failure affects the whole range, unless its error names an earlier end. */
function endOf({ from, to }: QueueRange, cause: unknown): number {
  const end = FlotillaError.is(cause) ? cause.details?.['unreadableTo'] : undefined;
  return typeof end === 'number' && end > from ? Math.min(end, to) : to;
}

function errorOf(cause: unknown): UnreadableError {
  return new UnreadableError(FlotillaError.is(cause) ? cause.code : 'INTERNAL', toError(cause).message);
}
