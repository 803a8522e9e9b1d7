import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { mock } from 'node:test';
import test from 'ava';
import { pino } from 'pino';
import { asyncScheduler } from 'rxjs';
import { Broker } from '../../src/broker/broker.ts';
import { HeldPorts } from '../../src/local-cluster/ports.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { splitAddress } from '../../src/net/address.ts';
import { clusterName, identity, report, startNameServer, topics } from '../namesrv/support.ts';
import { tempDir } from '../support/temp-dir.ts';

const silent = pino({ level: 'silent' });
/** Delays NameServer responses by less than the time that a broker waits for them. */
const delayMs = 300;

test('clients reach a broker only when it knows the topics of other broker groups', async (t) => {
  await using nameServer = await startNameServer();
  const others = { role: 'LEADER', topics: topics('payments') } as const;
  nameServer.registry.join(identity('c0', 'g1'), report(1, 'c0', others));
  const slow = createServer((client) => {
    const server = connect(splitAddress(nameServer.address));
    for (const end of [client, server])
      end
        .on('error', () => undefined)
        .on('close', () => {
          client.destroy();
          server.destroy();
        });
    setTimeout(() => client.pipe(server).pipe(client), delayMs);
  }).listen(0, '127.0.0.1');
  await once(slow, 'listening');
  t.teardown(() => slow.close());
  const address = slow.address();
  const namesrv = typeof address === 'object' ? `127.0.0.1:${address?.port ?? 0}` : '';

  await using held = new HeldPorts();
  const ports = [await held.hold(), await held.hold()];
  await held.release(ports);
  const [listen = '', peerListen = ''] = ports.map((port) => `127.0.0.1:${port}`);
  const flags = {
    cluster: clusterName,
    group: 'g0',
    name: 'b0',
    dataDir: join(tempDir(t), 'b0'),
    listen,
    peerListen,
  };
  const members = [`b0=${peerListen},${listen}`];
  // Slow down the timer that limits the broker's wait, because a busy machine adds its own delay.
  const schedule = asyncScheduler.schedule.bind(asyncScheduler);
  const slowSchedule: typeof schedule = (work, ms = 0, state?) => schedule(work, 60 * ms, state);
  const slowed = mock.method(asyncScheduler, 'schedule', slowSchedule);
  const broker = await Broker.start(
    resolveBrokerConfig({
      env: {},
      flags: { ...flags, members, namesrv: [namesrv], 'commitLog.segmentBytes': '16MiB' },
    }),
    silent,
  );
  slowed.mock.restore();
  t.teardown(() => broker.close());
  using admin = new AdminClient({ addresses: [listen] });
  const { groups } = await admin.clusterStatus();
  t.true(groups.some((group) => group.topics.has('payments')));
});
