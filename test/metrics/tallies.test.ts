import test from 'ava';
import { Tallies } from '../../src/metrics/tallies.ts';

type Topics = Tallies<'messages' | 'bytes'>;

function topics(): Topics {
  return new Tallies({ labels: ['topic'], zero: { messages: 0, bytes: 0 }, busy: 'messages' });
}

function shown(tallies: Topics): Record<string, number> {
  return Object.fromEntries(
    [...tallies.samples('messages')].map(([{ topic = '' }, count]) => [topic, count]),
  );
}

test('below the limit, every item has its own series', (t) => {
  const tallies = topics();
  tallies.of('a').messages += 3;
  tallies.of('b').messages += 4;
  tallies.settle(2);
  t.deepEqual(shown(tallies), { a: 3, b: 4 });
  t.is(tallies.leftOut, 0);
});

test('the busiest items have their own series, and the sum is complete', (t) => {
  const tallies = topics();
  for (let i = 1; i <= 1000; i++) tallies.of(`t${i}`).messages += i;
  tallies.settle(2);
  t.deepEqual(shown(tallies), { t999: 999, t1000: 1000, '(others)': 500_500 - 1999 });
  t.is(tallies.leftOut, 998);
});

test('no series decreases when others become busier, and nothing is counted twice or lost', (t) => {
  const tallies = topics();
  let sent = 0;
  const reported = new Map<string, number>();
  let grown = 0;
  for (let round = 0; round < 60; round++) {
    // Each topic is the busiest for a while.
    for (let i = 0; i < 9; i++) {
      const count = Math.floor(round / 20) === i % 3 ? 100 + i : 1;
      tallies.of(`t${i}`).messages += count;
      sent += count;
    }
    tallies.settle(3);
    const now = shown(tallies);
    t.true(Object.keys(now).length <= 4);
    for (const [topic, count] of Object.entries(now)) {
      const before = reported.get(topic) ?? 0;
      t.true(count >= before, `${topic} went from ${before} to ${count}`);
      grown += count - before;
    }
    // A dropped series restarts at zero when it returns, as after a process restart.
    reported.clear();
    for (const [topic, count] of Object.entries(now)) reported.set(topic, count);
  }
  t.is(grown, sent);
  t.deepEqual(Object.keys(shown(tallies)).toSorted(), ['(others)', 't2', 't5', 't8']);
});

test('a slightly busier item does not displace one that has a series', (t) => {
  const tallies = topics();
  tallies.of('a').messages += 10;
  tallies.of('b').messages += 9;
  tallies.settle(1);
  tallies.of('b').messages += 8;
  tallies.settle(1);
  t.deepEqual(shown(tallies), { a: 10, '(others)': 17 });
});

test('deleted topics are forgotten', (t) => {
  const tallies = topics();
  tallies.of('a').messages += 1;
  tallies.of('b').messages += 2;
  tallies.keep(({ topic }) => topic === 'b');
  tallies.settle(9);
  t.deepEqual(shown(tallies), { b: 2 });
});
