import { Decoder } from '../../../src/fronts/amqp/codec/decoder.ts';
import { descriptors } from '../../../src/fronts/amqp/codec/descriptors.ts';
import * as encode from '../../../src/fronts/amqp/codec/encode.ts';
import type { Described } from '../../../src/fronts/amqp/codec/values.ts';
import { attach } from '../../amqp/links.ts';
import { amqpHeader, failures, frame, heartbeat, saslHeader, sessionWindow } from '../../amqp/wire.ts';
import { SlowLink } from '../slow-link.ts';
import type { Client, Protocol } from './protocol.ts';

const payloadBytes = 63 * 1024;
const credit = 1000;
const binary32 = 0xb0;
const moreField = 5;

export const amqp: Protocol = {
  address: 'amqpAddress',
  async *send(client) {
    const { body } = client;
    const link = await openLink(client, 'sender');
    await expect(link, 'flow');
    const section = encode.described(descriptors.data, Buffer.of(binary32, 0, 0, 0, 0));
    section.writeUInt32BE(body.length, section.length - 4);
    for (let id = 0; ; id++) {
      await link.write(...transfer(id, section, true));
      for (let at = 0; at < body.length; at += payloadBytes)
        await link.write(
          ...transfer(id, body.subarray(at, at + payloadBytes), at + payloadBytes < body.length),
        );
      if ((await expect(link, 'disposition')).described(4)?.code !== descriptors.accepted)
        throw new Error('rejected');
      yield;
    }
  },
  async *receive(client) {
    const link = await openLink(client, 'receiver');
    const timer = setInterval(() => client.socket.write(heartbeat), 20_000).unref();
    client.socket.once('close', () => clearInterval(timer));
    await link.write(frame('flow', [0, sessionWindow, 0, sessionWindow, 0, 0, credit].map(encode.uint)));
    const [yes, accepted] = [encode.boolean(true), encode.composite(descriptors.accepted)];
    for (;;) {
      let part = await expect(link, 'transfer');
      const id = encode.uint(part.uint(1));
      while (part.flag(moreField)) part = await expect(link, 'transfer');
      await link.write(frame('disposition', [yes, id, id, yes, accepted]));
      yield;
    }
  },
};

async function openLink({ id, socket, pace, topic }: Client, role: 'sender' | 'receiver'): Promise<SlowLink> {
  const link = new SlowLink(socket, pace);
  await link.write(saslHeader, frame('saslInit', [encode.symbol('ANONYMOUS')]));
  await link.skip(saslHeader.length);
  await expect(link, 'saslOutcome');
  await link.write(
    amqpHeader,
    frame('open', [encode.string(id)]),
    frame('begin', [undefined, 0, sessionWindow, sessionWindow].map(encode.uint)),
    attach({ address: `/topic/${topic}` }, role),
  );
  await link.skip(amqpHeader.length);
  await expect(link, 'attach');
  return link;
}

/** Returns a transfer frame in two parts, so that the payload is not copied. */
function transfer(id: number, payload: Buffer, hasMore: boolean): readonly Buffer[] {
  const tag = encode.binary(Buffer.from(String(id)));
  const head = frame('transfer', [
    encode.uint(0),
    encode.uint(id),
    tag,
    encode.uint(0),
    encode.boolean(false),
    encode.boolean(hasMore),
  ]);
  head.writeUInt32BE(head.length + payload.length);
  return [head, payload];
}

/** Skips frames until one has the given type. */
async function expect(link: SlowLink, type: keyof typeof descriptors): Promise<Described> {
  for (;;) {
    const header = await link.read(heartbeat.length);
    const bytes = await link.read(header.readUInt32BE() - header.length);
    if (bytes.length === 0) continue;
    const performative = new Decoder(bytes, 0, bytes.length).described();
    if (performative.code === descriptors[type]) return performative;
    if (failures.includes(performative.code))
      throw new Error(/amqp:[a-z:-]+/u.exec(bytes.toString())?.[0] ?? 'detached');
  }
}
