import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { tempDir } from '../../support/temp-dir.ts';
import { startFlotilla } from '../flotilla.ts';

const SERVICE = fileURLToPath(new URL('hanging-service.js', import.meta.url));
const dir = mkdtempSync(join(tmpdir(), 'flotilla-serve-'));
const pipe = join(dir, 'pipe');
spawnSync('mkfifo', [pipe]);
test.after.always(() => rmSync(dir, { recursive: true, force: true }));

/** Sends SIGTERM after the first line, and again after each line in `again`. Returns how the process ended. */
async function stop(hangs: string, again?: RegExp): Promise<{ end: string | number | null; last: string }> {
  const child = spawn(process.execPath, [SERVICE, hangs, pipe], { stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  let last = '';
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (last === '' || again?.test(line) === true) child.kill('SIGTERM');
    last = line;
  });
  await closed;
  return { end: child.exitCode ?? child.signalCode, last };
}

test.serial('a stop that takes too long ends with exit code 1', async (t) => {
  const { end, last } = await stop('nothing but close');
  t.is(end, 1);
  t.regex(last, /"level":60.*did not stop in time/);
});

test.serial('a stop completes even if a disk hangs', async (t) => {
  const { end, last } = await stop('disk');
  // Before Node.js 22.15, only a kill ends a thread that is blocked in a system call.
  t.is(end, 'execve' in process ? 1 : 'SIGKILL');
  t.regex(last, /did not stop in time/);
});

test.serial('a second signal ends a stop at once', async (t) => {
  const { end, last } = await stop('close', /"msg":"test service stopping"/);
  t.is(end, 130);
  t.regex(last, /second request to stop/);
});

test.serial('a service that is still starting can be stopped', async (t) => {
  const { end, last } = await stop('start');
  t.is(end, 0);
  t.regex(last, /stopped while it was starting/);
});

test.serial('dev can be stopped while its cluster is starting, and leaves nothing', async (t) => {
  // These brokers wait to be added to a group, so the cluster never becomes ready.
  const dev = startFlotilla(['dev'], {
    TMPDIR: dir,
    XDG_CONFIG_HOME: tempDir(t),
    FLOTILLA_RAFT__JOIN: 'true',
  });
  const lines: string[] = [];
  dev.stderr.setEncoding('utf8').on('data', (text: string) => lines.push(text));
  dev.stdout.once('data', () => dev.kill('SIGTERM')).resume();
  await once(dev, 'close');
  t.is(dev.exitCode, 0);
  t.regex(lines.join(''), /stopped while the cluster was starting/);
  t.deepEqual(readdirSync(dir), ['pipe']);
});

test.serial('a service can be stopped before it has read its configuration', async (t) => {
  const config = join(dir, 'config');
  spawnSync('mkfifo', [config]);
  const namesrv = startFlotilla(['namesrv', 'start', '--config', config]);
  namesrv.stdout.resume();
  // The open completes when the process starts reading.
  const writing = await open(config, 'w');
  namesrv.kill('SIGTERM');
  await writing.writeFile('cluster: test\nlisten: 127.0.0.1:0\n');
  await writing.close();
  rmSync(config);
  await once(namesrv, 'close');
  t.deepEqual([namesrv.exitCode, namesrv.signalCode], [0, null]);
});
