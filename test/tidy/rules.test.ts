import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { mutants } from '../../chaos/mutants/catalog.ts';
import { readSources, root } from './sources.ts';

const idPattern = /\b(?:R\d{1,2}|S1?\d{1,2}|I\d{1,2}|B\d{2}|C\d{1,2})\b/g;

function readFiles(
  folder: string,
  ending: string,
): readonly { readonly path: string; readonly text: string }[] {
  const names = readdirSync(join(root, folder), { encoding: 'utf8' }).filter((name) => name.endsWith(ending));
  return names.map((name) => ({
    path: join(folder, name),
    text: readFileSync(join(root, folder, name), 'utf8'),
  }));
}

const pages = ['.', 'docs', 'docs/internals', 'docs/operations', 'docs/reference', 'test/scenarios'].flatMap(
  (folder) => readFiles(folder, '.md'),
);
const scenarios = readFiles('test/scenarios', '.txt');
const sources = readSources('src', 'chaos', 'bench', 'scripts', 'test');

const page = (path: string): string => pages.find((one) => one.path === path)?.text ?? '';
const rules = page('docs/internals/rules.md')
  .split(/^(?=- \*\*|## )/m)
  .flatMap((text) => {
    const id = /^- \*\*(\w+)\*\*/.exec(text)?.[1];
    return id === undefined
      ? []
      : [{ id, paths: [...text.matchAll(/`([^`]+\/[^`]+)`/g)].map(([, path = '']) => path) }];
  });
const checks = [...page('docs/internals/chaos-checks.md').matchAll(/^\| (C\d+) /gm)].map(([, id = '']) => id);

test('every rule has one entry, with the file that enforces it and the test that proves it', (t) => {
  t.true(rules.length > 100);
  t.is(new Set(rules.map(({ id }) => id)).size, rules.length);
  for (const { id, paths } of rules) {
    const [kept = '', proven = ''] = paths;
    t.regex(kept, /^(?:src|chaos)\//, id);
    t.regex(proven, /^test\/.*(?:\.test\.ts|scenarios\/.*\.txt)$/, id);
    for (const path of paths) t.true(existsSync(join(root, path)), `${id} names ${path}`);
  }
});

test('every id that is cited can be looked up', (t) => {
  const defined = new Set([...rules.map(({ id }) => id), ...checks]);
  const unknown = [...sources, ...scenarios, ...pages].flatMap(({ path, text }) =>
    (text.match(idPattern) ?? []).filter((id) => !defined.has(id)).map((id) => `${path}: ${id}`),
  );
  t.deepEqual(unknown, []);
});

test('every rule is cited outside of its entry', (t) => {
  const places = [...sources, ...scenarios, ...pages].filter(
    ({ path }) => path !== 'docs/internals/rules.md',
  );
  const cited = new Set(places.flatMap(({ text }) => text.match(idPattern) ?? []));
  t.deepEqual(
    rules.map(({ id }) => id).filter((id) => !cited.has(id)),
    [],
  );
});

/** Numbers of lists that the repository does not have: `decision 13`, `section 6`, `(9.4)`, `U40`. */
const foreign =
  /\b(?:[Dd]ecision|[Cc]atalog|[Ss]ection) \d|(?<!\w)\(\d\.\d{1,2}(?: step \d)?\)|(?<=['/*] )\d\.\d [a-z]{2}|'\d\.\d [a-z]{2}|\bU\d{1,2}\b/g;

test('comments and titles cite no list that readers do not have', (t) => {
  const found = [...sources, ...scenarios]
    .filter(({ path }) => !path.startsWith('test/tidy/'))
    .flatMap(({ path, text }) => (text.match(foreign) ?? []).map((mark) => `${path}: ${mark}`));
  t.deepEqual(found, []);
});

/** Only test titles and scenario headers count, because a mention elsewhere in a file proves nothing. */
test('the test of a consensus rule names it', (t) => {
  for (const { id, paths } of rules.filter((rule) => rule.id.startsWith('R'))) {
    const text = readFileSync(join(root, paths[1] ?? ''), 'utf8');
    const names = [...text.matchAll(/\btest(?:\.serial)?\(\s*(['"`])(.*?)\1|^# rules (.+)$/gms)];
    t.true(
      names.some(([name]) => name.match(idPattern)?.includes(id) === true),
      `${paths[1]} has no test of ${id}`,
    );
  }
});

test('every rule that a mutant breaks can be looked up', (t) => {
  const defined = new Set([...rules.map(({ id }) => id), ...checks]);
  for (const { name, rule } of mutants)
    t.true(rule.endsWith('.md') ? page(`docs/${rule}`) !== '' : defined.has(rule), `${name} names ${rule}`);
});
