import type { HistoryBuilder } from './support/builder.ts';
import { start, testCases, type Case } from './support/cases.ts';

/** Queue 0 lies in g0, on n1 and n2, and queue 1 in g1, on m1 and m2. */
const spread = (history: HistoryBuilder, n1: readonly string[], n2 = n1): HistoryBuilder =>
  history
    .sent('p9', 'z', [1, 0])
    .inGroup('g0')
    .drain(['n1'], 0, n1)
    .drain(['n2'], 0, n2)
    .inGroup('g1')
    .drain(['m1', 'm2'], 1, ['z']);

const received = (n1: readonly string[], n2 = n1): HistoryBuilder =>
  spread(start().begin('p1', 'a').poll('g', 'a', [0, 0]).unknown('p1'), n1, n2).poll('g', 'z', [1, 0]);

/** Both broker groups store `a`. One of them had no leader for the given time during the send. */
const twice = (awayMs: number, end: (history: HistoryBuilder) => HistoryBuilder): HistoryBuilder =>
  end(
    start()
      .phase('heal')
      .begin('p1', 'a')
      .wait(awayMs)
      .add({ p: 'outage-watch', ph: 'info', f: 'outage', bg: 'g1', r: { ms: awayMs } }),
  )
    .inGroup('g0')
    .drain(['n1', 'n2'], 0, ['a'])
    .inGroup('g1')
    .drain(['m1', 'm2'], 1024, ['a']);
const acknowledged = (history: HistoryBuilder): HistoryBuilder => history.ack('p1', [0, 0]);
/** A broker group that had redirected sends gets a new leader. */
const forgot = (history: HistoryBuilder): HistoryBuilder =>
  history.wait(3_000).add({ p: 'outage-watch', ph: 'info', f: 'forgot', bg: 'g1' });
const receivedTwice = (history: HistoryBuilder): HistoryBuilder =>
  acknowledged(history)
    .poll('g', 'a', [0, 0])
    .settle('ack', 'g', 'a')
    .poll('g', 'a', [1024, 0])
    .settle('ack', 'g', 'a');
/** Retention has deleted one copy since. */
const deleted = (awayMs: number): HistoryBuilder =>
  start()
    .phase('heal')
    .begin('p1', 'a')
    .wait(awayMs)
    .add({ p: 'outage-watch', ph: 'info', f: 'outage', bg: 'g1', r: { ms: awayMs } })
    .ack('p1', [0, 0])
    .poll('g', 'a', [0, 0])
    .poll('g', 'a', [1024, 0])
    .inGroup('g0')
    .drain(['n1', 'n2'], 0, ['a'])
    .inGroup('g1')
    .drain(['m1', 'm2'], 1024, [], 1);
/** Retention has deleted the first message of a send from g1. */
const cutByFloor = (inG0: readonly string[], inG1: readonly string[]): HistoryBuilder =>
  start()
    .begin('p1', 'a', 'b')
    .unknown('p1')
    .poll('g', 'a', [1024, 0])
    .inGroup('g0')
    .drain(['n1', 'n2'], 0, inG0)
    .inGroup('g1')
    .drain(['m1', 'm2'], 1024, inG1, 1);
const retried = (history: HistoryBuilder): HistoryBuilder => history.unknown('p1', 2);

/** Consumer group `g` receives `z` from broker group g1, which then retires. */
const retired = (isConsumed: boolean): HistoryBuilder => {
  const history = start().sent('p9', 'z', [1, 0]).poll('g', 'z', [1, 0]);
  const before = isConsumed ? history.settle('ack', 'g', 'z') : history;
  const after = before.add({ p: 'harness', ph: 'info', f: 'retired', bg: 'g1' });
  return (isConsumed ? after : after.settle('ack', 'g', 'z'))
    .inGroup('g0')
    .drain(['n1', 'n2'], 0, [])
    .inGroup('g1')
    .drain(['m1', 'm2'], 1, ['z']);
};

/** A send of `a` and `b` has an unknown outcome. Broker group g0 stores `a`, and g1 stores `inG1`. */
const divided = (fields: { readonly due?: number }, inG1: readonly string[]): HistoryBuilder =>
  start()
    .sent('p9', 'z', [1, 0])
    .add({ p: 'p1', ph: 'inv', f: 'send', v: ['a', 'b'], ...fields })
    .unknown('p1')
    .inGroup('g0')
    .drain(['n1', 'n2'], 0, ['a'])
    .inGroup('g1')
    .drain(['m1', 'm2'], 1, ['z', ...inG1]);

