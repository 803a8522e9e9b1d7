import test from 'ava';
import type { HistoryEvent } from '../../chaos/history/events.ts';
import { LeaderWatch } from '../../chaos/live/watch/leader-watch.ts';
import { RunProgress } from '../../chaos/live/view/progress.ts';
import { RunView } from '../../chaos/live/view/run-view.ts';
import { waitFor } from '../../chaos/host/wait.ts';
import { start } from './support/cases.ts';
import type { BrokerStatus } from '../../src/model/brokers.ts';

/** Returns the final content of the terminal. RunView moves the cursor up and clears lines before it writes. */
function screenOf(written: readonly string[]): string[] {
  const lines: string[] = [];
  for (const text of written) {
    const end = text.indexOf(clear);
    if (end >= 0) lines.splice(lines.length - Number(text.slice('\u001B['.length, end)));
    lines.push(
      ...text
        .slice(end < 0 ? 0 : end + clear.length)
        .split('\n')
        .slice(0, -1),
    );
  }
  return lines;
}

const clear = 'A\u001B[J';

const history = (): HistoryEvent[] =>
  start()
    .phase('load')
    .add({ p: 'leader-watch', ph: 'info', f: 'leader', node: 'b1', r: { term: 4 } })
    .begin('p1', 'a', 'b')
    .ack('p1', [0, 0], [0, 1])
    .begin('p1', 'c')
    .unknown('p1')
    .begin('p2', 'd')
    .kill('b1')
    .kill('b1', false)
    .add({ p: 'nemesis', ph: 'inv', f: 'nemesis', kind: 'network', v: ['isolate'], node: 'b2' })
    .build();

test('progress counts messages, open and unknown sends, and faults by family', (t) => {
  const progress = new RunProgress();
  for (const event of history()) progress.see(event);
  t.like(progress, { phase: 'load', acknowledged: 2, open: 1, unknown: 1 });
  t.deepEqual(progress.leadership, { term: 4, leader: 'b1' });
  t.deepEqual([...progress.faults], [['process', { injected: 2, effective: 1 }]]);
  t.deepEqual(progress.active, [{ name: 'isolate', node: 'b2' }]);
});

test('a terminal shows the status below the log, and removes it at the end', async (t) => {
  const written: string[] = [];
  const view = new RunView({ isTTY: true, columns: 40, write: (text) => written.push(text) }, 60_000);
  view.line('first');
  for (const event of history()) view.see(event);
  await waitFor('a status', async () => written.length > 2, { timeoutMs: 10_000 });
  view.line('second');
  const shown = screenOf(written);
  t.deepEqual(shown.slice(0, 2), ['first', 'second']);
  t.is(shown.length, 7);
  t.regex(
    shown.join('\n'),
    /leader +b1, term 4\n.*2 acknowledged.*\n +fault +isolate b2\n +effective +process 1\/2/u,
  );
  t.true(shown.every((line) => line.length < 40));
  view[Symbol.dispose]();
  view.line('third');
  t.deepEqual(screenOf(written), ['first', 'second', 'third']);
});

test('output without a terminal has only lines, with progress now and then', async (t) => {
  const written: string[] = [];
  using view = new RunView({ write: (text) => written.push(text) }, 60_000, 50);
  view.line('first');
  view.line('second');
  t.deepEqual(written, ['first\n', 'second\n']);
  for (const event of history()) view.see(event);
  await waitFor('progress', async () => written.length > 2, { timeoutMs: 10_000 });
  t.regex(
    written[2] ?? '',
    /^progress {2}run: .* left of 1:00; leader: b1, term 4; .*fault: isolate b2; .*\n$/u,
  );
});

test('every new term is recorded once, with its leader as soon as a replica knows it', async (t) => {
  const statuses: Pick<BrokerStatus, 'name' | 'role' | 'term' | 'leader'>[] = [
    { name: 'b1', role: 'follower', term: 2, leader: 'b0' },
    { name: 'b1', role: 'candidate', term: 3, leader: undefined },
    { name: 'b0', role: 'leader', term: 2, leader: 'b0' },
    { name: 'b1', role: 'leader', term: 3, leader: undefined },
    { name: 'b1', role: 'follower', term: 3, leader: 'b1' },
  ];
  const written: unknown[] = [];
  const recorder = {
    nextProcessId: (prefix: string) => prefix,
    write: (draft: Omit<HistoryEvent, 'i' | 't'>) => {
      written.push([draft.r?.term, draft.node]);
      return { i: 0, t: 0, ...draft };
    },
  };
  await using watch = new LeaderWatch({ names: ['b0'], status: async () => statuses.shift() }, recorder);
  await waitFor('all responses', async () => statuses.length === 0, { timeoutMs: 10_000 });
  await waitFor('the last leader', async () => watch.current?.leader === 'b1', { timeoutMs: 5_000 });
  t.deepEqual(written, [
    [2, 'b0'],
    [3, undefined],
    [3, 'b1'],
  ]);
});
