import { createHash } from 'node:crypto';
import test from 'ava';
import { OpenTransactions } from '../../../src/store/delays-and-transactions/open-transactions.ts';
import { blockSlots } from '../../../src/store/delays-and-transactions/pending-messages.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const idOf = (number: number): Buffer => createHash('md5').update(String(number)).digest();

function open(transactions: OpenTransactions, number: number, startedMs: number): void {
  const half = { topic: 't', checkMs: startedMs + 10, startedMs, position: number, bytes: 100 };
  transactions.open(idOf(number), 0, half);
}

/** Reloads the table from its blocks, as a checkpoint stores them. */
function reloaded(transactions: OpenTransactions): OpenTransactions {
  const copy = new OpenTransactions();
  const { end } = transactions;
  for (let from = 0; from < end; from += blockSlots)
    copy.load(from, transactions.encode(from, Math.min(from + blockSlots, end)));
  return copy;
}

const steps = fc.array(
  fc.oneof(
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('open' as const), pick: fc.nat(100) }) },
    { weight: 4, arbitrary: fc.record({ kind: fc.constantFrom('end', 'check'), pick: fc.nat(1000) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('reload' as const), pick: fc.constant(0) }) },
  ),
  { maxLength: 200 },
);

interface Naive {
  readonly number: number;
  readonly startedMs: number;
  checks: number;
}

/** A naive reference implementation that uses a list. */
class Model {
  transactions = new OpenTransactions();
  readonly naive: Naive[] = [];
  #next = 1;

  run({ kind, pick }: { readonly kind: string; readonly pick: number }): void {
    if (kind === 'reload') this.transactions = reloaded(this.transactions);
    else if (kind === 'open') {
      this.naive.push({ number: this.#next, startedMs: pick, checks: 0 });
      open(this.transactions, this.#next++, pick);
    } else this.#change(kind === 'check', pick);
  }

  #change(check: boolean, pick: number): void {
    const known = this.naive[pick % Math.max(1, this.naive.length)];
    if (known === undefined) return;
    const slot = this.transactions.messages.find(idOf(known.number), 0);
    if (check) {
      known.checks += 1;
      this.transactions.checked(slot, 1000);
      return;
    }
    this.transactions.messages.remove(slot);
    this.naive.splice(this.naive.indexOf(known), 1);
  }

  check(): void {
    const { transactions, naive } = this;
    for (const { number, startedMs, checks } of naive) {
      const slot = transactions.messages.find(idOf(number), 0);
      const found = [
        transactions.startedAt(slot),
        transactions.checksAt(slot),
        transactions.messages.dueAt(slot),
      ];
      const wanted = [startedMs, checks, checks > 0 ? 1000 : startedMs + 10];
      if (found.join() !== wanted.join()) throw new Error(`${number}: ${found.join()}, not ${wanted.join()}`);
    }
    const old = transactions.startedBefore(50, Infinity);
    if (old.length !== naive.filter(({ startedMs }) => startedMs < 50).length) throw new Error('ages differ');
    const copy = reloaded(transactions);
    if (!copy.encode(0, copy.end).equals(transactions.encode(0, transactions.end)))
      throw new Error('a copy has other bytes');
  }
}

test('counts and ages belong to their transactions, even in a reused slot', (t) => {
  t.log(`seed ${seed}`);
  fc.assert(
    fc.property(steps, (plan) => {
      const model = new Model();
      for (const step of plan) model.run(step);
      model.check();
    }),
    { seed, numRuns: 200 },
  );
  t.pass();
});

test('the table grows beyond its initial capacity, and a scan of ages is bounded', (t) => {
  const transactions = new OpenTransactions();
  for (let number = 1; number <= 5000; number++) open(transactions, number, number);
  transactions.checked(transactions.messages.find(idOf(4999), 0), 7);
  const copy = reloaded(transactions);
  for (const state of [transactions, copy]) {
    t.is(state.checksAt(state.messages.find(idOf(4999), 0)), 1);
    t.is(state.startedAt(state.messages.find(idOf(5000), 0)), 5000);
    t.is(state.startedBefore(5001, 100).length, 100);
    t.is(state.startedBefore(3001, Infinity).length, 3000);
  }
});
