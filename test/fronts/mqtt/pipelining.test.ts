import test from 'ava';
import type { Packet } from 'mqtt-packet';
import { within } from '../../support/wait.ts';
import { RawClient, startMqttBroker } from './support.ts';

const subscribe = (messageId: number, ...filters: string[]): Packet => ({
  cmd: 'subscribe',
  messageId,
  subscriptions: filters.map((topic) => ({ topic, qos: 0 })),
});
const unsubscribe = (messageId: number, ...unsubscriptions: string[]): Packet => ({
  cmd: 'unsubscribe',
  messageId,
  unsubscriptions,
});
const publish = (topic: string, qos: 0 | 1): Packet => ({
  cmd: 'publish',
  topic,
  payload: 'x',
  qos,
  messageId: 99,
  dup: false,
  retain: true,
});

test('pipelined subscription changes are batched, keep their order, and outlast their connection', async (t) => {
  const { mqttAddress, flotilla } = await startMqttBroker(t);
  const client = new RawClient(t, mqttAddress);
  await client.connect({ clientId: 'home', properties: { sessionExpiryInterval: 600 } });
  client.send(publish('a', 1));
  await client.next('puback');
  client.send(
    subscribe(1, 'a'),
    subscribe(2, '#/invalid', 'b'),
    subscribe(3, 'a'),
    unsubscribe(4, 'a', 'c'),
    unsubscribe(5, 'b'),
    subscribe(6, 'b'),
    publish('a', 0),
    publish('b', 0),
  );
  for (const expected of [
    { cmd: 'suback', messageId: 1, granted: [0] },
    // Without batching, the retained message would precede this SUBACK.
    { cmd: 'suback', messageId: 2, granted: [0x8f, 0] },
    { topic: 'a', retain: true },
    { cmd: 'suback', messageId: 3, granted: [0] },
    { topic: 'a', retain: true },
    { cmd: 'unsuback', messageId: 4, granted: [0, 0x11] },
    { cmd: 'unsuback', messageId: 5, granted: [0] },
    { cmd: 'suback', messageId: 6, granted: [0] },
    { topic: 'b', retain: false },
  ])
    t.like(await client.read(), expected);

  client.send(...Array.from({ length: 2000 }, (_, index) => subscribe(index + 1, `entity/${index}`)));
  client.socket.end();
  const { mqtt } = flotilla.admin;
  await within(60_000, async () => (await mqtt.session('home'))?.broker === '', 'the client is disconnected');
  t.is((await mqtt.session('home'))?.subscriptions.length, 2001);
});
