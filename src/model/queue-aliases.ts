/**
 * Records that the messages of the queue `from` have moved to the queue `to` of another broker group, which has inherited them.
 * Their offsets have grown by `shift`.
 */
export interface QueueAlias {
  readonly from: number;
  readonly to: number;
  readonly shift: number;
}

interface Queue {
  readonly minOffset: number;
  readonly maxOffset: number;
  readonly aliases?: readonly QueueAlias[];
}

/**
 * Returns where a reader starts in a queue that is new to it. In an inherited queue, it continues from its offset in the original.
 * @param offsetIn returns the reader's offset in a queue that it knows
 */
export function startOfNewQueue(
  { minOffset, maxOffset, aliases = [] }: Queue,
  offsetIn: (queueId: number) => number | undefined,
): number {
  const offsets = aliases.map(({ from, shift }) => (offsetIn(from) ?? -Infinity) + shift);
  return Math.min(maxOffset, Math.max(minOffset, ...offsets));
}

/** Adds to each inherited queue its aliases. */
export function withAliases<T extends { readonly queueId: number }>(
  queues: readonly T[],
  all: readonly QueueAlias[],
): readonly (T & Pick<Queue, 'aliases'>)[] {
  return queues.map((queue) => {
    const aliases = all.filter(({ to }) => to === queue.queueId);
    return aliases.length === 0 ? queue : { ...queue, aliases };
  });
}

export function aliasesOf(queues: readonly Queue[]): QueueAlias[] {
  return queues.flatMap(({ aliases = [] }) => aliases);
}
