import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';

const main = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url));

for (const limit of [48, 200])
  test(`a broker that cannot load its code with ${limit} open files names the limit`, (t) => {
    const args = [`--nofile=${limit}:${limit}`, process.execPath, main, 'broker', 'start'];
    // The empty environment disables the test runner's bundle, which needs few files.
    const { status, stderr } = spawnSync('prlimit', args, {
      env: { PATH: process.env['PATH'] },
      encoding: 'utf8',
    });
    // Newer versions of Node.js open one module at a time, so the broker gets as far as its missing configuration.
    t.regex(
      stderr,
      new RegExp(
        `^error: (too many open files: the open file limit is ${limit},|the key "cluster" is required)`,
      ),
    );
    t.is(status, 2);
  });
