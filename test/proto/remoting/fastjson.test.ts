import test from 'ava';
import { parseFastjson, QueueMap, stringifyFastjson } from '../../../src/proto/remoting/fastjson.ts';
import { formatError, runs } from './samples.ts';
import { seed } from '../../support/seed.ts';
import * as fc from '../../support/fast-check.ts';

test.before((t) => t.log(`seed ${seed}`));

test('standard JSON is parsed and written like the built-in functions do', (t) => {
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 4, stringUnit: 'binary-ascii' }), (value) => {
      t.is(JSON.stringify(parseFastjson(JSON.stringify(value, undefined, 1))), JSON.stringify(value));
      t.is(stringifyFastjson(value), JSON.stringify(value));
    }),
    runs,
  );
});

test('numbers and queues can be keys', (t) => {
  const key = '{"brokerName":"g0","queueId":3,"topic":"T"}';
  const table = new QueueMap([
    [
      { topic: 'T', queueId: 3, brokerName: 'g0' },
      { offset: 7, absent: undefined },
    ],
  ]);
  t.is(stringifyFastjson({ table }), `{"table":{${key}:{"offset":7}}}`);
  t.deepEqual(parseFastjson(`{ 0 :"a", -1:"b", ${key} :7}`), { '0': 'a', '-1': 'b', [key]: 7 });
});

test('the key __proto__ does not change the prototype', (t) => {
  t.is(Object.getPrototypeOf(parseFastjson('{"__proto__":{"a":1}}')), Object.prototype);
});

test('malformed and deeply nested input is rejected', (t) => {
  for (const source of [
    '',
    '{"a":1,}',
    '{"a" 1}',
    '[1 2]',
    '"a',
    '"\\x"',
    '01',
    '1 1',
    '['.repeat(100_000),
    '{'.repeat(100_000),
  ])
    t.throws(() => parseFastjson(source), formatError);
});
