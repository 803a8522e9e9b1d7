import test from 'ava';
import { marksOutsideSimulation } from '../../chaos/sim/marks-outside.ts';
import { rareChoices } from '../../src/marks/buggify.ts';
import { markNames } from '../../src/marks/marks.ts';
import { readSources } from './sources.ts';

const product = readSources('src').filter(({ path }) => !path.startsWith('src/marks/'));

/** The quoted strings. A template literal matches any string that starts with its fixed prefix. */
const quoted = product.flatMap(({ code }) => [...code.matchAll(/['`]([\w.]+)(\$\{\w+\})?['`]/g)]);
const words = new Set(quoted.filter((match) => match[2] === undefined).map((match) => match[1] ?? ''));
const beginnings = quoted.filter((match) => match[2] !== undefined).map((match) => match[1] ?? '');

test('the product sets every mark somewhere', (t) => {
  const silent = markNames.filter(
    (name) => !words.has(name) && !beginnings.some((beginning) => name.startsWith(beginning)),
  );
  t.deepEqual(silent, []);
});

test('each mark outside the simulation is asserted by the test that the table names', (t) => {
  const tests = new Map(readSources('test').map(({ path, code }) => [path, code]));
  for (const [name, { test: path }] of Object.entries(marksOutsideSimulation))
    t.true(tests.get(path)?.includes(`await expectMark(t, '${name}',`), `${path} asserts ${name}`);
});

test('the product requests each rare choice in exactly one place', (t) => {
  const used = product.flatMap(({ code }) =>
    [...code.matchAll(/\bbuggify\('(\w+)'\)/g)].map(([, name]) => name),
  );
  const byName = (a = '', b = ''): number => (a < b ? -1 : 1);
  t.deepEqual(used.toSorted(byName), rareChoices.toSorted(byName));
});

test('only tests listen to marks and decide rare choices', (t) => {
  const listeners = product.filter(({ code }) => /\b(listenToMarks|decideRareChoices)\b/.test(code));
  t.deepEqual(
    listeners.map(({ path }) => path),
    [],
  );
});
