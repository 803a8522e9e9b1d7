import { topicQueuesMax } from '../../src/model/placement.ts';
import { getOrInsert, groupBy } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import type { Receipt } from './consumption.ts';
import type { Facts } from './facts.ts';

/** A stored message that belongs to a message group. */
interface Placed {
  readonly value: string;
  readonly queue: number;
  readonly offset: number;
  /** Start time of the send, in ns. */
  readonly invokedAt: number;
  readonly endedAt: number;
}

/**
 * A FIFO message is delivered only if all earlier messages in its message group are acknowledged or precede it in the same
 * response. Redelivery therefore starts at the first unacknowledged message. Within a queue, "earlier" means a lower offset. If
 * the queue has moved between broker groups, a message in another broker group is earlier if its send ended before this send
 * began.
 */
export const messageGroupOrder: HistoryCheck = {
  id: 'C22',
  title: 'message groups keep their order',
  run(facts) {
    const list = new ViolationList();
    const groups = messageGroups(facts, list);
    const placeOf = new Map<string, { name: string; message: Placed; lines: readonly Line[] }>();
    for (const [name, messages] of groups) {
      const lines = linesOf(name, messages);
      for (const message of messages) placeOf.set(message.value, { name, message, lines });
    }
    const acked = firstAcks(facts);
    const readers = new Map<string, Reader>();
    for (const seen of facts.receipts) {
      const place = placeOf.get(seen.value);
      if (place === undefined) continue;
      for (const line of place.lines) {
        const newReader = (): Reader => new Reader(line, acked.get(seen.group) ?? new Map());
        const reader = getOrInsert(readers, `${seen.group} ${line.key}`, newReader);
        const passed = reader.passedOver(seen, place.message);
        if (passed === undefined) continue;
        const text = `${seen.group} received ${seen.value} of message group ${place.name} before ${passed} was acknowledged`;
        list.add(text, [seen.event]);
        break;
      }
    }
    return list.result({ messageGroups: groups.size, messages: placeOf.size });
  },
};

/** An ordered sequence of messages from one message group. */
interface Line {
  readonly key: string;
  readonly messages: readonly Placed[];
  /** Returns whether `one`, which is in this sequence, precedes `other` in the message group. */
  isBefore(one: Placed, other: Placed): boolean;
}

/** Returns one sequence per queue and, if there are several queues, one more with all messages in send order. */
function linesOf(name: string, messages: readonly Placed[]): readonly Line[] {
  const queues = [...groupBy(messages, ({ queue }) => String(queue))].map(([queue, own]): Line => ({
    key: `${name} ${queue}`,
    messages: own.toSorted((a, b) => a.offset - b.offset),
    isBefore: (one, other) => one.queue === other.queue && one.offset < other.offset,
  }));
  if (queues.length === 1) return queues;
  const bySend: Line = {
    key: name,
    messages: messages.toSorted((a, b) => a.endedAt - b.endedAt),
    isBefore: (one, other) => one.endedAt < other.invokedAt,
  };
  return [...queues, bySend];
}

/** Tracks a consumer group's progress through one sequence. */
class Reader {
  readonly #line: Line;
  readonly #ackedAt: ReadonlyMap<string, number>;
  /** Index of the first unacknowledged message. */
  #open = 0;
  /** The values seen so far in the current receive. */
  #receive = { event: -1, values: new Set<string>() };

  constructor(line: Line, ackedAt: ReadonlyMap<string, number>) {
    this.#line = line;
    this.#ackedAt = ackedAt;
  }

  /** Returns the first message that should have been delivered before this one. Must be called in time order. */
  passedOver(seen: Receipt, message: Placed): string | undefined {
    if (seen.event !== this.#receive.event) this.#receive = { event: seen.event, values: new Set() };
    const isAcked = (value: string): boolean => (this.#ackedAt.get(value) ?? Infinity) < seen.time;
    const { messages } = this.#line;
    while (this.#open < messages.length && isAcked(messages[this.#open]?.value ?? '')) this.#open++;
    let passed: string | undefined;
    for (let at = this.#open; passed === undefined; at++) {
      const earlier = messages[at];
      if (earlier === undefined || !this.#line.isBefore(earlier, message)) break;
      if (!isAcked(earlier.value) && !this.#receive.values.has(earlier.value)) passed = earlier.value;
    }
    this.#receive.values.add(seen.value);
    return passed;
  }
}

/** Returns the start time (ns) of the first acknowledgement that may have taken effect, by consumer group and value. */
function firstAcks(facts: Facts): Map<string, Map<string, number>> {
  const found = new Map<string, Map<string, number>>();
  for (const { kind, effect, group, value, invokedAt } of facts.consumption.settlements) {
    if (kind !== 'ack' || effect === 'none') continue;
    const times = getOrInsert(found, group, () => new Map<string, number>());
    times.set(value, Math.min(times.get(value) ?? Infinity, invokedAt));
  }
  return found;
}

/** Returns the stored messages of each message group, including those with an unknown send outcome. */
function messageGroups(facts: Facts, list: ViolationList): ReadonlyMap<string, readonly Placed[]> {
  const found = new Map<string, Placed[]>();
  const numbers = new Map<string, Set<number>>();
  for (const { messageGroup, values, events, invokedAt, endedAt } of facts.sends) {
    if (messageGroup === undefined) continue;
    const placed = getOrInsert(found, messageGroup, () => []);
    for (const value of values) {
      const at = facts.positionOf(value);
      if (at === undefined) continue;
      // A queue has the same number in every broker group. A message group changes queues only when queues are added.
      const queues = getOrInsert(numbers, messageGroup, () => new Set<number>()).add(
        at.queue % topicQueuesMax,
      );
      if (queues.size > 1 + facts.growths)
        list.add(`message group ${messageGroup} is stored in queues ${[...queues].join(' and ')}`, events);
      placed.push({ ...at, value, invokedAt, endedAt });
    }
  }
  return found;
}
