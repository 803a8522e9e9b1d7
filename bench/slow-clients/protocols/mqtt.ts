import { generate } from 'mqtt-packet';
import { Writer } from '../../../src/bytes/bytes.ts';
import { SlowLink } from '../slow-link.ts';
import type { Client, Protocol } from './protocol.ts';

const packetType = { connack: 2, publish: 3, puback: 4, suback: 9 } as const;
const publishAtQos1 = 0x32;

/** MQTT 3.1.1 at QoS 1. */
export const mqtt: Protocol = {
  address: 'mqttAddress',
  async *send(client) {
    const { topic, body } = client;
    const link = await logIn(client);
    const topicAndId = Buffer.concat([Buffer.of(0, topic.length), Buffer.from(topic), Buffer.of(0, 1)]);
    const header = new Writer()
      .u8(publishAtQos1)
      .varint(topicAndId.length + body.length)
      .finish();
    for (;;) {
      await link.write(header, topicAndId, body);
      await link.skip(await expect(link, 'puback'));
      yield;
    }
  },
  async *receive(client) {
    const { topic, body } = client;
    const link = await logIn(client);
    await link.write(generate({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 1 }] }));
    await link.skip(await expect(link, 'suback'));
    for (;;) {
      const topicAndId = await link.read((await expect(link, 'publish')) - body.length);
      await link.skip(body.length);
      await link.write(generate({ cmd: 'puback', messageId: topicAndId.subarray(-2).readUInt16BE() }));
      yield;
    }
  },
};

async function logIn({ id, socket, pace }: Client): Promise<SlowLink> {
  const link = new SlowLink(socket, pace);
  await link.write(generate({ cmd: 'connect', clientId: id, clean: true, keepalive: 0 }));
  const [, code] = await link.read(await expect(link, 'connack'));
  if (code !== 0) throw new Error(`CONNACK ${code}`);
  return link;
}

/** Reads a fixed header, and returns the packet's remaining length. */
async function expect(link: SlowLink, name: keyof typeof packetType): Promise<number> {
  const type = (await link.read(1)).readUInt8() >> 4;
  if (type !== packetType[name]) throw new Error(`packet type ${type} instead of ${name}`);
  for (let length = 0, shift = 0; ; shift += 7) {
    const byte = (await link.read(1)).readUInt8();
    length += (byte & 0x7f) << shift;
    if (byte < 0x80) return length;
  }
}
