import test from 'ava';
import { judgeHistory } from '../../chaos/checks/run-checks.ts';
import { nodes, type HistoryBuilder } from './support/builder.ts';
import { limits, start, testCases } from './support/cases.ts';

/** Each character is a call that takes a second: `+` succeeds and `-` fails. Each string is one service. */
function calls(kind: 'during' | 'after', ...services: readonly string[]): HistoryBuilder {
  const history = start().sent('p1', 'a', [0, 0]).poll('g', 'a', [0, 0]).drain(nodes, 0, ['a']);
  for (const [number, outcomes] of services.entries())
    for (const outcome of outcomes)
      history.wait(1000).add({
        p: `s${number}`,
        ph: 'info',
        f: 'service-call',
        g: 'SDK send',
        v: ['burst'],
        kind,
        r: { ms: 1000, limit: 4500 },
        ...(outcome === '-' && { err: 'timed out' }),
      });
  return history;
}

testCases(
  [
    { name: 'a service stays down', bad: calls('after', '-----'), nearMiss: calls('after', '--+++') },
    { name: 'a service resumes late', bad: calls('after', '----+++'), nearMiss: calls('after', '---+++') },
    { name: 'a service relapses', bad: calls('after', '++-++'), nearMiss: calls('after', '+-+++') },
    {
      name: 'one service of several stops during a fault',
      bad: calls('during', '++++++++++', '+-+-+'),
      nearMiss: calls('during', '++++++++++', '+-+++'),
    },
  ].map((each) => ({ id: 'C67', ...each })),
);

test('a service that stays down is a violation, unless the host was overloaded at that time', (t) => {
  const verdictAt = (cpu: number): string => {
    const history = calls('after', '-----');
    history.add({ p: 'watch', ph: 'info', f: 'pressure', r: { ms: 5000, cpu } });
    return judgeHistory(history.build(), limits).verdict;
  };
  t.is(verdictAt(0.1), 'violated');
  t.is(verdictAt(0.9), 'invalid run');
});
