import { spawn, spawnSync, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  constants,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { nodeFlags } from '../../../src/local-cluster/process.ts';
import { freePort } from '../../support/free-port.ts';

const MAIN = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url));
const { O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
const dir = mkdtempSync(join(tmpdir(), 'flotilla-output-'));
test.after.always(() => rmSync(dir, { recursive: true, force: true }));

/** A command line, and the admin address of its process. */
interface Plan {
  readonly words: readonly string[];
  readonly admin: string;
  readonly listen: string;
}

interface Running {
  readonly pid: number;
  readonly admin: string;
  /** Its exit code; undefined while it runs. */
  code(): number | null | undefined;
}

async function plan(what: 'broker' | 'namesrv'): Promise<Plan> {
  const [listen, admin] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const common = ['--cluster', 'test', '--listen', listen, '--admin-listen', admin];
  const place = ['--data-dir', join(dir, `data-${listen}`), '--peer-listen', `127.0.0.1:${await freePort()}`];
  const broker = ['--group', 'g0', '--name', 'b0', ...place, '--member', `b0=127.0.0.1:1,${listen}`];
  const words = [
    process.execPath,
    ...nodeFlags,
    MAIN,
    what,
    'start',
    ...common,
    ...(what === 'broker' ? broker : []),
  ];
  return { words, admin, listen };
}

function run({ words, admin }: Plan, stdio: StdioOptions): Running {
  const [command = '', ...args] = words;
  const child = spawn(command, args, { stdio });
  return { pid: child.pid ?? 0, admin, code: () => child.exitCode ?? undefined };
}

async function until(condition: () => boolean | Promise<boolean>, limitMs = 30_000): Promise<boolean> {
  const deadline = performance.now() + limitMs;
  while (performance.now() < deadline) {
    if (await condition()) return true;
    await setTimeout(50);
  }
  return false;
}

async function isReady({ admin }: Pick<Running, 'admin'>): Promise<boolean> {
  const signal = AbortSignal.timeout(1000);
  return fetch(`http://${admin}/readyz`, { signal }).then(
    ({ ok }) => ok,
    () => false,
  );
}

/** Checks that a service answers before and after more log lines, and stops with exit code 0. */
async function works(t: ExecutionContext, process_: Running, fault?: () => void): Promise<void> {
  try {
    t.true(await until(() => isReady(process_)), 'it starts');
    fault?.();
    for (let line = 0; line < 3; line += 1) {
      process.kill(process_.pid, 'SIGHUP');
      await setTimeout(20);
    }
    t.true(await isReady(process_), 'the process keeps running after it logs');
    process.kill(process_.pid, 'SIGTERM');
    t.true(await until(() => process_.code() !== undefined, 15_000), 'SIGTERM ends it');
    t.is(process_.code(), 0);
  } finally {
    if (process_.code() === undefined) process.kill(process_.pid, 'SIGKILL');
  }
}

/** Opens a full pipe with a reader that does not read. */
function fullPipe(name: string): { reader: number; writer: number } {
  const path = join(dir, name);
  spawnSync('mkfifo', [path]);
  const reader = openSync(path, O_RDONLY | O_NONBLOCK);
  const filler = openSync(path, O_WRONLY | O_NONBLOCK);
  const block = Buffer.alloc(4096, '-');
  try {
    for (;;) writeSync(filler, block);
  } catch {
    closeSync(filler);
  }
  return { reader, writer: openSync(path, O_WRONLY) };
}

function readAll(fd: number): string {
  const buffer = Buffer.alloc(1 << 20);
  let text = '';
  try {
    for (;;) {
      const length = readSync(fd, buffer);
      if (length === 0) return text;
      text += buffer.toString('utf8', 0, length);
    }
  } catch {
    return text;
  }
}

/**
 * Runs the service on a terminal of its own.
 * @param before shell words; `$PPID` is the terminal
 */
async function onTerminal({ words, admin }: Plan, before: string): Promise<Running & { terminal: number }> {
  const name = join(dir, `terminal-${admin}`);
  const shell = `trap '' HUP; ${before}; ${words.join(' ')} & echo $! > ${name}.pid; wait $!; echo $? > ${name}.code`;
  const terminal = spawn('script', ['-qc', shell, '/dev/null'], { stdio: ['pipe', 'ignore', 'ignore'] });
  const read = (part: string): string =>
    existsSync(`${name}.${part}`) ? readFileSync(`${name}.${part}`, 'utf8').trim() : '';
  await until(() => read('pid') !== '');
  const code = (): number | undefined => (read('code') === '' ? undefined : Number(read('code')));
  return { pid: Number(read('pid')), admin, code, terminal: terminal.pid ?? 0 };
}

test.serial('a full disk on stdout and stderr does not stop a broker', async (t) => {
  const full = openSync('/dev/full', 'w');
  await works(t, run(await plan('broker'), ['ignore', full, full]));
  closeSync(full);
});

test.serial('a NameServer works without stdout and stderr', async (t) => {
  const { words, ...rest } = await plan('namesrv');
  await works(t, run({ words: ['sh', '-c', 'exec "$@" >&- 2>&-', 'sh', ...words], ...rest }, 'ignore'));
});

test.serial(
  'an unread pipe blocks nothing, and the log reports the lost lines once it is read again',
  async (t) => {
    const { reader, writer } = fullPipe('unread');
    const service = run(await plan('namesrv'), ['ignore', writer, writer]);
    closeSync(writer);
    let text = '';
    await works(t, service, () => (text = readAll(reader)));
    text += readAll(reader);
    closeSync(reader);
    t.regex(text, /-\{"level":30,.*"msg":"namesrv started"\}\n/);
    t.regex(text, /"msg":"namesrv stopped"\}\n$/);
  },
);

