import test from 'ava';
import { problemsOf } from '../../src/broker/local-replica.ts';
import { toIndex } from '../../src/raft/core/types.ts';

const healthy = {
  outdated: false,
  faulty: false,
  forgotten: undefined,
  stalled: false,
  diskFull: 'none',
} as const;

test('a broker reports problems with its disk, including entries that it lost and recovered', (t) => {
  t.deepEqual(problemsOf(healthy), []);
  const forgotten = { after: toIndex(295), upTo: toIndex(729) };
  const [problem, ...others] = problemsOf({ ...healthy, forgotten });
  t.regex(problem ?? '', /lost entries 296 to 729, which it had acknowledged/);
  t.deepEqual(others, []);
  t.is(problemsOf({ outdated: true, faulty: true, forgotten, stalled: true, diskFull: 'soft' }).length, 5);
});
