import { nodes, type HistoryBuilder } from './support/builder.ts';
import { start, testCases, type Case } from './support/cases.ts';

/** Queue 0 held `a` before `b`, and begins at `b` in the end. */
const deleted = (history: HistoryBuilder): HistoryBuilder =>
  history.sent('p9', 'b', [0, 1]).poll('g', 'b', [0, 1]).drain(nodes, 0, ['b'], 1);

/** Like `deleted`, but a group received `a` first, because only consumed messages are deleted. */
const consumed = (history: HistoryBuilder): HistoryBuilder =>
  deleted(history.wait(10).poll('g', 'a', [0, 0]));

/** Messages below the floor count as neither lost nor partially stored. */
const cases: readonly Case[] = [
  {
    id: 'C1',
    name: 'a value is missing whose acknowledgement did not name the queue',
    bad: deleted(start().sent('p1', 'a', [-1, 0])),
    nearMiss: consumed(start().sent('p1', 'a', [-1, 0])),
  },
  {
    id: 'C17',
    name: 'an unknown send is stored in part, as the floor lies within it',
    bad: start().sent('p1', 'c', [1, 0]).begin('p2', 'a', 'b').unknown('p2').drain(nodes, 0, ['b'], 1),
    nearMiss: start()
      .sent('p1', 'c', [1, 0])
      .begin('p2', 'a', 'b')
      .unknown('p2')
      .poll('g', 'a', [0, 0])
      .poll('g', 'c', [1, 0])
      .drain(nodes, 0, ['b'], 1)
      .drain(nodes, 1, ['c']),
  },
  {
    id: 'C24',
    name: 'a delayed value is gone',
    bad: deleted(start().delayed('p1', 'a', 5)),
    nearMiss: consumed(start().delayed('p1', 'a', 5)),
  },
  {
    id: 'C26',
    name: 'a committed message is gone',
    bad: deleted(start().half('p1', 'a').end('commit', 'a', 'ok')),
    nearMiss: consumed(start().half('p1', 'a').end('commit', 'a', 'ok')),
  },
  {
    id: 'C26',
    name: 'a message that was rolled back was received before it was deleted',
    bad: consumed(start().half('p1', 'a').end('commit', 'a', 'info').end('rollback', 'a', 'ok')),
    nearMiss: consumed(start().half('p1', 'a').end('commit', 'a', 'info').end('rollback', 'a', 'fail')),
  },
];

testCases(cases);
