import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'ava';
import { root } from '../tidy/sources.ts';

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
const without = hasPromtool ? '' : ' (no promtool in PATH)';
(hasPromtool ? test : test.skip)(`alerts fire when they should${without}`, (t) => {
  const file = join(root, 'test', 'deploy', 'alerts.yml');
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  t.is(status, 0, stdout + stderr);
});