test.serial('a pipe without a reader does not stop a service', async (t) => {
  const { reader, writer } = fullPipe('abandoned');
  const service = run(await plan('namesrv'), ['ignore', writer, writer]);
  closeSync(writer);
  await works(t, service, () => closeSync(reader));
});

test.serial('a service keeps running when its terminal is closed', async (t) => {
  const service = await onTerminal(await plan('namesrv'), ':');
  await works(t, service, () => process.kill(service.terminal, 'SIGKILL'));
});

test.serial('a blocked terminal (Ctrl-S) does not stop a service', async (t) => {
  const service = await onTerminal(await plan('namesrv'), 'kill -STOP $PPID; timeout 0.5 cat /dev/zero');
  try {
    await works(t, service);
  } finally {
    process.kill(service.terminal, 'SIGKILL');
  }
});

test.serial('a service writes its exit reason to stderr if stdout is blocked', async (t) => {
  const { listen, words } = await plan('namesrv');
  const holder = run({ words, admin: '', listen }, 'ignore');
  const { reader, writer } = fullPipe('silent');
  const full = openSync('/dev/full', 'w');
  try {
    for (const stdout of [full, writer]) {
      const second = await plan('namesrv');
      const [command = '', ...args] = second.words.map((word) => (word === second.listen ? listen : word));
      t.true(await until(() => isReady({ admin: words[words.indexOf('--admin-listen') + 1] ?? '' })));
      const child = spawn(command, args, { stdio: ['ignore', stdout, 'pipe'] });
      const text: string[] = [];
      child.stderr?.setEncoding('utf8').on('data', (chunk: string) => text.push(chunk));
      await once(child, 'close');
      t.is(child.exitCode, 1);
      t.regex(text.join(''), /^\{"level":60,.*"code":"PORT_IN_USE".*\}\n$/);
    }
  } finally {
    process.kill(holder.pid, 'SIGKILL');
    for (const fd of [reader, writer, full]) closeSync(fd);
  }
});

test.serial('a command that cannot write its output reports that and exits 1', (t) => {
  const full = openSync('/dev/full', 'w');
  const result = spawnSync(process.execPath, [...nodeFlags, MAIN, 'errors', 'ls'], {
    stdio: ['ignore', full, 'pipe'],
  });
  t.is(result.status, 1);
  t.regex(result.stderr.toString(), /^error: cannot write the output\n {2}why {3}ENOSPC[^]*OUTPUT_FAILED/);
  const silent = spawnSync(process.execPath, [...nodeFlags, MAIN, 'errors', 'lss'], {
    stdio: ['ignore', full, full],
  });
  t.is(silent.status, 2, 'the exit code of wrong usage does not depend on stderr');
  closeSync(full);
});

test.serial('a local cluster stops cleanly when its terminal is closed', async (t) => {
  const temporary = mkdtempSync(join(dir, 'dev-'));
  const full = openSync('/dev/full', 'w');
  const dev = spawn(process.execPath, [...nodeFlags, MAIN, 'dev', '--brokers', '1'], {
    stdio: ['ignore', full, full],
    env: { ...process.env, TMPDIR: temporary, XDG_CONFIG_HOME: join(dir, 'config') },
  });
  closeSync(full);
  const exited = once(dev, 'exit');
  t.true(await until(() => readdirSync(temporary).length > 0));
  for (let times = 0; times < 2; times += 1) dev.kill('SIGHUP');
  await exited;
  t.deepEqual([dev.exitCode, dev.signalCode], [1, null]);
  t.deepEqual(readdirSync(temporary), []);
});
