/** Plays a role from catalog.ts with MQTT.js. */
import { createInterface } from 'node:readline';
import { connect } from 'mqtt';

const [kind, port, version, level, clientId = '', topic = ''] = process.argv.slice(2);
const qos = level === '0' ? 0 : level === '1' ? 1 : 2;
const client = connect(`mqtt://127.0.0.1:${port}`, {
  clientId,
  clean: false,
  resubscribe: false,
  ...(version === '5' && { protocolVersion: 5, properties: { sessionExpiryInterval: 600 } }),
});
client.on('error', (error) => process.stderr.write(`${error.message}\n`));
if (kind === 'sub') {
  client.on('message', (_name, payload) => process.stdout.write(`${payload.toString()}\n`));
  client.on('connect', ({ sessionPresent }) => {
    if (!sessionPresent) client.subscribe(topic, { qos });
  });
} else {
  // MQTT.js sends its stored messages one by one before it emits `connect`. It keeps a publish from that period only in a volatile
  // queue, and fails it if the connection closes, so this program publishes only after `connect`.
  const connected = (): Promise<unknown> => new Promise((resolve) => client.once('connect', resolve));
  let ready = connected();
  client.on('close', () => void (ready = connected()));
  const acknowledged: Promise<unknown>[] = [];
  for await (const line of createInterface({ input: process.stdin })) {
    await ready;
    acknowledged.push(client.publishAsync(topic, line, { qos }));
  }
  await Promise.all(acknowledged);
  await client.endAsync();
}
