import test from 'ava';
import { compileFilter } from '../../../src/model/filter/filter-cache.ts';
import { compileSelector } from '../../../src/model/filter/selector.ts';
import { FilterSyntaxError } from '../../../src/model/filter/syntax-error.ts';
import { message } from '../../store/support.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const properties = {
  a: '7',
  b: '2',
  big: '9007199254740993',
  on: 'true',
  like: '5%_x',
  escape: 'e',
  contains: 'c',
  größe: '8',
  'x-y': 'z',
};
const record = message({ id: 'm', properties });
const matches = (kind: 'sql' | 'jms', expression: string): boolean | undefined =>
  compileFilter({ kind, expression }).matcher?.matches(record);

test('both dialects support LIKE and arithmetic', (t) => {
  for (const expression of [
    'a + b * 3 = 13 AND (a + b) * 3 = 27 AND a - b - 1 = 4 AND a / b = 3.5 AND a * -b = -14',
    'a BETWEEN b + 1 AND b * 4 AND a > b AND a <> b AND on',
    'big + 2 = 9007199254740995 AND big - 1 <> big + 0 AND big * 3 / 3 = big AND big * big > 8e31',
    'a / 0 IS NULL AND big / 0 IS NULL AND a + missing IS NULL AND a + like IS NULL',
    "like = '5%_x' AND like like '5!%!__' escape '!' AND escape NOT LIKE 'E' AND escape NOT LIKE '.'",
    "(missing LIKE '%') IS NULL AND (missing NOT LIKE '%') IS NULL AND constructor IS NULL",
  ]) {
    t.true(matches('sql', expression), expression);
    t.true(matches('jms', expression), expression);
    t.true(compileSelector(expression)(properties), expression);
    t.false(compileSelector(`NOT (${expression})`)(properties), expression);
  }
});

test("JMS selectors have Java's literals and identifiers, and SQL filters keep theirs", (t) => {
  t.true(
    matches(
      'jms',
      `größe = 010 AND 0x1fL = 31 AND 0xFFFFFFFFFFFFFFFF = -1 AND a = 7f AND a = .7E1D AND 010d = 10`,
    ),
  );
  t.true(
    matches('jms', `contains = 'c' AND "x-y" = 'z' AND a--b = 9 AND a NOT BETWEEN 9 AND 1 AND a <> '\n'`),
  );
  t.true(matches('sql', '010 = 10 AND a = 7--b'));
});

test('an invalid selector is refused with its reason', (t) => {
  for (const [expression, reason] of [
    ['a LIKE b', /string in single quotes/],
    ["a LIKE 'x' ESCAPE 'ab'", /one character/],
    ["a LIKE 'x!' ESCAPE '!'", /ends with/],
    [`a LIKE '${'_'.repeat(1024)}' OR a LIKE '_'`, /1024/],
    ["a + 'x' = 1", /needs a number/],
    ['a + 1', /expected a condition/],
    ['a = 09', /octal/],
    ['a = 0x10000000000000000', /64 bits/],
  ] as const)
    t.throws(() => compileSelector(expression), { instanceOf: FilterSyntaxError, message: reason });
});

test('LIKE agrees with a regular expression', (t) => {
  t.log(`seed ${seed}`);
  const sources = { a: 'a', '😀': '😀', '%': '.*', _: '.', '!%': '%', '!!': '!' };
  const patterns = fc.array(fc.constantFrom(...Object.entries(sources)), { maxLength: 6 });
  const texts = fc.string({ unit: fc.constantFrom('a', '😀', '%', '!', '\n'), maxLength: 6 });
  const agrees = fc.property(patterns, texts, fc.nat(70), (pattern, text, padding) => {
    const prefix = 'p'.repeat(padding);
    const selector = compileSelector(
      `text LIKE '${prefix}${pattern.map(([part]) => part).join('')}' ESCAPE '!'`,
    );
    return (
      selector({ text: prefix + text }) ===
      new RegExp(`^${pattern.map(([, part]) => part).join('')}$`, 'su').test(text)
    );
  });
  t.notThrows(() => fc.assert(agrees, { seed, numRuns: 2000 }));
});

test('LIKE finishes on a pattern that would take exponential time with backtracking', (t) => {
  t.false(compileSelector(`text LIKE '${'%a'.repeat(500)}%b'`)({ text: 'a'.repeat(16_000) }));
});

test('LIKE finishes on a long run of _ and a text outside Latin-1', (t) => {
  const selector = compileSelector(`text LIKE '%${'_'.repeat(1020)}b%'`);
  t.false(selector({ text: '€'.repeat(1_000_000) }));
  t.false(selector({ text: `${'😀'.repeat(1019)}b` }));
  t.true(selector({ text: `${'😀'.repeat(1020)}b` }));
});

test('a comparison of unlike types is false, unless the properties are untyped', (t) => {
  const values = { s: '7', n: '7', yes: 'true', word: 'true', JMSPriority: '4', DLQ_ATTEMPTS: '2' };
  const nonStrings = ['n', 'yes'];
  for (const expression of [
    's BETWEEN 5 AND 10',
    's NOT BETWEEN 1 AND 2',
    's = 7',
    '8 <> s',
    '-s < 0',
    'n + s = 14',
    's = n',
    "n = '7'",
    "n LIKE '_'",
    "n NOT IN ('a')",
    'word',
    'word = TRUE',
    "yes = 'true'",
    "JMSPriority = '4'",
  ]) {
    t.true(compileSelector(expression)(values), expression);
    t.true(compileSelector(`NOT (${expression})`)(values, nonStrings), expression);
  }
  const alike =
    "s = '7' AND s <> word AND n * 2 > JMSPriority AND yes AND yes <> FALSE AND DLQ_ATTEMPTS > 1 AND (none = 1) IS NULL";
  t.true(compileSelector(alike)(values, nonStrings));
});

test('a selector compares infinite numbers', (t) => {
  const selector = compileSelector('high > 1E9 AND low < -1E9 AND high <> 7 AND -low = high');
  const values = { high: 'Infinity', low: '-Infinity' };
  t.true(selector(values, ['high', 'low']));
  t.false(selector(values, []));
});
