/** Authentication, revocation and TLS in a broker with two real workers. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import test from 'ava';
import { pino } from 'pino';
import { replaceFile, testAuthority, writeIdentity } from '../../../chaos/host/certificates.ts';
import { workerTimes } from '../../../src/broker/workers/core/pool.ts';
import { heartbeatMs } from '../../../src/broker/workers/link/protocol.ts';
import { connect } from '../../../src/client/index.ts';
import { splitAddress } from '../../../src/net/address.ts';
import { root, sharedBroker } from '../../fronts/broker.ts';
import { classic } from '../../fronts/matrix/drivers/classic.ts';
import { waitMs } from '../../fronts/matrix/drivers/driver.ts';
import { grpc } from '../../fronts/matrix/drivers/grpc.ts';
import { mqtt } from '../../fronts/matrix/drivers/mqtt.ts';
import { Fixture } from '../../fronts/matrix/fixture.ts';
import { within } from '../../support/wait.ts';

const dir = mkdtempSync(join(tmpdir(), 'flotilla-workers-'));
test.after.always(() => rmSync(dir, { recursive: true }));
const authority = testAuthority();
const { certFile, keyFile } = writeIdentity(dir, 'server', authority.issue('first'), authority);
const tls = { ca: authority.cert };
const lines: string[] = [];
const broker = sharedBroker({
  hasUsers: true,
  mqtt: true,
  logger: pino({ level: 'info' }, { write: (line) => void lines.push(line) }),
  sets: ['gateway.workers=2', `tls.certFile=${certFile}`, `tls.keyFile=${keyFile}`],
});
const drivers = Object.entries({ grpc, classic, mqtt });
const body = Buffer.from('x');
/** Matches every error except the timeout of a wait. */
const refusal = { message: /^(?!not within)/u };

const logged = (pattern: RegExp): readonly string[] => lines.filter((line) => pattern.test(line));
/** The process ids of all workers that have started, oldest first. */
const workerPids = (): readonly number[] =>
  lines.flatMap((line) => /"workerPid":(\d+)/.exec(line)?.[1] ?? []).map(Number);
/** Each connection goes to the worker with the fewest, so this many reach both. */
const several = <T>(open: () => Promise<T>): Promise<T[]> => Promise.all(Array.from({ length: 6 }, open));

async function servedCertificate(): Promise<string | undefined> {
  const socket = connectTls({ ...splitAddress((await broker()).clientAddress), ...tls });
  try {
    await once(socket, 'secureConnect');
    return socket.getPeerX509Certificate()?.fingerprint256;
  } finally {
    socket.destroy();
  }
}

for (const [name, driver] of drivers)
  test.serial(`${name}: a new user works at once, and its deletion disconnects its clients`, async (t) => {
    const fixture = await Fixture.create(t, await broker(), { name, driver });
    const peers = await several(() => fixture.subscribe(fixture.alice, 'private', { tls }));
    const other = await fixture.subscribe(fixture.bob, 'private', { tls });
    await Promise.all(peers.map((peer) => peer.send(body)));
    await fixture.admin.users.delete(fixture.alice);
    await within(waitMs, () => peers.every((peer) => peer.hasEnded()), 'the workers disconnect the clients');
    for (const peer of peers) await t.throwsAsync(peer.send(body), refusal);
    await other.send(body);
  });

test.serial(
  'a deleted device is disconnected, and the audit log names a device with a wrong password',
  async (t) => {
    const fixture = await Fixture.create(t, await broker(), { name: 'mqtt', driver: mqtt });
    const { admin, alice } = fixture;
    await admin.users.importDevices(
      alice,
      ['gone', 'kept'].map((name) => ({ name, password: root.secretKey })),
    );
    const gone = await several(() => fixture.connect('gone', { tls }));
    const kept = await fixture.connect('kept', { tls });
    await admin.users.deleteDevices(alice, ['gone']);
    await within(waitMs, () => gone.every((peer) => peer.hasEnded()), 'the workers disconnect the device');
    await t.throwsAsync(fixture.connect('gone'), refusal);
    await kept.send(body);
    await t.throwsAsync(fixture.connect('kept', { secretKey: 'wrong' }), refusal);
    const record = new RegExp(`"user":"${alice}/kept".*"address":"127.0.0.1".*audit: login`);
    await within(waitMs, () => logged(record).length > 0, 'the failed login is recorded');
  },
);

test.serial(
  "a renewed certificate reaches the workers, and a restarted worker has the core's keys",
  async (t) => {
    const running = await broker();
    const renewed = authority.issue('second');
    const expected = new Set([new X509Certificate(renewed.cert).fingerprint256]);
    writeIdentity(dir, 'server', renewed, authority);
    await within(waitMs, () => logged(/TLS files changed and are in use/).length > 0, 'the broker reloads');
    t.deepEqual(new Set(await several(servedCertificate)), expected);

    replaceFile(certFile, 'half a certificate');
    for (const file of ['admin.key', 'secrets.key']) rmSync(join(running.dataDir, '..', file));
    for (const pid of workerPids().slice(0, 1)) process.kill(pid, 'SIGKILL');
    await within(waitMs, () => workerPids().length === 3, 'the worker restarts');
    const fixture = await Fixture.create(t, running, { name: 'mqtt', driver: mqtt });
    for (const user of [root.accessKey, fixture.alice]) await several(() => fixture.connect(user, { tls }));
    t.deepEqual(new Set(await several(servedCertificate)), expected);
    t.is(logged(/TLS files changed and are in use/).length, 1);
  },
);

test.serial(
  'a worker that was stopped during a revocation serves nothing for that user afterwards',
  async (t) => {
    const running = await broker();
    const clients = await Promise.all(
      drivers.map(async ([name, driver]) => {
        const fixture = await Fixture.create(t, running, { name, driver });
        const peer = await fixture.connect(fixture.alice, { tls });
        await peer.send(body);
        return { fixture, peer };
      }),
    );
    const pids = workerPids().slice(1);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    // These requests reach the workers before the revocation does.
    const sends = Promise.allSettled(clients.map(({ peer }) => peer.send(body)));
    try {
      // The core serves new connections itself once it has counted enough heartbeats without a report.
      for (let ms = 0; ms < workerTimes.unresponsiveMs + 3 * heartbeatMs; ms += heartbeatMs)
        await sleep(heartbeatMs);
      await using inCore = await connect({ addresses: running.clientAddress, credentials: root });
      await Promise.all(clients.map(({ fixture }) => inCore.admin.users.delete(fixture.alice)));
    } finally {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    }
    t.deepEqual(
      (await sends).map(({ status }) => status),
      ['rejected', 'rejected', 'rejected'],
    );
    t.is(logged(/a gateway worker ended/).length, 1, 'the stopped workers have survived');
  },
);
