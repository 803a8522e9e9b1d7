import type { TopicState } from '../../topics/topics.ts';

/** Holds back a queue's messages from an offset on, if their message group is unfinished elsewhere. */
export interface Hold {
  readonly from: number;
  /** Undefined if every message group must wait. */
  readonly groups: { has(messageGroup: number): boolean } | undefined;
}

/**
 * The message groups of one FIFO queue that wait for earlier messages in other queues or broker groups. The result for a message
 * group never changes, so a pick that has left a message waiting cannot take a later one after an ack.
 */
export class Holdback {
  readonly #holds: readonly Hold[];
  readonly #known = new Map<number, number>();

  constructor(holds: readonly Hold[]) {
    this.#holds = holds;
  }

  /** Returns the offset from which the message group must wait, or infinity. */
  from(messageGroup: number): number {
    let first = this.#known.get(messageGroup);
    if (first !== undefined) return first;
    first = Infinity;
    for (const { from, groups } of this.#holds)
      if (from < first && groups?.has(messageGroup) !== false) first = from;
    this.#known.set(messageGroup, first);
    return first;
  }

  covers(messageGroup: number, offset: number): boolean {
    return offset >= this.from(messageGroup);
  }
}

export interface HoldbackSource {
  holdback(
    consumer: { readonly topic: TopicState; readonly group: string },
    queueId: number,
  ): Holdback | undefined;
}
