import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { credentials, status } from '@grpc/grpc-js';
import test from 'ava';
import { resolveNamesrvConfig } from '../../src/config/namesrv-config.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { createHealthService } from '../../src/fronts/grpc/health.ts';
import { createMessagingService } from '../../src/fronts/rocketmq5/messaging-service.ts';
import { NameServer } from '../../src/namesrv/name-server.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { HealthClient, watchHealth } from '../support/health-client.ts';
import { Gateway } from '../../src/gateway/gateway.ts';
import { serveGrpc } from '../support/serve-grpc.ts';

const messaging = 'apache.rocketmq.v2.MessagingService';

test('gRPC health reports the current status and every change, for the process and each service', async (t) => {
  let ready = false;
  const services = [createMessagingService(new Gateway({ backend: new FakeBackend([]) }))];
  const health = createHealthService(systemClock, services, () => ready);
  await using server = await serveGrpc({
    address: '127.0.0.1:0',
    services: [...services, health],
  });
  const client = new HealthClient(`127.0.0.1:${server.port}`, credentials.createInsecure());
  const check = (service: string): Promise<unknown> =>
    new Promise((resolve) => {
      client['Check']?.({ service }, (error: { code: number } | null, response?: { status: string }) =>
        resolve(error?.code ?? response?.status),
      );
    });
  const next = (stream: Readable): Promise<string> =>
    new Promise((resolve) => stream.once('data', ({ status: state }: { status: string }) => resolve(state)));

  t.deepEqual([await check(''), await check(messaging)], ['NOT_SERVING', 'NOT_SERVING']);
  t.is(await check('no.such.Service'), status.NOT_FOUND);
  const [whole, unknown] = [watchHealth(client), watchHealth(client, 'no.such.Service')];
  t.deepEqual(await Promise.all([next(whole), next(unknown)]), ['NOT_SERVING', 'SERVICE_UNKNOWN']);
  ready = true;
  t.is(await next(whole), 'SERVING');
  t.deepEqual([await check(''), await check(messaging)], ['SERVING', 'SERVING']);

  const last = next(whole);
  const ended = Promise.all([once(whole, 'end'), once(unknown, 'end')]);
  await server.close();
  t.is(await last, 'NOT_SERVING', 'a watcher is notified of the shutdown');
  await ended;
  client.close();
});

test('watchers are bounded', async (t) => {
  await using server = await serveGrpc({
    address: '127.0.0.1:0',
    services: [createHealthService(systemClock, [], () => true, { watchersMax: 2 })],
  });
  const client = new HealthClient(`127.0.0.1:${server.port}`, credentials.createInsecure());
  const [first, second] = [watchHealth(client), watchHealth(client)];
  await Promise.all([once(first, 'data'), once(second, 'data')]);
  t.like(await once(watchHealth(client), 'error'), [{ code: status.RESOURCE_EXHAUSTED }]);
  first.on('error', () => undefined);
  second.on('error', () => undefined);
  client.close();
});

test('a NameServer with access control allows only health probes without credentials', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-health-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  writeFileSync(join(dir, 'admin'), `root:${'s'.repeat(32)}`);
  writeFileSync(join(dir, 'key'), '0'.repeat(64));
  const sets = [
    'auth.enabled=true',
    `auth.adminFile=${join(dir, 'admin')}`,
    `auth.secretsKeyFile=${join(dir, 'key')}`,
    'log.level=silent',
  ];
  const flags = { cluster: 'test', listen: '127.0.0.1:0' };
  await using server = await NameServer.start(resolveNamesrvConfig({ env: {}, flags, sets }));
  using admin = new AdminClient({ addresses: [server.address], timeoutMs: 60_000 });
  await t.throwsAsync(admin.listTopics(), { code: 'UNAUTHORIZED' });
  const client = new HealthClient(server.address, credentials.createInsecure());
  t.like(await once(watchHealth(client), 'data'), [{ status: 'SERVING' }]);
  t.like(await once(watchHealth(client, messaging), 'data'), [{ status: 'SERVING' }]);
  client.close();
});
