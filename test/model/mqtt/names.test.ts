import test from 'ava';
import { filterProblem, matchesFilter, nameProblem, parseShared } from '../../../src/model/mqtt/names.ts';

function paths(levels: readonly string[], depth: number): string[] {
  if (depth === 1) return [...levels];
  return [
    ...levels,
    ...paths(levels, depth - 1).flatMap((rest) => levels.map((level) => `${level}/${rest}`)),
  ];
}

function matchesLevels([level, ...filter]: readonly string[], [first, ...name]: readonly string[]): boolean {
  if (level === '#') return true;
  if (level === undefined || first === undefined) return level === first;
  return (level === '+' || level === first) && matchesLevels(filter, name);
}

test('every short filter matches the same names as a level-by-level comparison', (t) => {
  const filters = paths(['', 'a', 'ab', '$a', '+', '#'], 4).filter(
    (each) => filterProblem(each) === undefined,
  );
  const names = paths(['', 'a', 'ab', '$a'], 4).filter((each) => nameProblem(each) === undefined);
  const wrong = filters.flatMap((filter) =>
    names
      .filter((name) => {
        const isHidden = name.startsWith('$') && /^[+#]/.test(filter);
        return (
          matchesFilter(filter, name) !== (!isHidden && matchesLevels(filter.split('/'), name.split('/')))
        );
      })
      .map((name) => `${filter} ${name}`),
  );
  t.true(filters.length > 500);
  t.deepEqual(wrong, []);
});

test('topic names are validated', (t) => {
  for (const name of ['a', '/', 'a b/é', '$aws/x', '$SYSTEM', 'x'.repeat(1024), '/'.repeat(31)])
    t.is(nameProblem(name), undefined, name);
  for (const name of [
    '',
    ' ',
    'a/+',
    'a#',
    'a\0',
    '$SYS',
    '$SYS/x',
    '$share/a/b',
    'é'.repeat(513),
    '/'.repeat(32),
  ])
    t.not(nameProblem(name), undefined, name);
});

test('topic filters are validated', (t) => {
  for (const filter of ['#', '+', '+/+', '/#', 'a/+/b/#', '$share/g/#', '$share/g//', '$shared/x'])
    t.is(filterProblem(filter), undefined, filter);
  for (const filter of ['', 'a+', '+a', '++', 'a#', '#/', '#/a', 'a\n'])
    t.not(filterProblem(filter), undefined, filter);
  for (const rest of ['', '/', '/g', '/g/', '//a', '/+/a', '/g/a#', '/g/$share/h/a'])
    t.not(filterProblem(`$share${rest}`), undefined, rest);
});

test('a shared subscription is split into its share name and filter', (t) => {
  t.deepEqual(parseShared('$share/g/a/#'), { name: 'g', filter: 'a/#' });
  t.is(parseShared('share/g/a'), undefined);
});
