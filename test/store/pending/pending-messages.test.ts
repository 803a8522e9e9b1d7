import { createHash } from 'node:crypto';
import test from 'ava';
import { blockSlots, PendingMessages } from '../../../src/store/delays-and-transactions/pending-messages.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const idOf = (number: number): Buffer => createHash('md5').update(String(number)).digest();

type Step =
  | { readonly kind: 'add'; readonly dueMs: number; readonly topic: number }
  | { readonly kind: 'remove' | 'move' | 'putBack'; readonly pick: number }
  | { readonly kind: 'take'; readonly nowMs: number }
  | { readonly kind: 'reschedule'; readonly pick: number; readonly dueMs: number }
  | { readonly kind: 'removeTopic'; readonly topic: number }
  | { readonly kind: 'reload' };

const steps = fc.array(
  fc.oneof(
    {
      weight: 8,
      arbitrary: fc.record({ kind: fc.constant('add' as const), dueMs: fc.nat(50), topic: fc.nat(3) }),
    },
    {
      weight: 6,
      arbitrary: fc.record({ kind: fc.constantFrom('remove', 'move', 'putBack'), pick: fc.nat(1000) }),
    },
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('take' as const), nowMs: fc.nat(50) }) },
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constant('reschedule' as const),
        pick: fc.nat(1000),
        dueMs: fc.nat(50),
      }),
    },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('removeTopic' as const), topic: fc.nat(3) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('reload' as const) }) },
  ) satisfies fc.Arbitrary<Step>,
  { maxLength: 300 },
);

interface Entry {
  readonly number: number;
  readonly topic: string;
  dueMs: number;
  position: number;
  taken: boolean;
}

/** A naive reference implementation that uses a list. */
class Naive {
  entries: Entry[] = [];
  next = 1;
}

function run(step: Step, delays: PendingMessages, naive: Naive): PendingMessages {
  const { entries } = naive;
  if (step.kind === 'add') {
    const number = naive.next++;
    const entry = { number, topic: `t${step.topic}`, dueMs: step.dueMs, position: number, taken: false };
    entries.push(entry);
    delays.add(idOf(number), 0, { topic: entry.topic, dueMs: step.dueMs, position: number, bytes: number });
  } else if (step.kind === 'take') {
    const [least] = entries
      .filter(({ dueMs, taken }) => !taken && dueMs <= step.nowMs)
      .toSorted((a, b) => a.dueMs - b.dueMs || a.number - b.number);
    const slot = delays.take(step.nowMs);
    const found = slot < 0 ? undefined : delays.numberAt(slot);
    if (found !== least?.number) throw new Error(`took ${found} instead of ${least?.number}`);
    if (least !== undefined) least.taken = true;
  } else if (step.kind === 'removeTopic') {
    delays.removeTopic(`t${step.topic}`);
    naive.entries = entries.filter(({ topic }) => topic !== `t${step.topic}`);
  } else if (step.kind === 'reload') {
    for (const entry of entries) entry.taken = false;
    return reloaded(delays);
  } else runOn(step, delays, naive);
  return delays;
}

function runOn(step: Extract<Step, { readonly pick: number }>, delays: PendingMessages, naive: Naive): void {
  const entry = naive.entries[step.pick % Math.max(1, naive.entries.length)];
  if (entry === undefined) return;
  const slot = delays.find(idOf(entry.number), 0);
  if (step.kind === 'reschedule') {
    entry.taken = false;
    entry.dueMs = step.dueMs;
    delays.reschedule(slot, step.dueMs);
  } else if (step.kind === 'move') {
    entry.position = naive.next++;
    delays.move(slot, entry.position);
  } else if (step.kind === 'putBack') {
    entry.taken = false;
    delays.putBack(slot);
  } else {
    delays.remove(slot);
    naive.entries = naive.entries.filter((other) => other !== entry);
  }
}

