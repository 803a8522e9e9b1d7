import test from 'ava';
import { judgeHistory, type Judgement } from '../../chaos/checks/run-checks.ts';
import type { EventDraft } from '../../chaos/history/recorder.ts';
import { nodes, type HistoryBuilder } from './support/builder.ts';
import { limits, start, testCases } from './support/cases.ts';

const validUntilMs = 1_000_000;

/** An event of a probe whose request or message started `afterMs` after the token's expiry and skew. */
function use(
  what: 'request' | 'feed' | 'delivery',
  afterMs: number,
  more: Partial<EventDraft> = {},
): EventDraft {
  const token = { validUntilMs, startedMs: validUntilMs + afterMs };
  return { p: 'harness', ph: 'info', f: `token-${what}`, g: 'mqtt5', node: 'n1', token, ...more };
}

const refused = { err: 'the token expired' };
const conclusive = [
  use('request', -1500),
  use('delivery', -1500),
  use('request', 1001, refused),
  use('feed', 1001),
];

function history(...drafts: readonly EventDraft[]): HistoryBuilder {
  const builder = start().sent('p1', 'a', [0, 0]).poll('g', 'a', [0, 0]).drain(nodes, 0, ['a']);
  for (const draft of drafts) builder.add(draft);
  return builder;
}

const judge = (...drafts: readonly EventDraft[]): Judgement =>
  judgeHistory(history(...drafts).build(), limits);

testCases([
  {
    id: 'C46',
    name: 'a request succeeds that started after the grace period',
    bad: history(use('request', 1001)),
    nearMiss: history(use('request', 1000), use('request', 1001, refused)),
  },
  {
    id: 'C46',
    name: 'a message is delivered that was sent after the grace period',
    bad: history(use('feed', 1001), use('delivery', 1001)),
    nearMiss: history(use('feed', 1001), use('delivery', 1000)),
  },
  {
    id: 'C46',
    name: 'a slow machine reports a success a minute after the expiry',
    bad: history().wait(60_000).add(use('delivery', 59_000)),
    nearMiss: history().wait(60_000).add(use('request', -1)).add(use('delivery', -1)),
  },
]);

test('C46 counts the tested expiries, and reports the longest waits for a key', (t) => {
  const waits = [
    ['key-accepted', 4200],
    ['key-accepted', 30],
    ['provider-back', 900],
  ] as const;
  const { verdict, results } = judge(
    ...conclusive,
    ...waits.map(([f, ms]) => ({ p: 'harness', ph: 'info', f, r: { ms } }) as const),
  );
  t.is(verdict, 'valid');
  t.like(
    results.find(({ id }) => id === 'C46'),
    { counts: { expiries: 1, requests: 1, deliveries: 1, newKeyMs: 4200, providerBackMs: 900 } },
  );
});

const otherToken = { token: { validUntilMs: 2 * validUntilMs, startedMs: 2 * validUntilMs + 1001 } };
const gaps: readonly (readonly [string, number, EventDraft])[] = [
  ['no request succeeded', 0, use('request', -1500, refused)],
  ['the requests ended long before the expiry', 0, use('request', -4001)],
  ['the deliveries ended long before the expiry', 1, use('delivery', -4001)],
  ['no request started after the grace period', 2, use('request', 1000, refused)],
  ['no late message was stored', 3, use('feed', 1001, { err: 'no response' })],
  ['the late message was for another token', 3, use('feed', 1001, otherToken)],
];
for (const [name, at, replacement] of gaps)
  test(`a run is inconclusive if ${name}`, (t) => {
    const others = conclusive.map((draft) => ({ ...draft, g: 'amqp' }));
    t.like(judge(...others, ...conclusive.with(at, replacement)), {
      verdict: 'invalid run',
      reasons: ['no mqtt5 probe was active both before and after its token expired'],
    });
  });

test('a token whose connection a fault interrupted does not make a run inconclusive', (t) => {
  t.is(judge(...conclusive, use('request', 0, { ...otherToken, ...refused })).verdict, 'valid');
});
