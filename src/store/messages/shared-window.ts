import { DedupWindow } from './dedup-window.ts';

/** The size of the reserve, as a fraction of the window. */
const reserveShare = 1 / 4;

/** What an id in the window belongs to. Topics take the numbers from `firstTopic` on. */
const tags = { unknown: 0, request: 1, deletion: 2, firstTopic: 3 } as const;

interface TopicIds {
  readonly name: string;
  readonly tag: number;
  count: number;
}

/**
 * A dedup window from which one busy topic cannot evict the ids of the others. An evicted id moves to a smaller window, the
 * reserve, unless its topic alone has enough newer ids to fill that. Slots from `max` on refer to the reserve.
 *
 * Every replica fills its reserve as it applies the log, so the reserve survives a failover. It is not stored and may differ between
 * replicas, so only a leader's decisions may depend on it.
 */
export class SharedWindow extends DedupWindow {
  readonly #max: number;
  readonly #reserve: DedupWindow;
  /** The tag of each id, by its sequence number modulo `max`. */
  readonly #tags: Uint32Array;
  readonly #byName = new Map<string, TopicIds>();
  readonly #byTag: (TopicIds | undefined)[] = Array.from({ length: tags.firstTopic }, () => undefined);
  readonly #freeTags: number[] = [];
  /** Whether a message's id has entered the reserve since the last request key was evicted. */
  #needsKey = false;

  constructor(max: number) {
    super(max);
    this.#max = max;
    this.#reserve = new DedupWindow(Math.ceil(max * reserveShare));
    this.#tags = new Uint32Array(max);
  }

  /** The id enters the reserve only if the caller then tags it. */
  override push(data: Buffer, at: number, queueId: number, queueOffset: number): void {
    const slot = this.end & (this.#max - 1);
    const tag = this.#tags[slot] ?? tags.unknown;
    if (tag !== tags.unknown) {
      if (this.#release(tag)) this.copyOldestTo(this.#reserve);
      this.#tags[slot] = tags.unknown;
    }
    super.push(data, at, queueId, queueOffset);
  }

  /** Marks the newest id as that of a message in this topic. */
  tagMessage(name: string): void {
    let topic = this.#byName.get(name);
    if (topic === undefined) {
      topic = { name, tag: this.#freeTags.pop() ?? this.#byTag.length, count: 0 };
      this.#byName.set(name, topic);
      this.#byTag[topic.tag] = topic;
    }
    topic.count += 1;
    this.#tags[(this.end - 1) & (this.#max - 1)] = topic.tag;
  }

  /** Marks the newest id as the key of a request, which follows the request's messages, or of a topic's deletion. */
  tagKey(kind: 'request' | 'deletion'): void {
    this.#tags[(this.end - 1) & (this.#max - 1)] = tags[kind];
  }

  override find(data: Buffer, at: number): number {
    const slot = super.find(data, at);
    if (slot >= 0 || this.#reserve.end === 0) return slot;
    const reserved = this.#reserve.find(data, at);
    return reserved < 0 ? -1 : this.#max + reserved;
  }

  /** The ids in the reserve have negative numbers, in the order in which they were added. */
  override numberAt(slot: number): number {
    return slot < this.#max
      ? super.numberAt(slot)
      : this.#reserve.numberAt(slot - this.#max) - this.#reserve.end;
  }
  override queueIdAt(slot: number): number {
    return slot < this.#max ? super.queueIdAt(slot) : this.#reserve.queueIdAt(slot - this.#max);
  }
  override queueOffsetAt(slot: number): number {
    return slot < this.#max ? super.queueOffsetAt(slot) : this.#reserve.queueOffsetAt(slot - this.#max);
  }

  /** Stops counting the oldest id, and returns whether it belongs in the reserve. */
  #release(tag: number): boolean {
    // A deletion must outlast the keys that it invalidates.
    if (tag === tags.deletion) return true;
    const topic = this.#byTag[tag];
    if (topic === undefined) {
      // A request's key must outlast its messages, or the leader would refuse a retry for reusing their ids.
      const isNeeded = this.#needsKey;
      this.#needsKey = false;
      return isNeeded;
    }
    const isKept = topic.count <= this.#max * reserveShare;
    this.#needsKey ||= isKept;
    topic.count -= 1;
    if (topic.count === 0) {
      this.#byName.delete(topic.name);
      this.#freeTags.push(tag);
    }
    return isKept;
  }
}
