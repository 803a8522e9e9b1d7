import type { QueueEnd } from '../../codecs/queue-ends.ts';
import { noMessageGroup } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { Growth } from '../../topics/growth.ts';
import type { TopicState } from '../../topics/topics.ts';

/** A former owner examines at most this many message groups for one response. With more, the whole queue keeps waiting. */
const reportedGroupsMax = 50_000;

/** The offset of each message group's first retained active lease. */
const firstActive = new WeakMap<
  QueueProgress,
  { changes: number; first: number; offsets: Map<number, number> }
>();

/** The messages below an offset of one queue. Each either has a lease, which names its message group, or is finished. */
export class LeasedPrefix {
  readonly #progress: QueueProgress;
  readonly #first: number;
  readonly #end: number;

  constructor(progress: QueueProgress, first: number, end: number) {
    this.#progress = progress;
    this.#first = first;
    this.#end = end;
  }

  get queueId(): number {
    return this.#progress.ref.queueId;
  }

  /** Whether the message group has an unfinished message. */
  has(messageGroup: number): boolean {
    const active = this.#active().get(messageGroup) ?? Infinity;
    return Math.min(active, this.#progress.leases.parked.firstOf(messageGroup, this.#first)) < this.#end;
  }

  /** Yields the message groups of all the queue's leases, some of them twice. */
  *candidates(): Generator<number> {
    yield* this.#active().keys();
    yield* this.#progress.leases.parked.messageGroups();
  }

  #active(): ReadonlyMap<number, number> {
    const { active, changes } = this.#progress.leases;
    const known = firstActive.get(this.#progress);
    if (known?.changes === changes && known.first === this.#first) return known.offsets;
    const offsets = new Map<number, number>();
    active.each((offset, { messageGroup }) => {
      if (offset >= this.#first && messageGroup !== noMessageGroup && !offsets.has(messageGroup))
        offsets.set(messageGroup, offset);
    });
    firstActive.set(this.#progress, { changes, first: this.#first, offsets });
    return offsets;
  }
}

/** Returns the parts of the queues below `ends` that have unfinished messages, or undefined if such a message has no lease yet. */
export function unfinishedBelow(
  topic: TopicState,
  group: string,
  ends: readonly QueueEnd[],
): LeasedPrefix[] | undefined {
  const prefixes: LeasedPrefix[] = [];
  for (const { queueId, end } of ends) {
    const first = topic.firstOffset(queueId);
    const progress = topic.progress(group, queueId);
    if (first >= end) continue;
    if (progress === undefined || progress.next < end) return undefined;
    if (progress.committed < end) prefixes.push(new LeasedPrefix(progress, first, end));
  }
  return prefixes;
}

export function endsOf({ firstQueue }: TopicState, growth: Growth | undefined): QueueEnd[] {
  return growth?.ends.map((end, at) => ({ queueId: firstQueue + at, end })) ?? [];
}

/**
 * Lists, for each end of a moved queue, the message groups with an unfinished message below it. If the topic has gained queues
 * before, those messages may also be in other queues. An entry is undefined if the message groups are unknown or too many.
 */
export function listUnfinishedGroups(
  topic: TopicState,
  group: string,
  ends: readonly QueueEnd[],
): (readonly number[] | undefined)[] {
  const grown = endsOf(topic, topic.growths.at(-1));
  let room = reportedGroupsMax;
  return ends.map((end) => {
    const prefixes = unfinishedBelow(topic, group, [end, ...grown]);
    const found = new Set<number>();
    for (const prefix of prefixes ?? [])
      for (const messageGroup of prefix.candidates()) {
        if (--room < 0) return undefined;
        if (prefix.has(messageGroup)) found.add(messageGroup);
      }
    return prefixes && [...found];
  });
}
