import { cpSync, mkdtempSync, renameSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { DirLock } from '../../../src/commitlog/open/dir-lock.ts';
import { paths } from '../../../src/commitlog/format/paths.ts';
import { at, flip, makeLog, overwrite, setMark } from '../../commitlog/damage.ts';
import { logOptions, segmentBytes } from '../../commitlog/helpers.ts';
import { flotilla } from '../flotilla.ts';

test('a directory without broker data is a usage error, not corruption', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-log-'));
  t.teardown(() => {
    rmSync(dir, { recursive: true });
  });
  for (const command of ['inspect', 'verify', 'dump']) {
    const run = await flotilla(['log', command, dir]);
    t.is(run.code, 2, command);
    t.regex(run.stderr, /is not a data directory[\s\S]*code {2}USAGE/);
  }
});

test('the commands read the newest generation of a backup', async (t) => {
  const [{ dir }, newer] = [await makeLog(t, logOptions, 3), await makeLog(t, logOptions, 5)];
  cpSync(newer.dir, join(dir, 'generation-2'), { recursive: true });
  const run = await flotilla(['log', 'verify', dir, '--json']);
  t.like(JSON.parse(run.stdout), { lastIndex: 5 });
  t.regex(run.stderr, /reading .*generation-2/);
  rmSync(paths.identity(dir));
  t.like(await flotilla(['log', 'dump', dir]), { code: 0 }, 'generation 1 is deleted');
});

test('an unreadable file is a disk error, not a usage error or corruption', async (t) => {
  const { dir } = await makeLog(t, logOptions, 5);
  for (const path of [paths.identity(dir), paths.floor(dir), paths.segment(dir, 0)]) {
    renameSync(path, `${path}.kept`);
    // No user can follow this link, not even root.
    symlinkSync(path, path);
    for (const command of ['inspect', 'verify', 'dump']) {
      const run = await flotilla(['log', command, dir]);
      t.is(run.code, 5, `${command} ${path}`);
      t.regex(run.stderr, /cannot read .*: ELOOP[\s\S]*code {2}STORAGE_FAILED/);
    }
    rmSync(path);
    renameSync(`${path}.kept`, path);
  }
});

test('every command works on a directory in use, and reports which process uses it', async (t) => {
  const { dir } = await makeLog(t, logOptions, 5);
  const lock = await DirLock.take(dir);
  for (const command of ['inspect', 'verify', 'dump']) {
    const run = await flotilla(['log', command, dir]);
    t.is(run.code, 0, command);
    t.true(
      run.stderr.includes(`is in use: process ${process.pid} on host ${hostname()} has held it since 20`),
    );
    t.false(run.stdout.includes('in use'));
  }
  await lock[Symbol.asyncDispose]();
  t.is((await flotilla(['log', 'inspect', dir])).stderr, '');
});

test('verify distinguishes corruption from a torn last write, in exit code, text and JSON', async (t) => {
  t.timeout(300_000);
  const { dir, batches } = await makeLog(t, logOptions, 30);
  const half = (path: string, byte: number): void => writeFileSync(path, Buffer.alloc(byte, 7));
  const cases: readonly [string, (copy: string) => void, number, string, RegExp][] = [
    ['nothing', () => undefined, 0, 'normal', /normal: the log is not damaged/],
    ['a record', (copy) => flip(copy, at(batches, 2).offset + 500), 4, 'corrupt', /entry 3: record checksum/],
    [
      'a header',
      (copy) => flip(copy, at(batches, 20).offset + 20),
      4,
      'corrupt',
      /entry 21: header checksum/,
    ],
    ['a footer', (copy) => flip(copy, segmentBytes - 20), 4, 'normal', /footer does not match/],
    [
      'bytes behind the batches',
      (copy) => flip(copy, segmentBytes - 70),
      4,
      'corrupt',
      /after the last batch/,
    ],
    [
      'a segment',
      (copy) => rmSync(paths.segment(copy, segmentBytes)),
      4,
      'corrupt',
      /preceding segment is missing/,
    ],
    ['a segment cut', (copy) => truncateSync(paths.segment(copy, 0), 3000), 4, 'corrupt', /entry 1:|flushed/],
    [
      'the last segment',
      (copy) => rmSync(paths.segment(copy, 2 * segmentBytes)),
      4,
      'corrupt',
      /entries up to 30 were flushed/,
    ],
    [
      'a torn tail',
      (copy) => {
        setMark(copy, batches, 28);
        overwrite(copy, at(batches, 29).offset + 100, Buffer.alloc(500));
      },
      0,
      'torn',
      /no acknowledged message is lost/,
    ],
    ['the flush mark', (copy) => half(paths.flushMark(copy), 1024), 4, 'normal', /neither copy of flushMark/],
    ['the hard state', (copy) => half(paths.hardState(copy), 1024), 4, 'normal', /neither copy of hardState/],
  ];
  for (const [what, damage, code, verdict, words] of cases) {
    const copy = mkdtempSync(join(tmpdir(), 'flotilla-log-'));
    t.teardown(() => rmSync(copy, { recursive: true }));
    cpSync(dir, copy, { recursive: true });
    damage(copy);
    const plain = await flotilla(['log', 'verify', copy]);
    t.is(plain.code, code, `${what}: ${plain.stdout}${plain.stderr}`);
    t.regex(plain.stdout, words, what);
    t.is(plain.stderr === '', code === 0, what);
    const json = await flotilla(['log', 'verify', copy, '--json']);
    t.is(json.code, code);
    t.like(JSON.parse(json.stdout), { verdict, damaged: code === 4 }, what);
  }
  for (const [what, path] of Object.entries({ floor: paths.floor(dir), identity: paths.identity(dir) })) {
    half(path, 8192);
    const run = await flotilla(['log', 'verify', dir]);
    t.is(run.code, 4, what);
    t.regex(run.stderr, /code {2}CHECK_FAILED/);
  }
});
