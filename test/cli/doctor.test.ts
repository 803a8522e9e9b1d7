import { connect } from 'node:net';
import test from 'ava';
import { checkMemory, checkOpenFiles, checkSpace, checkSyncs } from '../../src/cli/doctor/machine.ts';
import { checkClocks } from '../../src/cli/doctor/network.ts';
import { flotilla } from './flotilla.ts';

const gib = 1024 ** 3;

function isReachable(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host);
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
}

test('each limit of the machine that is too low has a remedy', (t) => {
  t.is(checkOpenFiles(Infinity).next, undefined);
  t.regex(checkOpenFiles(1024).next ?? '', /LimitNOFILE/);
  t.is(checkMemory(2 * gib).next, undefined);
  t.regex(checkMemory(gib / 2).next ?? '', /1\.0 GiB/);
  t.is(checkSpace({ freeBytes: 20 * gib, totalBytes: 100 * gib }).next, undefined);
  t.regex(checkSpace({ freeBytes: 5 * gib, totalBytes: 100 * gib }).next ?? '', /free disk space/);
  t.is(checkSyncs([1, 1, 1, 1, 30]).next, undefined);
  t.regex(checkSyncs([1, 1, 30, 30, 30]).next ?? '', /SSD/);
});

test('clocks are compared as precisely as the network allows', (t) => {
  const clock = (name: string, offsetMs: number, errorMs = 1) => ({ name, offsetMs, errorMs });
  t.is(checkClocks([clock('a', 90_000), clock('b', 90_100)]).next, undefined);
  t.is(checkClocks([clock('a', 0, 900), clock('b', 1500, 900)]).next, undefined);
  t.regex(checkClocks([clock('a', 5000), clock('b', 0), clock('c', 10)]).next ?? '', /a is ahead of b/);
});

test('an unresponsive address is a problem, but a machine without a cluster is not', async (t) => {
  const silent = await flotilla(['doctor', '--namesrv', '127.0.0.1:1', '--timeout', '1s', '--json']);
  t.is(silent.code, 4);
  const checks: unknown = JSON.parse(silent.stdout);
  t.true(Array.isArray(checks) && checks.some(({ ok }: { ok: boolean }) => !ok));
  t.regex(silent.stdout, /"127\.0\.0\.1:1 does not respond: [^;]*ECONNREFUSED/);
  const alone = await flotilla(['doctor', '--timeout', '1s']);
  // A developer may be running `flotilla dev` alongside the tests.
  const isAlone = /only this machine is checked/.test(alone.stderr);
  t.is(alone.stdout.includes('127.0.0.1'), !isAlone);
  t.is(isAlone, !(await isReachable('127.0.0.1', 9876)));
  t.is((await flotilla(['doctor', '--data-dir', '/nowhere', '--timeout', '1s'])).code, 2);
});
