import { spawnSync } from 'node:child_process';
import test from 'ava';
import { flotilla } from './flotilla.ts';

/** Returns the completions that bash offers for the last word. */
async function completions(...words: readonly string[]): Promise<readonly string[]> {
  const { stdout, code } = await flotilla(['completion', 'bash']);
  if (code !== 0) throw new Error('no script');
  const script = `${stdout}
COMP_WORDS=(flotilla "$@"); COMP_CWORD=$#; _flotilla; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout: output, stderr } = spawnSync('bash', ['-c', script, 'bash', ...words], {
    encoding: 'utf8',
  });
  if (stderr !== '') throw new Error(stderr);
  return output.split('\n').filter((word) => word !== '');
}

test('bash completes commands, options and their values', async (t) => {
  t.deepEqual(await completions('top'), ['topic']);
  t.deepEqual((await completions('topic', 'de')).toSorted(), ['delete', 'describe']);
  t.deepEqual(await completions('topic', 'create', 'topic', '--ty'), ['--type']);
  t.true((await completions('topic', 'create', 'orders', '--type', '')).includes('FIFO'));
  t.deepEqual(await completions('completion', 'f'), ['fish']);
  t.deepEqual(await completions('topic', 'create', 'orders', '--namesrv', 'x'), []);
});

test('each shell has a script that names all commands', async (t) => {
  for (const shell of ['bash', 'zsh', 'fish']) {
    const { stdout, code } = await flotilla(['completion', shell]);
    t.is(code, 0);
    for (const word of ['transfer-leader', 'redrive', '--help'])
      t.true(stdout.includes(word.replace('--', '')));
  }
  t.is((await flotilla(['completion', 'tcsh'])).code, 2);
});
