import { spawn } from 'node:child_process';
import test from 'ava';
import { killStarted, started } from '../../bench/support/child.ts';

test('the started children have exited after killStarted, even if they were paused', async (t) => {
  const child = await started(spawn(process.execPath, ['-e', 'process.stdin.resume()']));
  child.kill('SIGSTOP');
  await killStarted();
  t.is(child.signalCode, 'SIGKILL');
});
