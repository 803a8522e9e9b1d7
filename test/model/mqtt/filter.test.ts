import test from 'ava';
import { prepareEncoded } from '../../../src/gateway/validate/prepare-encoded.ts';
import { compileFilter, FilterCache } from '../../../src/model/filter/filter-cache.ts';
import type { FilterExpression } from '../../../src/model/filter/message-filter.ts';
import { encodeMessage } from '../../../src/model/message/encode-message.ts';
import { FilterTrie } from '../../../src/model/mqtt/filter-trie.ts';
import { matchesFilter, nameProblem, plainFilterProblem } from '../../../src/model/mqtt/names.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

function recordOf(keys: readonly string[], properties: Record<string, string> = {}): Buffer {
  const message = encodeMessage({
    topic: 'mqtt',
    id: 'A',
    body: 'x',
    bornMs: 1,
    tag: 'other',
    keys,
    properties,
  });
  return prepareEncoded({ message }, 0).records;
}

const matches = (kind: FilterExpression['kind'], expression: string, record: Buffer): boolean | undefined =>
  compileFilter({ kind, expression }).matcher?.matches(record);

test('an mqtt filter matches the first key against each of its topic filters', (t) => {
  const names = ['a', 'a/', 'a/b', 'a/b/c', 'ab', '/a', 'c/d', '$x/d', 'a/#'];
  const matching = (expression: string): string[] =>
    names.filter((name) => matches('mqtt', expression, recordOf([name, 'a/b'])) === true);
  t.deepEqual(matching('a/#'), ['a', 'a/', 'a/b', 'a/b/c']);
  t.deepEqual(matching('a/b\n+/d\n/+'), ['a/b', '/a', 'c/d']);
  t.deepEqual(matching('a/+/c\na/\n$x/#'), ['a/', 'a/b/c', '$x/d']);
  t.false(matches('mqtt', '#', recordOf([])));
});

test('an mqtt filter agrees with a test of each of its topic filters', (t) => {
  t.log(`seed ${seed}`);
  const path = fc
    .array(fc.constantFrom('a', 'ab', '', '$x', '+', '#'), { minLength: 1, maxLength: 4 })
    .map((levels) => levels.join('/'));
  const valid = path.filter((filter) => plainFilterProblem(filter) === undefined);
  const agrees = fc.property(
    fc.array(valid, { minLength: 1, maxLength: 6 }),
    path,
    (filters, name) =>
      matches('mqtt', filters.join('\n'), recordOf([name])) ===
      (nameProblem(name) === undefined && filters.some((filter) => matchesFilter(filter, name))),
  );
  t.notThrows(() => fc.assert(agrees, { seed, numRuns: 1000 }));
});

test('a key that consists of wildcards does not make the search of a trie exponential', (t) => {
  const filter = `a${'/+'.repeat(16)}`;
  const trie = new FilterTrie<{ readonly filter: string }>();
  trie.add({ filter });
  t.is(trie.match(filter, []), 18);
});

test('the filter cache charges an mqtt filter for its levels, because each is a node in memory', (t) => {
  const cache = new FilterCache(10_000);
  for (let i = 0; i < 30; i++) cache.get({ kind: 'mqtt', expression: `${i}${'/'.repeat(31)}` });
  t.is(cache.size, 7);
});

test('an invalid topic filter is reported with its position', (t) => {
  t.throws(() => compileFilter({ kind: 'mqtt', expression: 'a\nb#' }), { message: /whole level.* 3$/ });
});

test("KEYS() in SQL is the message's keys, separated by spaces", (t) => {
  t.true(matches('sql', "KEYS() STARTSWITH 'site/7/'", recordOf(['site/7/door'])));
  t.false(matches('sql', "KEYS() STARTSWITH 'site/7/'", recordOf(['site/8/door'])));
  t.true(matches('sql', "keys( ) = 'a b' AND keys = 'c'", recordOf(['a', '', 'b'], { keys: 'c' })));
  t.true(matches('sql', 'KEYS() IS NULL', recordOf([], { 'KEYS()': 'property' })));
});

test('KEYS without parentheses is a property, as in earlier releases', (t) => {
  t.true(matches('sql', 'KEYS IS NULL', recordOf(['key'])));
});
