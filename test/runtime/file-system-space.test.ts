import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import test from 'ava';
import { blockBytes, fileSystemSpace } from '../../src/runtime/file-system-space.ts';

const onLinux = process.platform === 'linux' ? test : test.skip;

test('blocks are counted in the unit that Node reports, not in the preferred I/O size', (t) => {
  const counts = { bsize: 1 << 20, frsize: 4096, blocks: 1_000_000, bavail: 300_000 };
  t.is(blockBytes(counts, '/nowhere'), 4096);
});

onLinux('df supplies the block size where Node does not report it', (t) => {
  const { bsize, blocks, bavail } = statfsSync(tmpdir());
  t.is(blockBytes({ bsize: bsize * 256, blocks, bavail }, tmpdir()), bsize);
});

test('if no unit is reported, the preferred I/O size is used, which is correct on local disks', (t) => {
  t.is(blockBytes({ bsize: 4096, blocks: 10, bavail: 5 }, '/nowhere'), 4096);
});

onLinux('the used share is that of df, also where much is reserved for the administrator', (t) => {
  const table = execFileSync('df', ['-P', '-k', tmpdir()], { encoding: 'utf8' });
  const reported = Number(/ (\d+)% /.exec(table)?.[1]);
  const { freeBytes, totalBytes } = fileSystemSpace(tmpdir());
  const used = 100 * (1 - freeBytes / totalBytes);
  t.true(Math.abs(reported - used) <= 1.5, `df reports ${reported} %, and here ${used} % are used`);
});
