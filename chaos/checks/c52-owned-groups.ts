import { groupBy } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import type { Facts } from './facts.ts';

/** A grouped message that a stored transaction has processed. */
interface Effect {
  readonly value: string;
  readonly messageGroup: string;
  readonly consumer: string;
  readonly inputOffset: number;
  /** The offset of the transaction's first output. These outputs share one queue, so they show the order of the commits. */
  readonly outputOffset: number;
  readonly events: readonly number[];
}

/** Transactions process each JMS message group in the order of its queue, and a group never returns to a consumer that lost it. */
export const ownedGroups: HistoryCheck = {
  id: 'C52',
  title: 'a JMS message group stays in order and with one consumer',
  run(facts) {
    const list = new ViolationList();
    const effects = effectsOf(facts).toSorted((a, b) => a.outputOffset - b.outputOffset);
    let takeovers = 0;
    for (const [name, ofGroup] of groupBy(effects, ({ messageGroup }) => messageGroup)) {
      const formerOwners = new Set<string>();
      for (const [at, { value, consumer, inputOffset, events }] of ofGroup.entries()) {
        const previous = ofGroup[at - 1];
        if (previous === undefined) continue;
        const evidence = [...previous.events, ...events];
        if (inputOffset < previous.inputOffset)
          list.add(`${previous.value} of message group ${name} was processed before ${value}`, evidence);
        if (consumer === previous.consumer) continue;
        if (formerOwners.has(consumer))
          list.add(`${consumer} and ${previous.consumer} took turns in message group ${name}`, evidence);
        formerOwners.add(previous.consumer);
        takeovers += 1;
      }
    }
    return list.result({ messages: effects.length, takeovers });
  },
};

function effectsOf(facts: Facts): Effect[] {
  return facts.transactions.flatMap(({ inputs, outputs, owner, events }) => {
    const outputOffset = facts.positionOf(outputs[0] ?? '')?.offset;
    if (owner === undefined || outputOffset === undefined) return [];
    return inputs.flatMap((value, at) => {
      const [messageGroup = '', inputOffset] = [owner.messageGroups[at], facts.positionOf(value)?.offset];
      if (messageGroup === '' || inputOffset === undefined) return [];
      return { value, messageGroup, consumer: owner.consumer, inputOffset, outputOffset, events };
    });
  });
}
