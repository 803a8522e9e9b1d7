import test from 'ava';
import { generate, type Packet } from 'mqtt-packet';
import { seededRandom } from '../../../../src/cli/local/demo/random.ts';
import { reason, type Version } from '../../../../src/fronts/mqtt/wire/packets.ts';
import { acceptance, connectPacket, MemoryLink } from './memory-link.ts';
import { seed } from '../../../support/seed.ts';

const rounds = 600;

const message = { cmd: 'publish', topic: 'site/é', dup: false, retain: true } as const;
const userProperties = { a: ['1', '2'] };
const packets: readonly Packet[] = [
  { ...message, qos: 0, payload: '' },
  {
    ...message,
    qos: 1,
    messageId: 1,
    payload: 'x'.repeat(130),
    properties: { topicAlias: 1, userProperties },
  },
  {
    ...message,
    qos: 2,
    messageId: 2,
    payload: 'y',
    properties: { responseTopic: 'r', messageExpiryInterval: 9 },
  },
  {
    cmd: 'subscribe',
    messageId: 3,
    subscriptions: [{ topic: 'a/#', qos: 1 }],
    properties: { subscriptionIdentifier: 200 },
  },
  { cmd: 'pingreq' },
  { cmd: 'puback', messageId: 4, reasonCode: 0x80, properties: { reasonString: 'no' } },
  { cmd: 'pubrel', messageId: 2 },
  { cmd: 'unsubscribe', messageId: 5, unsubscriptions: ['a/#', 'b'] },
  { cmd: 'disconnect', reasonCode: 4, properties: { sessionExpiryInterval: 1 } },
];

function conversation(protocolVersion: Version): Buffer {
  const will = { topic: 'w', payload: 'gone', properties: { willDelayInterval: 1, userProperties } };
  const connect = connectPacket(protocolVersion, { username: 'u', password: Buffer.from('p'), will });
  return Buffer.concat([connect, ...packets.map((packet) => generate(packet, { protocolVersion }))]);
}

/** Sends the bytes in chunks that end at `cuts`, closes the input, and returns all that the link reported and wrote. */
async function play(bytes: Buffer, cuts: readonly number[]) {
  const memory = new MemoryLink();
  let start = 0;
  for (const end of [...cuts, bytes.length]) {
    memory.wire.receive(Buffer.from(bytes.subarray(start, end)));
    memory.link.accept(acceptance);
    start = end;
  }
  await memory.send(null);
  const { closes, written, stream } = memory;
  return { packets: memory.packets, closes, written: Buffer.concat(written), isClosed: stream.writableEnded };
}

const everyByte = ({ length }: Buffer): number[] => Array.from({ length }, (_, index) => index);

for (const version of [4, 5] as const) {
  const bytes = conversation(version);

  test(`level ${version}: input may be cut at every byte`, async (t) => {
    const whole = await play(bytes, []);
    t.deepEqual([whole.packets.length, whole.closes], [packets.length, [undefined]]);
    t.deepEqual(await play(bytes, everyByte(bytes)), whole);
    for (const cut of everyByte(bytes)) {
      t.deepEqual(await play(bytes, [cut]), whole, `cut at ${cut}`);
      const truncated = await play(bytes.subarray(0, cut), []);
      t.deepEqual(truncated.packets, whole.packets.slice(0, truncated.packets.length), `ended at ${cut}`);
      t.true(truncated.isClosed);
    }
  });

  test(`level ${version}: damaged input has one outcome however it is cut (seed ${seed})`, async (t) => {
    const random = seededRandom(seed);
    const below = (limit: number): number => Math.floor(random() * limit);
    const codes = new Set<number | undefined>();
    for (let round = 0; round < rounds; round += 1) {
      const damaged = Buffer.from(bytes);
      for (let count = below(3); count >= 0; count -= 1)
        damaged[below(bytes.length)] = [0, 0xff, 0x80][below(6)] ?? below(256);
      const whole = await play(damaged, []);
      const label = damaged.toString('hex');
      t.true(whole.isClosed, label);
      t.is(whole.closes.length, Math.min(1, whole.packets.length), label);
      t.notRegex(whole.written.toString(), /the broker failed/, label);
      codes.add(whole.closes[0]?.code);
      const density = random() < 0.5 ? 1 : 0.05;
      t.deepEqual(
        await play(
          damaged,
          everyByte(bytes).filter(() => random() < density),
        ),
        whole,
        label,
      );
    }
    t.true(codes.has(reason.malformedPacket));
    t.false(codes.has(reason.unspecifiedError), 'only a PacketError may escape from the decoder');
  });
}
