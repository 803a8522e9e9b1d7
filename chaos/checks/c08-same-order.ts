import { groupBy } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import type { Facts } from './facts.ts';
import { placeName, type Position } from './replica-log.ts';

interface Observation {
  readonly value: string;
  readonly at: Position;
  readonly event: number;
}

/** Acknowledgements, consumer groups and replicas all see the messages of a queue in one order. */
export const sameOrder: HistoryCheck = {
  id: 'C8',
  title: 'all clients and replicas see the same order',
  run(facts) {
    const list = new ViolationList();
    let compared = 0;
    for (const [source, observed] of sources(facts)) {
      compared += observed.length;
      for (const queue of groupBy(observed, ({ at }) => at.queue).values())
        judge({ facts, source, queue }, list);
    }
    return list.result({ compared });
  },
};

function judge(
  part: { readonly facts: Facts; readonly source: string; readonly queue: readonly Observation[] },
  list: ViolationList,
): void {
  let before: { observed: Observation; final: Position } | undefined;
  for (const observed of part.queue.toSorted((a, b) => a.at.offset - b.at.offset)) {
    const final = part.facts.positionOf(observed.value);
    if (final?.queue !== observed.at.queue) continue;
    if (
      before !== undefined &&
      before.observed.value !== observed.value &&
      final.offset <= before.final.offset
    ) {
      const text = `${part.source} has ${before.observed.value} before ${observed.value}; their final positions are ${placeName(before.final)} and ${placeName(final)}`;
      list.add(text, [before.observed.event, observed.event]);
    }
    before = { observed, final };
  }
}

/** Yields the sources one at a time, because together they need several times the memory of the history. */
function* sources(facts: Facts): Generator<readonly [string, readonly Observation[]]> {
  yield ['acknowledgements', facts.acknowledged()];
  for (const [group, observed] of groupBy(facts.receipts, (seen) => seen.group))
    yield [`group ${group}`, observed];
  for (const replica of facts.replicas.values()) {
    const observed = [...replica.entries()].map(({ queue, offset, value, event }) => ({
      value,
      at: { queue, offset },
      event,
    }));
    yield [replica.node, observed];
  }
}
