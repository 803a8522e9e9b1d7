// Needs real processes, because only another process can write while `catchUp` blocks this one.
import { execFileSync, spawn } from 'node:child_process';
import { closeSync, constants, openSync, writeFileSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import test from 'ava';
import { Link, method } from '../../../src/broker/workers/link/link.ts';
import { heartbeat, machineMs } from '../../../src/broker/workers/link/protocol.ts';
import { CoreConnection, staleMs } from '../../../src/broker/workers/worker/core-connection.ts';
import { tempDir } from '../../support/temp-dir.ts';

const showUser = method<[name: string]>('showUser');

function update(user: string, sentMs: number): Buffer {
  const socket = new PassThrough();
  const link = new Link(socket);
  socket.pause();
  link.notify(showUser, user);
  link.notify(heartbeat, sentMs);
  const bytes: unknown = socket.removeAllListeners('data').read();
  return Buffer.isBuffer(bytes) ? bytes : Buffer.alloc(0);
}

test('a worker that has missed updates blocks until it is current', (t) => {
  const dir = tempDir(t);
  const [pipe, later] = [join(dir, 'pipe'), join(dir, 'later')];
  execFileSync('mkfifo', [pipe]);
  const descriptor = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const writer = openSync(pipe, constants.O_WRONLY);
  const socket = new Socket({ fd: descriptor, writable: false });
  t.teardown(() => {
    socket.removeAllListeners('close').destroy();
    closeSync(writer);
  });
  const core = new CoreConnection(socket, descriptor, () => t.fail('the core has not ended'));
  let user = '';
  core.link.follow(showUser, (name) => void (user = name));
  writeSync(writer, update('outdated', machineMs() - 2 * staleMs));
  writeFileSync(later, update('current', machineMs() + 60_000));
  spawn('sh', ['-c', 'sleep 0.1; cat "$0"', later], { stdio: ['ignore', writer, 'inherit'] });
  core.catchUp();
  t.is(user, 'current');
});
