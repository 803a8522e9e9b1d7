import test from 'ava';
import { Frontier } from '../../../src/store/retention/frontier.ts';

test('a search finds the first key at the limit as the limit and the queue change, and repeats without reads', async (t) => {
  const frontier = new Frontier();
  let reads = 0;
  const keyAt = async (offset: number): Promise<number> => {
    reads += 1;
    return Math.floor(offset / 3);
  };
  for (let step = 0; step < 300; step++) {
    const [limit, from, end] = [(step * 37) % 211, step >> 1, 2 * step];
    const expected = Math.min(end, Math.max(from, 3 * limit));
    t.is(await frontier.find(limit, [from, end], keyAt), expected);
    reads = 0;
    t.deepEqual([await frontier.find(limit, [from, end], keyAt), reads], [expected, 0]);
  }
});

test('unreadable messages are passed only if a later message is below the limit', async (t) => {
  const keyAt = async (offset: number) => (offset < 20 ? undefined : offset);
  const frontier = new Frontier();
  t.is(await frontier.find(10, [0, 100], keyAt), 0);
  t.is(await frontier.find(50, [0, 100], keyAt), 50);
});
