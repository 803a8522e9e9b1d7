import test from 'ava';
import { backlogSizes, requireSpace } from '../../bench/deep-backlog/plan.ts';

const gib = 2 ** 30;

test('the larger backlog fills the given space with its log and indexes, and is ten times the smaller', (t) => {
  t.deepEqual(backlogSizes(8e9, 59.2), [10_000_000, 100_000_000]);
  t.deepEqual(backlogSizes(8e9 - 1, 59.2), [9_999_999, 99_999_990]);
});

test('a backlog that is too small is refused with a size that works', (t) => {
  t.throws(() => backlogSizes(76 * 2 ** 20, 59.2), { message: /raise --disk to at least 77MiB/ });
  t.notThrows(() => backlogSizes(77 * 2 ** 20, 59.2));
});

test("the space check allows for the ballast file and the broker's disk limit", (t) => {
  const space = { freeBytes: 30 * gib, totalBytes: 100 * gib };
  t.notThrows(() => requireSpace(18 * gib, space));
  t.throws(() => requireSpace(19 * gib, space), {
    message: /^cannot fill 19\.0 GiB: the disk has 30\.0 GiB free, of which 18\.9 GiB remain.*lower --disk/,
  });
  t.throws(() => requireSpace(gib, { ...space, freeBytes: 5 * gib }), {
    message: /of which 0\.0 GiB remain/,
  });
});
