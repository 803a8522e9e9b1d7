import test from 'ava';
import { judgeHistory } from '../../chaos/checks/run-checks.ts';
import { nodes, type HistoryBuilder } from './support/builder.ts';
import { limits, start, testCases } from './support/cases.ts';
import { processing, type Attempt } from './support/processing.ts';

const committed: Attempt = { outcome: 'ok', stored: [0, 1] };
const rolledBack: Attempt = { outcome: 'fail', stored: [] };
const unknownStored: Attempt = { outcome: 'info', stored: [0, 1] };
const unknownAbsent: Attempt = { outcome: 'info', stored: [] };

const cases: Record<string, readonly [bad: Attempt[], nearMiss: Attempt[]]> = {
  'a transaction is stored in part': [[{ outcome: 'info', stored: [1] }], [unknownStored]],
  'a retried commit is stored twice': [[{ outcome: 'ok', stored: [0, 1, 0, 1] }], [committed]],
  'a committed transaction is missing': [
    [{ outcome: 'ok', stored: [] }, committed],
    [unknownAbsent, committed],
  ],
  'a stored transaction is reported as rolled back': [
    [{ outcome: 'fail', stored: [0, 1] }],
    [{ outcome: 'open', stored: [0, 1] }],
  ],
  'an input takes effect twice': [
    [unknownStored, committed],
    [unknownStored, { ...committed, via: 'sdk' }],
  ],
  'one transaction processes two deliveries of an input': [
    [{ ...committed, inputs: ['a', 'a'] }],
    [{ ...rolledBack, inputs: ['a', 'a'] }, committed],
  ],
  'a commit acknowledges only some inputs': [
    [{ ...committed, inputs: ['a', 'b'] }, committed],
    [{ ...committed, inputs: ['b'] }, committed],
  ],
  'a rollback acknowledges its input': [[rolledBack], [rolledBack, committed]],
  'a received input whose send has an unknown outcome never takes effect': [
    [committed, { ...unknownAbsent, inputs: ['u'] }],
    [committed, { ...unknownStored, inputs: ['u'] }],
  ],
  'a commit succeeds on a lost lease': [
    [{ ...committed, intent: 'lost-lease' }],
    [{ ...rolledBack, intent: 'lost-lease' }],
  ],
};

function receivedWithoutOffsets(...values: string[]): HistoryBuilder {
  const history = start().sent('p', 'a', [-1, -1]).sent('p', 'b', [-1, -1]);
  for (const value of values) history.poll('g', value, [-1, -1]);
  return history.drain(nodes, 0, ['a', 'b']);
}

function owned(consumer: string, input: string, messageGroup = 'g'): Attempt {
  return { ...committed, inputs: [input], owner: { consumer, messageGroups: [messageGroup] } };
}

testCases([
  {
    id: 'C52',
    name: 'a message overtakes a rolled-back message of its group',
    bad: processing(rolledBack, owned('A', 'b'), owned('A', 'a')),
    nearMiss: processing(rolledBack, owned('A', 'b', 'other'), owned('A', 'a')),
  },
  {
    id: 'C52',
    name: 'two consumers take turns in a message group',
    bad: processing(owned('A', 'a'), owned('B', 'b'), owned('A', 'c')),
    nearMiss: processing(owned('A', 'a'), owned('B', 'b'), owned('B', 'c')),
  },
  ...Object.entries(cases).map(([name, [bad, nearMiss]]) => ({
    id: 'C35',
    name,
    bad: processing(...bad),
    nearMiss: processing(...nearMiss),
  })),
  {
    id: 'C35',
    name: 'an acknowledged input never reaches a transaction',
    bad: processing(committed).sentAs('p', 'b', [2, 0], { kind: 'orders' }).drain(nodes, 2, ['b']),
    nearMiss: processing(committed).sentAs('p', 'b', [2, 0], { kind: 'events' }).drain(nodes, 2, ['b']),
  },
  {
    id: 'C2',
    name: 'a consumer without offsets skips a message',
    bad: receivedWithoutOffsets('b'),
    nearMiss: receivedWithoutOffsets('b', 'a'),
  },
]);

test('check C35 counts the violations of AMQP and the SDK separately', (t) => {
  const history = processing(rolledBack, committed, { ...committed, via: 'sdk', intent: 'lost-lease' });
  const result = judgeHistory(history.build(), limits).results.find(({ id }) => id === 'C35');
  t.like(result?.counts, {
    amqpCommitted: 1,
    amqpRolledBack: 1,
    amqpViolations: 0,
    sdkLostLeases: 1,
    sdkViolations: 1,
  });
});