/** Reloads the table from its blocks, as a checkpoint stores them. */
function reloaded(delays: PendingMessages): PendingMessages {
  const copy = new PendingMessages();
  for (let from = 0; from < delays.end; from += blockSlots)
    copy.load(from, delays.encode(from, Math.min(from + blockSlots, delays.end)));
  return copy;
}

const ascending = (a: number, b: number): number => a - b;

function check(delays: PendingMessages, { entries, next }: Naive): void {
  const shown = entries.map(({ number }) => {
    const slot = delays.find(idOf(number), 0);
    if (!delays.holds(slot, number) || !delays.has(slot) || delays.bytesAt(slot) !== number)
      throw new Error(`${number} is lost`);
    const position = delays.positionAt(slot);
    return { topic: delays.topicAt(slot), dueMs: delays.dueAt(slot), position };
  });
  const wanted = entries.map(({ topic, dueMs, position }) => ({ topic, dueMs, position }));
  for (const { number, taken } of entries)
    if (delays.isTaken(delays.find(idOf(number), 0)) !== taken) throw new Error(`${number}: taken or not?`);
  if (JSON.stringify(shown) !== JSON.stringify(wanted)) throw new Error('entries differ');
  if (delays.bytes !== entries.reduce((sum, { number }) => sum + number, 0)) throw new Error('bytes differ');
  if (delays.size !== entries.length) throw new Error(`${delays.size} instead of ${entries.length}`);
  for (const topic of ['t0', 't1', 't2', 't3'])
    if (delays.countOf(topic) !== entries.filter((entry) => entry.topic === topic).length)
      throw new Error(`the count of ${topic} is wrong`);
  const below = delays.below(next / 2).map((slot) => delays.numberAt(slot));
  const low = entries.filter(({ position }) => position < next / 2).map(({ number }) => number);
  if (below.toSorted(ascending).join() !== low.join()) throw new Error('below differs');
  if (delays.find(idOf(0), 0) !== -1) throw new Error('found what was never there');
}

test('pending delays behave like a list under any operations', (t) => {
  t.log(`seed ${seed}`);
  fc.assert(
    fc.property(steps, (plan) => {
      const naive = new Naive();
      let delays = new PendingMessages();
      for (const step of plan) delays = run(step, delays, naive);
      check(delays, naive);
      const image = delays.encode(0, delays.end);
      const copy = reloaded(delays);
      if (!copy.encode(0, copy.end).equals(image)) throw new Error('a copy has other bytes');
      // The next message gets the same slot in both: equal states stay equal.
      for (const state of [delays, copy])
        state.add(idOf(-1), 0, { topic: 't0', dueMs: 1, position: naive.next, bytes: 1 });
      if (!copy.encode(0, copy.end).equals(delays.encode(0, delays.end))) throw new Error('slots differ');
    }),
    { seed, numRuns: 300 },
  );
  t.pass();
});

test('a million pending messages need no objects, and leave in order of due time', (t) => {
  const delays = new PendingMessages();
  const count = 1 << 20;
  const id = Buffer.alloc(16);
  for (let i = 0; i < count; i++) {
    id.writeUInt32LE(Math.imul(i, 0x9e3779b1) >>> 0, 0);
    id.writeUInt32LE(i, 4);
    delays.add(id, 0, { topic: 'later', dueMs: (i * 7919) % count, position: i + 1, bytes: 100 });
  }
  const started = performance.now();
  const image = delays.encode(0, delays.end);
  t.log(`image of ${image.length} bytes in ${Math.round(performance.now() - started)} ms`);
  t.is(Math.round(image.length / count), 48);
  let last = -1;
  for (let i = 0; i < count; i++) {
    const slot = delays.take(count);
    if (delays.dueAt(slot) < last) return t.fail('not in the order of time');
    last = delays.dueAt(slot);
    delays.remove(slot);
  }
  return t.is(delays.size, 0);
});
