import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { clusterName, startNameServer, until } from '../../namesrv/support.ts';
import { freePort } from '../../support/free-port.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { flotilla, startFlotilla } from '../flotilla.ts';

const timeoutMs = 60_000;

async function startBroker(t: ExecutionContext, initial: object, flags: readonly string[] = []) {
  const dir = tempDir(t);
  const file = join(dir, 'broker.yaml');
  const [listen, peerListen] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const members = [{ name: 'b0', clientAddress: listen, peerAddress: peerListen }];
  const base = {
    cluster: clusterName,
    group: 'g0',
    name: 'b0',
    dataDir: join(dir, 'data'),
    listen,
    peerListen,
    members,
  };
  const edit = (keys: object): void => {
    writeFileSync(`${file}.new`, JSON.stringify({ ...base, commitLog: { segmentBytes: '1MiB' }, ...keys }));
    renameSync(`${file}.new`, file);
  };
  edit(initial);
  const child = startFlotilla(['broker', 'start', '-c', file, ...flags]);
  const closed = once(child, 'close');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await closed;
  });
  let log = '';
  child.stdout.on('data', (chunk) => (log += String(chunk)));
  const logged = (text: string): Promise<void> => until(text, () => log.includes(text), timeoutMs);
  await logged('broker started');
  return { edit, logged };
}

test('a running broker moves to the NameServer that its configuration file names', async (t) => {
  await using old = await startNameServer();
  await using next = await startNameServer();
  const broker = await startBroker(t, { namesrv: [old.address] });
  await until('the first registration', () => old.registry.brokers === 1, timeoutMs);
  broker.edit({ namesrv: [next.address] });
  await until('the move', () => next.registry.brokers === 1 && old.registry.brokers === 0, timeoutMs);
  const { stdout } = await flotilla([
    'cluster',
    'config',
    'b0',
    '--namesrv',
    next.address,
    '--timeout',
    '60s',
    '-o',
    'json',
  ]);
  t.true(stdout.includes(`"${next.address}"`), stdout);
});

test('a mistake in the file is logged, and the broker stays registered', async (t) => {
  await using server = await startNameServer();
  const broker = await startBroker(t, { namesrv: [server.address] });
  broker.edit({ namesvr: [] });
  await broker.logged('the changed configuration file is invalid');
  broker.edit({ namesrv: [], stopTimeout: '99s' });
  await broker.logged('"keys":["namesrv","stopTimeout"]');
  await t.notThrowsAsync(until('the registration', () => server.registry.brokers === 1, timeoutMs));
});

test('a broker warns if a flag overrides the changed list', async (t) => {
  await using server = await startNameServer();
  const broker = await startBroker(t, {}, ['--namesrv', server.address]);
  broker.edit({ namesrv: [`127.0.0.1:${await freePort()}`] });
  await t.notThrowsAsync(broker.logged('a flag or variable overrides it'));
});
