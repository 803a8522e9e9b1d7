import { existsSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { onInterrupt } from '../../../chaos/cli/interrupt.ts';
import { runOnHost } from '../../../chaos/host/cluster-on-host.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { tempDir } from '../../support/temp-dir.ts';

test.serial('two interrupts at once count as one, and none counts after the end', (t) => {
  const calls: number[] = [];
  const interrupts = onInterrupt((times) => calls.push(times));
  process.emit('SIGINT', 'SIGINT');
  process.emit('SIGINT', 'SIGINT');
  t.deepEqual(calls, [1]);
  interrupts[Symbol.dispose]();
  t.is(process.listenerCount('SIGINT'), 0);
});

test.serial('an interrupted run on its own host ends its command, then removes the host', async (t) => {
  const folder = tempDir(t);
  const ready = join(folder, 'ready');
  let isThere = false;
  const host = {
    launch: () => ['sh', '-c', 'exec "$@"', 'sh'],
    async create() {
      isThere = true;
      return {
        async [Symbol.asyncDispose]() {
          isThere = false;
        },
      };
    },
  };
  const command = `trap 'exit 7' TERM; touch ${ready}; while :; do sleep 0.05; done`;
  const ended = runOnHost(host, ['sh', '-c', command]);
  await waitFor('the command', async () => existsSync(ready), { timeoutMs: 20_000 });
  t.true(isThere);
  process.emit('SIGTERM', 'SIGTERM');
  t.is(await ended, 7);
  t.false(isThere);
  t.is(process.listenerCount('SIGTERM'), 0);
});
