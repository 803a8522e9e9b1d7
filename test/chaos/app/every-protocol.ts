// A test command for the profile `ci`. It asserts which consumers get a forced redelivery.
import assert from 'node:assert/strict';
import { connect as connectTcp } from 'node:net';
import { createInterface } from 'node:readline';
import { connectAsync } from 'mqtt';
import rhea from 'rhea';
import { waitFor } from '../../../chaos/host/wait.ts';
import { classicClient, grpcClient } from '../../../chaos/live/workloads/clients/rocketmq-clients.ts';
import { connect } from '../../../src/client/index.ts';

const variable = (name: string): string => process.env[`FLOTILLA_${name}`] ?? assert.fail(name);
const twice = ['sdk', 'grpc', 'classic', 'jms', 'stomp', 'atomic'];
const once = ['last-attempt', 'rejected'];
const expected = {
  ...Object.fromEntries([...twice, 'qos1', 'shared1'].map((name) => [name, 2])),
  ...Object.fromEntries([...once, 'qos0', 'qos2', 'shared0'].map((name) => [name, 1])),
};
const seen: Record<string, number> = {};
const see = (name: string): void => void (seen[name] = (seen[name] ?? 0) + 1);

const flotilla = await connect();
for (const name of [...twice, ...once, 'results']) await flotilla.admin.createTopic({ name, queues: 1 });
await flotilla.admin.updateGroup({ name: 'last-attempt', maxAttempts: 1 });
for (const name of ['sdk', 'atomic', ...once])
  void flotilla.consumer(name, { group: name }).run(async (message) => {
    see(name);
    if (name === 'atomic') await message.ackAndSend([{ topic: 'results', value: 'done' }]);
    if (name === 'rejected') await message.reject({ reason: 'invalid' });
  });
{
  await using absent = flotilla.consumer('results', { group: 'absent' });
  await absent.receive({ waitMs: 0 });
}

const attempt = {
  broker: { name: 'broker-0', clientAddress: variable('BROKERS') },
  signal: new AbortController().signal,
};
for (const reader of [grpcClient('grpc'), classicClient('classic')])
  void reader.receive(attempt, () => see(reader.name));

rhea
  .connect({ host: variable('AMQP_HOST'), port: Number(variable('AMQP_PORT')) })
  .open_receiver('jms')
  .on('message', () => see('jms'));

const stomp = connectTcp(Number(variable('STOMP_PORT')), variable('STOMP_HOST'));
stomp.write('CONNECT\naccept-version:1.2\nhost:test\n\n\0');
stomp.write('SUBSCRIBE\nid:1\ndestination:stomp\nack:client-individual\n\n\0');
createInterface({ input: stomp }).on('line', (line) => {
  if (!line.startsWith('ack:')) return;
  see('stomp');
  stomp.write(`ACK\nid:${line.slice('ack:'.length)}\n\n\0`);
});

const mqtt = await connectAsync(variable('MQTT_URL'), {
  protocolVersion: 5,
  properties: { receiveMaximum: 1, sessionExpiryInterval: 600 },
});
mqtt.on('message', see);
await mqtt.subscribeAsync({
  qos0: { qos: 0 },
  qos1: { qos: 1 },
  qos2: { qos: 2 },
  '$share/a/shared0': { qos: 0 },
  '$share/b/shared1': { qos: 1 },
});
for (const name of ['qos0', 'qos1', 'qos2', 'shared0', 'shared1'])
  await mqtt.publishAsync(name, 'x', { qos: 2 });
for (const name of [...twice, ...once]) await flotilla.send(name, 'x');

await flotilla.admin.createTopic({ name: 'fifo', type: 'FIFO', queues: 1 });
for (const step of 'abc') await flotilla.send('fifo', step, { messageGroup: 'one' });
let steps = '';
void flotilla.consumer('fifo', { group: 'fifo' }).run(({ value }) => void (steps += value.toString()));

await waitFor(
  () => `all deliveries after ${JSON.stringify(seen)} and ${steps}`,
  async () =>
    Object.entries(expected).every(([name, times]) => (seen[name] ?? 0) >= times) &&
    steps.length >= 6 &&
    (await flotilla.admin.groups()).every(({ group, lag }) => lag === 0 || /^(absent|chaos-)/u.test(group)),
  { timeoutMs: 30_000, everyMs: 250 },
);
assert.deepEqual(seen, expected);
// A redelivery may restart the message group, but must not skip a message.
assert.match(steps, /^a(?!.*ac).*c$/u);
process.exit(0);
