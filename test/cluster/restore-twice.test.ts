import { rmSync } from 'node:fs';
import test from 'ava';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { pullMessages, updateOffset } from '../../src/classic-client/requests/consume.ts';
import { connect } from '../../src/client/index.ts';
import { flotilla } from '../cli/flotilla.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';

const topic = 'orders';
const queue = { topic, queueId: 0 };
const session = { clientId: 'device', clean: false, properties: { sessionExpiryInterval: 3600 } };

test('S48 clients miss no new message if one backup is restored twice', async (t) => {
  t.timeout(120_000);
  const cluster = await startInProcess({
    brokers: 1,
    segmentBytes: 1 << 20,
    mqtt: true,
    processes: ['broker-0'],
  });
  t.teardown(() => cluster.stop());
  const [{ name, dataDir, clientAddress, mqttAddress = '' } = t.fail()] = cluster.brokers;
  const backup = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await flotilla(['backup', ...args], { FLOTILLA_NAMESRV: clientAddress });
    t.is(code, 0, stderr);
  };
  await using sdk = await connect({ addresses: clientAddress });
  const classic = new ClassicClient({ timeoutMs: 30_000 });
  t.teardown(() => classic.close());
  await cluster.createTopic({ name: topic, queues: 1 });
  await (await connectClient(t, mqttAddress, session)).mqtt.subscribeAsync('news', { qos: 2 });
  await classic.call(clientAddress, updateOffset('classic', queue, 0));
  const dir = tempDir(t);
  await backup('create', dir);
  await sdk.send(topic, 'lost');
  await backup('create', dir, '--new-generation');

  for (const body of ['first', 'second']) {
    await cluster.kill(name);
    rmSync(dataDir, { recursive: true });
    await backup(
      'restore',
      dir,
      dataDir,
      '--cluster',
      cluster.clusterName,
      '--name',
      name,
      '--generation',
      '1',
      '--yes',
    );
    cluster.restart(name);
    await cluster.leader();
    await sdk.send(topic, body);

    const { nextOffset } = await classic.call(clientAddress, pullMessages('classic', queue, { offset: 1 }));
    const { messages } = await classic.call(
      clientAddress,
      pullMessages('classic', queue, { offset: nextOffset }),
    );
    t.is(messages[0]?.body.toString(), body);
    const reset = { group: 'classic', topic, to: [{ queueId: 0, offset: 1, history: 1 }] };
    await t.throwsAsync(sdk.admin.resetGroup(reset), { code: 'POSITION_INVALID' });
    const device = await connectClient(t, mqttAddress, session);
    await device.mqtt.publishAsync('news', body, { qos: body === 'first' ? 1 : 2 });
    t.regex((await device.take(1)).join(), new RegExp(`${body}$`));
  }
  await backup('create', dir);
  await backup('verify', dir, '--generation', '3');
});
