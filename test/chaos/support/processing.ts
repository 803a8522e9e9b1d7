import type { TransactionOp } from '../../../chaos/checks/transaction-op.ts';
import type { HistoryEvent } from '../../../chaos/history/events.ts';
import type { RunRandom } from '../../../chaos/history/random.ts';
import { HistoryBuilder, nodes } from './builder.ts';
import type { Corruptor } from './corrupt.ts';

/** A transaction with two outputs. By default, it acknowledges the input `a` over AMQP. */
export interface Attempt extends Partial<Pick<TransactionOp, 'inputs' | 'intent' | 'via' | 'owner'>> {
  /** `open` means that the history ends first. */
  readonly outcome: TransactionOp['outcome'] | 'open';
  /** The indexes of the outputs in the final log. */
  readonly stored: readonly (0 | 1)[];
}

/** Builds a history without offsets, in which each protocol has a consumer group. The send of the input `u` has an unknown outcome. */
export function processing(...attempts: readonly Attempt[]): HistoryBuilder {
  const history = new HistoryBuilder();
  const orders = new Set(attempts.flatMap(({ inputs = ['a'] }) => inputs));
  for (const order of orders) {
    history.add({ p: order, ph: 'inv', f: 'send', v: [order], kind: 'orders' });
    if (order === 'u') history.unknown(order);
    else history.ack(order, [-1, -1]);
  }
  const log = attempts.flatMap((attempt, at) => transact(history, `t${at}`, attempt));
  return history.drain(nodes, 0, [...orders]).drain(nodes, 1, log);
}

/** Returns the stored outputs. */
function transact(history: HistoryBuilder, p: string, attempt: Attempt): string[] {
  const { inputs = ['a'], intent = 'commit', via = 'amqp', outcome: ph, stored, owner } = attempt;
  const outputs = [`${p}-0`, `${p}-1`];
  history.wants(via, 'orders');
  for (const input of inputs) history.poll(via, input, [-1, -1]);
  history.add({ p, ph: 'inv', f: 'transact', g: via, v: [...inputs], tx: { via, intent, outputs, owner } });
  for (const output of outputs) history.begin(output, output);
  if (ph !== 'open') {
    for (const output of outputs) history.add({ p: output, ph, f: 'send', r: { k: [-1], off: [-1] } });
    history.add({ p, ph, f: 'transact' });
  }
  return stored.map((index) => `${p}-${index}`);
}

/** Generates a legal history in which each input takes effect after up to two failed transactions. */
export function processingHistory(random: RunRandom): HistoryEvent[] {
  const attempts = [['a'], ['b', 'c'], ['u']].flatMap((inputs): Attempt[] => [
    ...Array.from({ length: random.below(3) }, () => ({
      inputs,
      outcome: random.pick(['fail', 'info'] as const),
      stored: [],
    })),
    {
      inputs,
      outcome: random.pick(['ok', 'info', 'open'] as const),
      stored: [0, 1],
      owner: { consumer: 'A', messageGroups: inputs.map(() => 'g') },
    },
  ]);
  return processing(...attempts).build();
}

export const corruptorsOfProcessing: readonly Corruptor[] = [
  {
    id: 'C52',
    name: 'a transaction processes a message group in reverse order',
    corrupt: (events) => {
      for (const event of events) if (event.tx !== undefined) event.v = event.v?.toReversed();
      return true;
    },
  },
  {
    id: 'C35',
    name: "a replica's log gains or loses the outputs of a transaction",
    corrupt: (events, random) => {
      const { outputs } = random.pick(events.flatMap(({ tx }) => tx ?? []));
      const drain = random.pick(events.filter(({ f, ph, k }) => f === 'drain' && ph === 'ok' && k === 1));
      const before = drain.r?.v ?? [];
      const others = before.filter((value) => !outputs.includes(value));
      const v = others.length < before.length ? others : [...before, ...outputs];
      drain.r = { v, off: [...v.keys()] };
      return true;
    },
  },
];