/** `a` is sent during an outage of g1, and received through a protocol that does not report its queue. */
const withoutQueue = (stored: readonly string[]): HistoryBuilder =>
  start()
    .phase('heal')
    .begin('p1', 'a')
    .wait(12_000)
    .add({ p: 'outage-watch', ph: 'info', f: 'outage', bg: 'g1', r: { ms: 12_000 } })
    .ack('p1', [-1, -1])
    .poll('g', 'a', [-1, -1])
    .inGroup('g0')
    .drain(['n1', 'n2'], 0, stored);

/** A message is on all replicas of its broker group, and on no other. */
const cases: readonly Case[] = [
  {
    id: 'C1',
    name: 'a value from an unknown queue is lost during an outage of another broker group',
    bad: withoutQueue([]),
    nearMiss: withoutQueue(['a']),
  },
  {
    id: 'C29',
    name: 'a broker group retires with a message that a consumer group has not acknowledged',
    bad: retired(false),
    nearMiss: retired(true),
  },
  {
    id: 'C1',
    name: 'an acknowledged value is gone from one replica of its broker group',
    bad: spread(start().sent('p1', 'a', [0, 0]), ['a'], []),
    nearMiss: spread(start().sent('p1', 'a', [0, 0]), ['a']),
  },
  {
    id: 'C6',
    name: 'a value is stored in two broker groups though neither had a long outage',
    bad: twice(5_000, acknowledged),
    nearMiss: twice(12_000, acknowledged),
  },
  {
    id: 'C6',
    name: 'a value is stored in two broker groups, and its send had ended before the leader changed',
    bad: twice(0, (history) => forgot(acknowledged(history))),
    nearMiss: twice(0, (history) => acknowledged(forgot(history))),
  },
  {
    id: 'C6',
    name: 'a value came from a broker group that does not store it any more, and is stored in another',
    bad: deleted(5_000),
    nearMiss: deleted(12_000),
  },
  {
    id: 'C17',
    name: 'the rest of a partly deleted send is in another broker group',
    bad: cutByFloor(['b'], []),
    nearMiss: cutByFloor([], ['b']),
  },
  {
    id: 'C17',
    name: 'a value of unknown outcome is stored in two broker groups',
    bad: twice(5_000, retried),
    nearMiss: twice(12_000, retried),
  },
  {
    id: 'C17',
    name: 'a send without a delay is divided between broker groups',
    bad: divided({}, ['b']),
    nearMiss: divided({ due: 0 }, ['b']),
  },
  {
    id: 'C17',
    name: 'a part of a delayed send is in no broker group',
    bad: divided({ due: 0 }, []),
    nearMiss: divided({ due: 0 }, ['b']),
  },
  {
    id: 'C20',
    name: 'a retried value is stored in two broker groups',
    bad: twice(5_000, retried),
    nearMiss: twice(12_000, retried),
  },
  {
    id: 'C21',
    name: 'a value comes from two broker groups after it was acknowledged',
    bad: twice(5_000, receivedTwice),
    nearMiss: twice(12_000, receivedTwice),
  },
  {
    id: 'C12',
    name: 'a received value is gone from one replica of its broker group',
    bad: received(['a'], []),
    nearMiss: received(['a']),
  },
  {
    id: 'C19',
    name: 'a replica lacks a queue',
    bad: start()
      .sent('p1', 'a', [0, 0])
      .sent('p1', 'z', [1, 0])
      .inGroup('g0')
      .drain(['n1'], 0, ['a'])
      .drain(['n2'], 1, ['z']),
    nearMiss: start()
      .sent('p1', 'a', [0, 0])
      .sent('p1', 'z', [1, 0])
      .inGroup('g0')
      .drain(['n1'], 0, ['a'])
      .inGroup('g1')
      .drain(['m1'], 1, ['z']),
  },
  {
    id: 'C19',
    name: 'logs on disk differ',
    bad: spread(start().sent('p1', 'a', [0, 0]), ['a'])
      .segments('m1', 10, 'ff')
      .segments('m2', 10, 'fe'),
    nearMiss: spread(start().sent('p1', 'a', [0, 0]), ['a'])
      .segments('m1', 10, 'ff')
      .inGroup('g0')
      .segments('n1', 12, 'fe'),
  },
  {
    id: 'C24',
    name: 'a delayed value is not on every replica',
    bad: spread(start().sent('p1', 'a', [0, 0]).delayed('p1', 'b', 1), ['a', 'b'], ['a']),
    nearMiss: spread(start().sent('p1', 'a', [0, 0]).delayed('p1', 'b', 1), ['a', 'b']),
  },
  {
    id: 'C26',
    name: 'a committed message is not on every replica',
    bad: spread(start().sent('p1', 'a', [0, 0]).half('p1', 'b').end('commit', 'b', 'ok'), ['a', 'b'], ['a']),
    nearMiss: spread(start().sent('p1', 'a', [0, 0]).half('p1', 'b').end('commit', 'b', 'ok'), ['a', 'b']),
  },
];

testCases(cases);
