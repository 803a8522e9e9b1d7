import { getOrInsert } from '../history/get-or-insert.ts';
import { HistoryError, type HistoryEvent } from '../history/events.ts';

/** The position of a message in a topic. */
export interface Position {
  /** -1 if the server did not report the queue. */
  readonly queue: number;
  /** -1 if the message has no offset yet. */
  readonly offset: number;
}

/**
 * Returns the positions in an event's result, one per value.
 * @throws HistoryError if their number is not `count`
 */
export function positions(end: HistoryEvent, count: number): Position[] {
  const { k = [], off = [] } = end.r ?? {};
  if (k.length !== count || off.length !== count) {
    throw new HistoryError(`line ${end.i}: ${count} values, ${k.length} queues, ${off.length} offsets`);
  }
  return off.map((offset, index) => ({ queue: k[index] ?? -1, offset }));
}

/** The result of reading one queue on one replica. */
interface QueueChunk {
  readonly floor: number;
  readonly offsets: readonly number[];
  readonly values: readonly string[];
  readonly event: number;
}

/** One queue of a replica at the end of a run. */
export interface QueueLog {
  readonly floor: number;
  readonly byOffset: Map<number, string>;
  /** In the order they were read. */
  readonly offsets: number[];
  readonly events: number[];
}

/** The final content of all queues of one replica. */
export class ReplicaLog {
  readonly node: string;
  /** Empty if there is only one broker group. */
  readonly brokerGroup: string;
  readonly queues = new Map<number, QueueLog>();
  /** The first position of each value. `#further` has the other positions of duplicated values. */
  readonly #first = new Map<string, Position>();
  readonly #laterPositions = new Map<string, Position[]>();

  constructor(node: string, brokerGroup = '') {
    this.node = node;
    this.brokerGroup = brokerGroup;
  }

  /** Number of values, including duplicates. */
  get size(): number {
    let sum = 0;
    for (const queue of this.queues.values()) sum += queue.offsets.length;
    return sum;
  }

  add(queueId: number, chunk: QueueChunk): void {
    const { floor } = chunk;
    const queue = getOrInsert(this.queues, queueId, (): QueueLog => {
      return { floor, byOffset: new Map(), offsets: [], events: [] };
    });
    queue.events.push(chunk.event);
    chunk.offsets.forEach((offset, index) => {
      const value = chunk.values[index] ?? '';
      queue.byOffset.set(offset, value);
      queue.offsets.push(offset);
      const at = { queue: queueId, offset };
      if (this.#first.has(value))
        this.#laterPositions.set(value, [...(this.#laterPositions.get(value) ?? []), at]);
      else this.#first.set(value, at);
    });
  }

  positionsOf(value: string): readonly Position[] {
    const first = this.#first.get(value);
    return first === undefined ? [] : [first, ...(this.#laterPositions.get(value) ?? [])];
  }

  /** Returns whether the value is at this position. An unknown queue or offset matches anything. */
  holds(value: string, at: Position): boolean {
    if (at.queue >= 0) return this.queues.get(at.queue)?.byOffset.get(at.offset) === value;
    return this.positionsOf(value).some(({ offset }) => at.offset < 0 || offset === at.offset);
  }

  /** Returns whether retention deleted this position. */
  isBelowFloor(at: Position): boolean {
    const queue = this.queues.get(at.queue);
    return queue !== undefined && at.offset < queue.floor;
  }

  /** Yields all values with their positions. */
  *entries(): Generator<{ queue: number; offset: number; value: string; event: number }> {
    for (const [queue, log] of this.queues) {
      for (const [offset, value] of log.byOffset) yield { queue, offset, value, event: log.events[0] ?? -1 };
    }
  }
}

/** Formats a position for reports, for example `q3/17`. */
export function placeName(at: Position): string {
  if (at.offset < 0) return 'an unknown offset';
  return at.queue < 0 ? `offset ${at.offset}` : `q${at.queue}/${at.offset}`;
}

/** Tracks the highest offset per queue, which is -1 until one is known. */
export class Highest {
  readonly #offsets = new Map<number, number>();

  raise({ queue, offset }: Position): void {
    if (offset > this.of(queue)) this.#offsets.set(queue, offset);
  }

  of(queue: number): number {
    return this.#offsets.get(queue) ?? -1;
  }
}
