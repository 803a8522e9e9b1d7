import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { smallSegmentBytes } from '../../src/local-cluster/options.ts';
import { nodeFlags } from '../../src/local-cluster/process.ts';
import { fastStartEnv } from '../runner/fast-start.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const page = readFileSync(join(root, 'docs/tutorial.md'), 'utf8');

/** The page's fenced blocks: `sh` has commands, `text` their output, and `js` the program. Untagged blocks are not run. */
const blocks = [...page.matchAll(/^```(\w*)\n(.*?)^```/gms)].map(([, language = '', code = '']) => ({
  language,
  code,
}));

/** Splits text into lines, masking the values that differ between runs. */
function normalizedLines(text: string): string[] {
  return text
    .replaceAll(/\b[0-9A-F]{32,}\b/g, 'ID')
    .replaceAll(/(broker-|queue |offset )\d+/g, '$1N')
    .split('\n')
    .map((line) => line.trim().replaceAll(/ +/g, ' '))
    .filter((line) => line !== '');
}

/** Returns the lines of `shown` that the output lacks. `...` matches anything. Order is ignored, because queues are unordered. */
function missingLines(shown: string, output: string): readonly string[] {
  const unmatched = normalizedLines(output);
  return normalizedLines(shown).filter((line) => {
    if (line === '...') return false;
    const parts = line.split('...').map((part) => part.replaceAll(/[^\w ]/g, '\\$&'));
    const pattern = new RegExp(`^${parts.join('.*')}$`);
    const index = unmatched.findIndex((candidate) => pattern.test(candidate));
    if (index >= 0) unmatched.splice(index, 1);
    return index < 0;
  });
}

test('the commands in the tutorial print the output that it shows', async (t) => {
  t.timeout(300_000);
  const [, dataDir = ''] = /^flotilla dev --data-dir (\S+)$/m.exec(page) ?? [];
  const [, programName = ''] = /^node (\S+)$/m.exec(page) ?? [];
  if (dataDir === '' || programName === '')
    throw new Error('the tutorial names no data directory or program');

  // The directory is inside the package, so that the program's import of `flotilla` resolves to this build.
  const cwd = mkdtempSync(join(root, 'dist/tutorial-'));
  t.teardown(() => rmSync(cwd, { recursive: true, force: true }));
  // This replaces `flotilla dev`, which uses fixed ports.
  await using cluster = await LocalCluster.start({ brokers: 3, segmentBytes: smallSegmentBytes });
  const env = {
    PATH: process.env['PATH'],
    ...fastStartEnv,
    XDG_CONFIG_HOME: cwd,
    FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(),
    NODE: process.execPath,
    FLAGS: nodeFlags.join(' '),
    MAIN: join(root, 'dist/src/cli/main.js'),
  };
  const prelude = 'node() { command "$NODE" "$@"; }; flotilla() { node $FLAGS "$MAIN" "$@"; }; exec 2>&1\n';

  let output = '';
  for (const { language, code } of blocks) {
    if (language === 'js') writeFileSync(join(cwd, programName), code);
    if (language === 'text') t.deepEqual(missingLines(code, output), [], output);
    if (language !== 'sh') continue;
    const script = prelude + code.replaceAll(dataDir, cluster.dataDir);
    ({ stdout: output } = await promisify(execFile)('sh', ['-ec', script], { cwd, env, timeout: 120_000 }));
  }
  t.is(cluster.brokers.filter(({ running }) => running).length, 2, 'the tutorial kills one broker');
});
