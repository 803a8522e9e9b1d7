import test from 'ava';
import { coveredUntil, foreignChanges, type ObjectList } from '../../chaos/live/watch/archive-watch.ts';
import { stopsAtLaterGap } from '../../chaos/live/watch/copy-problems.ts';
import { archiveGapProblem } from '../../src/model/backup/archive.ts';

/** Each object is written as `KEY=CONTENT@TIME`. */
function objects(...all: readonly string[]): ObjectList {
  return new Map(
    all.map((text) => {
      const [key = '', digest = '', time] = text.split(/[=@]/u);
      return [key, { digest, modifiedMs: Number(time) }];
    }),
  );
}

const describe = (changes: ReturnType<typeof foreignChanges>): string[] =>
  changes.map(({ key, change }) => `${change} ${key}`);

test('overlapping log objects cover the log up to the first hole', (t) => {
  const log = [
    [20, 0],
    [30, 25],
    [40, 10],
    [60, 50],
  ] as const;
  t.is(coveredUntil(log, 5), 40);
  t.is(coveredUntil(log, 50), 60);
  t.is(coveredUntil(log, 45), 45);
});

test('every change to a stopped history is foreign, but a new history is not', (t) => {
  const before = objects('d/g/1/head=a@1', 'd/g/1/log/1=a@1', 'd/g/1/log/2=a@1');
  const after = objects('d/g/1/head=b@2', 'd/g/1/log/2=a@2', 'd/g/1/log/3=a@2', 'd/g/2/head=a@2');
  t.deepEqual(describe(foreignChanges(before, after, { cluster: 'p', windowStartMs: 5 })), [
    'changed d/g/1/head',
    'deleted d/g/1/log/1',
    'added d/g/1/log/3',
  ]);
});

test('a running cluster only uploads, rewrites its head and deletes what has left its window', (t) => {
  const before = objects('p/g/1/head=a@9', 'p/g/1/log/1=a@4', 'p/g/1/log/2=a@6', 'p/g/1/log/3=a@7');
  const after = objects('p/g/1/head=b@10', 'p/g/1/log/3=b@10', 'p/g/1/log/4=a@10', 'p/g/1/superseded=d@10');
  t.deepEqual(describe(foreignChanges(before, after, { cluster: 'p', windowStartMs: 5 })), [
    'deleted p/g/1/log/2',
    'changed p/g/1/log/3',
    'added p/g/1/superseded',
  ]);
  t.is(foreignChanges(before, after).length, 6);
});

test('C57 excuses a short restore only for a gap that arose after health had passed, and that the leader reports', (t) => {
  const now = { floorIndex: 400, problems: [archiveGapProblem] };
  t.true(stopsAtLaterGap(307, { floorIndex: 307 }, now));
  t.false(stopsAtLaterGap(307, { floorIndex: 308 }, now), 'the gap existed when health passed');
  t.false(stopsAtLaterGap(307, { floorIndex: 227 }, { ...now, problems: [] }), 'the leader hides the gap');
  t.false(stopsAtLaterGap(400, { floorIndex: 227 }, now), 'the leader still has the next entry');
});
