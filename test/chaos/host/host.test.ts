import { spawn, spawnSync } from 'node:child_process';
import { appendFile, writeFile } from 'node:fs/promises';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { ChaosHost } from '../../../chaos/host/chaos-host.ts';
import { HostError } from '../../../chaos/host/exec.ts';
import { HostLayout } from '../../../chaos/host/layout.ts';
import { probeLink } from '../../../chaos/host/network/probe-link.ts';
import { hasEnded, processState } from '../../../chaos/host/process/process-table.ts';
import { StubProcess, script } from './stub-process.ts';
import { hostTest } from './support.ts';

const faults = ['isolate', 'power-cut'] as const;
const diskBytes = 16 << 20;

/** Lists the host's resources that have this prefix. */
function traces({ namePrefix, folder }: HostLayout): readonly string[] {
  const output = (tool: string, ...args: string[]): string =>
    spawnSync(tool, args, { encoding: 'utf8' }).stdout;
  const lines = [
    output('ip', 'netns', 'list'),
    output('losetup', '-a'),
    readFileSync('/proc/self/mounts', 'utf8'),
  ];
  const found = lines
    .flatMap((text) => text.split('\n'))
    .filter((line) => line.includes(namePrefix) || line.includes(folder));
  return existsSync(folder) ? [...found, folder] : found;
}

hostTest('a host has a network and a disk per broker, and leaves nothing behind', faults, async (t) => {
  const host = new ChaosHost('thost', ['b0', 'b1']);
  {
    await using _ = await host.create({ diskBytes, waitMs: 50_000 });
    const { responses } = await probeLink(
      host.network,
      { from: 'b0', to: 'b1' },
      { count: 1, timeoutMs: 1000 },
    );
    t.is(responses, 1);
    await writeFile(join(host.disk('b0').mountPoint, 'own'), '');
    t.false(existsSync(join(host.disk('b1').mountPoint, 'own')));
    t.notRegex(spawnSync('ip', ['-o', 'addr'], { encoding: 'utf8' }).stdout, /10\.213\./u, 'outside');
    t.true(traces(host.layout).length >= 8);
  }
  t.deepEqual(traces(host.layout), []);
});

hostTest("two runs can't use one prefix at the same time", faults, async (t) => {
  const host = new ChaosHost('thost', ['b0']);
  await using _ = await host.create({ diskBytes, waitMs: 50_000 });
  const before = traces(host.layout);
  const second = new ChaosHost('thost', ['b0']);
  await t.throwsAsync(second.create({ diskBytes }), {
    instanceOf: HostError,
    message: /another run uses the prefix thost/u,
  });
  t.deepEqual(traces(host.layout), before);
});

hostTest('a host removes what a killed run left, and nothing else', faults, async (t) => {
  const run = await StubProcess.run(t, 'run', { command: [...script('abandon'), 'thost'] });
  const left = Number(run.lines[0]);
  await run.kill();
  t.false(hasEnded(left));

  const stranger = spawn('sleep', ['60'], { stdio: 'ignore' });
  t.teardown(() => stranger.kill('SIGKILL'));
  const host = new ChaosHost('thost', ['b0']);
  // Recorded when the id belonged to another process, which started at another time.
  await appendFile(host.layout.processFile, `${stranger.pid} 1\n`);
  {
    await using _ = await host.create({ diskBytes, waitMs: 50_000 });
    t.true(hasEnded(left));
    t.false(existsSync(host.layout.processFile));
  }
  t.deepEqual(traces(host.layout), []);
  t.is(processState(stranger.pid ?? 0)?.state, 'S');
});

test('a prefix that could be read as another name is refused', (t) => {
  for (const prefix of ['', 'a-b', '../x', 'UPPER', 'x'.repeat(17)]) {
    t.throws(() => new HostLayout(prefix, ['b0']), { instanceOf: RangeError });
  }
  const layout = new HostLayout('p1', ['b0', 'b1']);
  t.is(layout.namespace('b1'), 'flotilla-p1-b1');
  t.not(layout.address('b0'), layout.address('b1'));
  t.throws(() => layout.address('b2'), { instanceOf: RangeError });
});
