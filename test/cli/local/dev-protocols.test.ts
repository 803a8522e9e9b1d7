import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import test from 'ava';
import { planCluster } from '../../../src/local-cluster/plan.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { splitAddress } from '../../../src/net/address.ts';
import { RawClient } from '../../fronts/mqtt/raw-client.ts';
import { StompClient } from '../../fronts/stomp/client.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { within } from '../../support/wait.ts';
import { startFlotilla } from '../flotilla.ts';

class FreePorts extends HeldPorts {
  override hold(preferred = 0): Promise<number> {
    return Promise.resolve(preferred);
  }
}

test('a local cluster prefers the standard ports of its protocols, plus 10 for each further broker', async (t) => {
  const { brokers } = await planCluster(
    { brokers: 3, mqtt: true, stomp: true, wellKnownPorts: true },
    'data',
    new FreePorts(),
  );
  t.deepEqual(
    brokers.map(({ mqttAddress }) => mqttAddress),
    ['127.0.0.1:1883', '127.0.0.1:1893', '127.0.0.1:1903'],
  );
  t.like(brokers[1], { amqpAddress: undefined, stompAddress: '127.0.0.1:61623' });
});

test('a client that waits for a response cannot keep a reserved port from being released', async (t) => {
  await using held = new HeldPorts();
  const port = await held.hold();
  const client = new RawClient(t, `127.0.0.1:${port}`);
  t.deepEqual(await client.closed(), []);
  await held.release([port]);
});

test('dev serves each protocol at the address that it prints, even if port 1883 is taken', async (t) => {
  t.timeout(200_000);
  // If listening fails, another program has taken the port, which serves this test equally well.
  const blocker = createServer((socket) => socket.destroy()).listen(1883, '127.0.0.1');
  await once(blocker, 'listening').catch(() => undefined);
  t.teardown(() => blocker.close());
  const dev = startFlotilla(['dev', '--brokers', '1', '--data-dir', tempDir(t)], {
    XDG_CONFIG_HOME: tempDir(t),
  });
  t.teardown(async () => {
    if (dev.kill('SIGTERM')) await once(dev, 'exit');
  });
  let output = '';
  dev.stdout.on('data', (chunk: Buffer) => (output += String(chunk)));
  await within(90_000, () => output.includes('next:'), 'the cluster runs');
  const addressOf = (protocol: string): string =>
    new RegExp(`^  ${protocol} +(\\S+)$`, 'm').exec(output)?.[1] ?? '';
  const address = addressOf('mqtt');
  t.is(splitAddress(address).host, '127.0.0.1');
  const client = new RawClient(t, address);
  t.like(await client.connect(), { reasonCode: 0 });
  client.send({ cmd: 'publish', topic: 'a', payload: 'b', qos: 1, messageId: 1, dup: false, retain: false });
  t.like(await client.next('puback'), { reasonCode: 0 });
  const stomp = await StompClient.connect(t, addressOf('stomp'));
  await stomp.request('SEND', { destination: '/queue/created-on-use' });
  const amqp = connect(splitAddress(addressOf('amqp')));
  t.teardown(() => void amqp.destroy());
  amqp.write('AMQP\x03\x01\0\0');
  t.regex(String(await once(amqp, 'data')), /^AMQP/);
});
