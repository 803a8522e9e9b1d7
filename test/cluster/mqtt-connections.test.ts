import test, { type ExecutionContext } from 'ava';
import { connect } from '../../src/client/index.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';

const persistent = { clean: false, properties: { sessionExpiryInterval: 600 } } as const;

function addressOf(t: ExecutionContext, broker: LocalBroker | undefined): string {
  return broker?.mqttAddress ?? t.fail('the broker has no MQTT port');
}

test('sessions move between brokers, and outlive a drain and the death of the leader', async (t) => {
  await using cluster = await LocalCluster.start({ brokers: 3, mqtt: true, logLevel: 'silent' });
  const leaderName = await cluster.leader();
  const [drained, survivor] = cluster.brokers.filter(({ name }) => name !== leaderName);
  const leader = cluster.brokers.find(({ name }) => name === leaderName);
  const watcher = await connectClient(t, addressOf(t, survivor));
  await watcher.mqtt.subscribeAsync('status', { qos: 1 });
  const monitor = await connectClient(t, addressOf(t, survivor));
  await monitor.mqtt.subscribeAsync('$SYS/brokers/+/clients/device/+');

  const device = { clientId: 'device', ...persistent };
  const will = (payload: string) => ({ topic: 'status', payload: Buffer.from(payload), qos: 1 }) as const;
  const first = await connectClient(t, addressOf(t, drained), { ...device, will: will('taken over') });
  await first.mqtt.subscribeAsync(Array.from({ length: 2000 }, (_, index) => `entity/${index}`));
  await first.mqtt.subscribeAsync('commands', { qos: 2 });
  const second = await connectClient(t, addressOf(t, leader), { ...device, will: will('broker died') });
  t.true(second.connack.sessionPresent);
  t.is(await first.closed, 0x8e);
  t.deepEqual(await watcher.take(1), ['status taken over']);

  const visitor = await connectClient(t, addressOf(t, drained), { clientId: 'visitor' });
  await using flotilla = await connect({
    addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
  });
  await flotilla.admin.members.drain(drained?.name ?? '');
  t.is(await visitor.closed, 0x9c);

  // These publishes are in flight during the election, which the watcher sees only as a pause.
  second.mqtt.stream.unpipe();
  const commands = Array.from({ length: 2000 }, (_, index) => String(index));
  const published = commands.map((command) => watcher.mqtt.publishAsync('commands', command, { qos: 1 }));
  await published[0];
  await cluster.kill(leaderName);
  await Promise.all(published);
  t.deepEqual(await watcher.take(1), ['status broker died']);
  const third = await connectClient(t, addressOf(t, survivor), device);
  t.true(third.connack.sessionPresent);
  t.deepEqual(
    (await monitor.take(5)).map(
      (line) => `${line.split('/')[2]} ${/"reason":"(\w+)"/.exec(line)?.[1] ?? 'connected'}`,
    ),
    [
      `${drained?.name} connected`,
      `${drained?.name} takeover`,
      `${leaderName} connected`,
      `${leaderName} broker_lost`,
      `${survivor?.name} connected`,
    ],
  );
  t.like(await flotilla.admin.mqtt.lastEvents('visitor'), { lastDisconnect: { reason: 'broker_drained' } });
  t.deepEqual(
    await third.take(commands.length),
    commands.map((command) => `commands ${command}`),
  );
});
