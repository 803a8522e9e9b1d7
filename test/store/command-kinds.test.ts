import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { commandKinds } from '../../src/store/commands/commands.ts';
import { root } from '../tidy/sources.ts';

test('every command kind has the code that the file format specifies', (t) => {
  const page = readFileSync(join(root, 'docs/internals/file-formats.md'), 'utf8');
  const table = page.split('\n\n').find((block) => /^\| 0 +\| createTopic /m.test(block)) ?? '';
  t.deepEqual(
    Object.entries(commandKinds).map(([kind, { code }]) => [kind, code]),
    [...table.matchAll(/^\| (\d+) +\| (\w+)/gm)].map(([, code, kind]) => [kind, Number(code)]),
  );
});
