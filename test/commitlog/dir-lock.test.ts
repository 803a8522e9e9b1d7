import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { DirLock } from '../../src/commitlog/open/dir-lock.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { isLinux } from '../support/platform.ts';
import { tempDir } from './helpers.ts';

const program = fileURLToPath(new URL('./lock-holder.js', import.meta.url));
/** Separate process ids and host name, as in a container. Whether this works depends on the permissions of the test user. */
const container = ['--user', '--map-root-user', '--pid', '--fork', '--kill-child', '--mount-proc', '--uts'];
const hasContainers = spawnSync('unshare', [...container, 'true']).status === 0;

interface Contender {
  readonly child: ChildProcess;
  /** The output of the process. */
  readonly output: string;
}

async function take(t: ExecutionContext, command: string, ...args: string[]): Promise<Contender> {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  t.teardown(() => child.kill('SIGKILL'));
  for await (const output of createInterface({ input: child.stdout })) return { child, output };
  throw new Error('the process printed nothing');
}

/** Another process of this machine. */
function lockLocally(t: ExecutionContext, dir: string): Promise<Contender> {
  return take(t, process.execPath, program, dir);
}

function lockInContainer(t: ExecutionContext, host: string, dir: string): Promise<Contender> {
  const command = `hostname ${host} && exec "$@"`;
  return take(t, 'unshare', ...container, 'sh', '-c', command, 'sh', process.execPath, program, dir);
}

async function kill({ child }: Contender): Promise<void> {
  // Do not wait for `exit`, because `unshare` exits before the process in its container does.
  const closed = once(child, 'close');
  child.stdout?.resume();
  child.kill('SIGKILL');
  await closed;
}

test('the error for a second process names the process that holds the directory, its host and its start time', async (t) => {
  const dir = tempDir(t);
  const holder = await lockLocally(t, dir);
  t.is(holder.output, `taken ${holder.child.pid}`);
  const { output } = await lockLocally(t, dir);
  t.regex(output, /^DATA_DIR_IN_USE /);
  t.true(output.includes(`process ${holder.child.pid} on host ${hostname()} has held it since 20`), output);
  await t.throwsAsync(DirLock.take(dir), { code: 'DATA_DIR_IN_USE' });
  await kill(holder);
  const lock = await DirLock.take(dir);
  await lock[Symbol.asyncDispose]();
});

(isLinux ? test : test.skip)(
  'a process of another host holds the directory too, whatever runs under its pid here',
  async (t) => {
    const dir = tempDir(t);
    const holder = await lockLocally(t, dir);
    // A holder on another machine appears with a foreign boot id and a pid that is meaningless here.
    const elsewhere = {
      pid: 7,
      started: '1',
      boot: 'another',
      host: 'broker-b',
      since: '2026-01-02T03:04:05Z',
    };
    writeFileSync(paths.lock(dir), JSON.stringify(elsewhere));
    await t.throwsAsync(DirLock.take(dir), {
      code: 'DATA_DIR_IN_USE',
      message: /process 7 on host broker-b has held it since 2026-01-02T03:04:05Z/,
    });
    await kill(holder);
    // The pid and start time now match a live process.
    const { pid } = process;
    const started = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')[21];
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    writeFileSync(paths.lock(dir), JSON.stringify({ ...elsewhere, pid, started, boot }));
    const lock = await DirLock.take(dir);
    await lock[Symbol.asyncDispose]();
  },
);

(hasContainers ? test : test.skip)('two containers with one volume: one has it', async (t) => {
  const dir = tempDir(t);
  const holder = await lockInContainer(t, 'broker-a', dir);
  t.is(holder.output, 'taken 1');
  const { output } = await lockInContainer(t, 'broker-b', dir);
  t.regex(output, /^DATA_DIR_IN_USE .*process 1 on host broker-a has held it since/);
  t.regex((await lockLocally(t, dir)).output, /^DATA_DIR_IN_USE .*process 1 on host broker-a/);
  await kill(holder);
  t.is((await lockInContainer(t, 'broker-b', dir)).output, 'taken 1');
});

(isLinux ? test : test.skip)(
  'a program that knows the holder file alone keeps others out, and is kept out',
  async (t) => {
    const dir = tempDir(t);
    const { pid } = process;
    const started = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')[21];
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    writeFileSync(paths.lock(dir), JSON.stringify({ pid, started, boot }));
    const { output } = await lockLocally(t, dir);
    t.regex(output, new RegExp(`^DATA_DIR_IN_USE .*process ${pid} on this host holds it`));
    writeFileSync(paths.lock(dir), JSON.stringify({ pid, started: '1', boot }));
    await using _ = await DirLock.take(dir);
    t.like(JSON.parse(readFileSync(paths.lock(dir), 'utf8')), { pid, started, boot });
  },
);

test('a second attempt by the holder does not release its lock', async (t) => {
  const dir = tempDir(t);
  await using _ = await DirLock.take(dir);
  await t.throwsAsync(DirLock.take(`${dir}/../${dir.split('/').at(-1)}`), { code: 'DATA_DIR_IN_USE' });
  t.regex((await lockLocally(t, dir)).output, /^DATA_DIR_IN_USE /);
});

test('damaged lock files do not prevent locking', async (t) => {
  const dir = tempDir(t);
  await (await DirLock.take(dir))[Symbol.asyncDispose]();
  for (const name of readdirSync(paths.kernelLock(dir))) {
    if (name === 'LOCK') continue;
    writeFileSync(join(paths.kernelLock(dir), name), 'x');
    await using _ = await DirLock.take(dir);
    t.regex((await lockLocally(t, dir)).output, /^DATA_DIR_IN_USE /, name);
  }
});

test('a directory that cannot be locked gives a clear error', async (t) => {
  const dir = tempDir(t);
  // This represents any file system error. Permissions would not work, because root ignores them.
  mkdirSync(join(paths.kernelLock(dir), 'LOCK'), { recursive: true });
  const before = readdirSync(dir);
  await t.throwsAsync(DirLock.take(dir), { code: 'STORAGE_FAILED', message: /cannot be locked/ });
  t.deepEqual(readdirSync(dir), before);
});
