import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { readSources, root } from './sources.ts';

/** Literal translations and retired terms. CONTRIBUTING.md has the writing rules. */
const retired: readonly (readonly [RegExp, string])[] = [
  [/\bshall\b/i, 'should'],
  [/\bdear(er)?\b/i, 'expensive'],
  [/\banew\b/i, 'again'],
  [/\bfor ever\b/i, 'permanently'],
  [/\bcan not\b/i, 'cannot'],
  [/\bunder way\b/i, 'in flight'],
  [/\bunforeseen\b/i, 'unexpected'],
  [/\bhears? of\b/i, 'is notified of'],
  [/\bsign of life\b/i, 'keepalive'],
  [/[.;] Else\b/, 'otherwise'],
  [/Desk\b|\bdesks?\b/, 'processor'],
];

const pages = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md']
  .concat(
    readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
  )
  .filter((path) => path.endsWith('.md'))
  .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));

test('docs and source use the standard terms', (t) => {
  t.true(pages.length > 40);
  const findings = [...pages, ...readSources('src', 'web')].flatMap(({ path, text }) =>
    retired.flatMap(([pattern, wanted]) => {
      const found = pattern.exec(text)?.[0];
      return found === undefined ? [] : [`${path}: write "${wanted}" instead of "${found}"`];
    }),
  );
  t.deepEqual(findings, []);
});
