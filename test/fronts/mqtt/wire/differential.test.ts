import test from 'ava';
import { generate, parser, type Packet } from 'mqtt-packet';
import { seededRandom } from '../../../../src/cli/local/demo/random.ts';
import type { ClientPacket, Connect, Version } from '../../../../src/fronts/mqtt/wire/packets.ts';
import { connectPacket, hex, MemoryLink } from './memory-link.ts';
import { seed } from '../../../support/seed.ts';

const rounds = 1500;

/** Generates valid packets of every type that a client sends. */
class Packets {
  readonly #random = seededRandom(seed);

  below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  next(protocolVersion: Version): Packet {
    const messageId = 1 + this.below(0xffff);
    const userProperties = { [this.#text()]: this.#text() };
    const type = this.below(6);
    if (type === 0) return this.#connect(protocolVersion);
    if (type === 1) {
      const subscriptions = this.#texts().map((topic) => {
        return { topic, qos: this.#qos(), nl: this.#flag(), rap: this.#flag(), rh: this.below(3) };
      });
      const properties = {
        subscriptionIdentifier: 1 + this.below(2 ** (1 + this.below(27))),
        userProperties,
      };
      return { cmd: 'subscribe', messageId, subscriptions, ...this.#maybe({ properties }) };
    }
    if (type === 2)
      return {
        cmd: 'unsubscribe',
        messageId,
        unsubscriptions: this.#texts(),
        properties: { userProperties },
      };
    if (type === 3) {
      const properties = { sessionExpiryInterval: this.below(2 ** 32), reasonString: this.#text() };
      return { cmd: 'disconnect', reasonCode: this.#flag() ? 0 : 4, ...this.#maybe({ properties }) };
    }
    if (type === 4) {
      const cmd = (['puback', 'pubrec', 'pubrel', 'pubcomp'] as const)[this.below(4)] ?? 'puback';
      return { cmd, messageId, ...(cmd === 'pubrec' && { reasonCode: 0x87 }) };
    }
    const properties = { messageExpiryInterval: this.below(2 ** 32), userProperties };
    return { cmd: 'publish', messageId, dup: false, ...this.#message(), ...this.#maybe({ properties }) };
  }

  #connect(protocolVersion: Version): Packet {
    const willProperties = { willDelayInterval: this.below(2 ** 32), messageExpiryInterval: this.below(99) };
    const properties = { sessionExpiryInterval: this.below(2 ** 32), receiveMaximum: 1 + this.below(0xffff) };
    return {
      cmd: 'connect',
      protocolVersion,
      clientId: this.#text(),
      clean: this.#flag(),
      keepalive: this.below(0x1_00_00),
      ...this.#maybe({ username: this.#text(), ...this.#maybe({ password: Buffer.from(this.#text()) }) }),
      ...this.#maybe({ will: { ...this.#message(), ...this.#maybe({ properties: willProperties }) } }),
      ...this.#maybe({ properties }),
    };
  }

  #message() {
    return {
      topic: this.#text(),
      payload: Buffer.from(this.#text()),
      qos: this.#qos(),
      retain: this.#flag(),
    };
  }

  #text(): string {
    const parts = ['a', '/', 'é', '\uFEFF', '\uFFFD', '😀', 'long'.repeat(30)];
    return Array.from({ length: 1 + this.below(4) }, () => parts[this.below(parts.length)]).join('');
  }

  #texts(): string[] {
    return Array.from({ length: 1 + this.below(3) }, () => this.#text());
  }

  #qos(): 0 | 1 | 2 {
    return ([0, 1, 2] as const)[this.below(3)] ?? 0;
  }

  #flag(): boolean {
    return this.below(2) === 0;
  }

  #maybe<T extends object>(fields: T): T | undefined {
    return this.#flag() ? fields : undefined;
  }
}

async function decodeWithLink(bytes: Buffer, version: Version): Promise<Connect | ClientPacket | undefined> {
  const memory = bytes[0] === 0x10 ? new MemoryLink() : await MemoryLink.open(version);
  memory.wire.receive(bytes);
  return memory.packets[0];
}

/** Cuts the bytes at the end that their Remaining Length declares, because the library reads fields beyond that end. */
function firstPacket(bytes: Buffer): Buffer {
  let length = 0;
  for (const [index, byte] of bytes.subarray(1, 5).entries()) {
    length += (byte & 0x7f) * 128 ** index;
    if (byte < 0x80) return bytes.subarray(0, 2 + index + length);
  }
  return bytes;
}

function decodeWithLibrary(bytes: Buffer, protocolVersion: Version): Packet | undefined {
  const packets: Packet[] = [];
  parser({ protocolVersion })
    .on('packet', (packet) => packets.push(packet))
    .on('error', () => undefined)
    .parse(firstPacket(bytes));
  return packets[0];
}

type PacketOf<C extends Packet['cmd']> = Extract<Packet, { cmd: C }>;

/** Translates the library's packet to the fields that the link must report. */
function translate(packet: Packet): object {
  const { cmd: type, messageId: id = 0 } = packet;
  if (packet.cmd === 'connect') return { type, ...translateConnect(packet) };
  if (packet.cmd === 'publish') return { type, id, ...translateMessage(packet) };
  if (packet.cmd === 'unsubscribe') return { type, id, filters: packet.unsubscriptions };
  if (packet.cmd === 'subscribe') return { type, id, subscriptions: translateSubscriptions(packet) };
  const code = 'reasonCode' in packet ? packet.reasonCode : 0;
  if (packet.cmd !== 'disconnect') return { type, id, code };
  return { type, code, sessionExpirySeconds: packet.properties?.sessionExpiryInterval };
}

function translateConnect(packet: PacketOf<'connect'>): object {
  const { will, properties: { sessionExpiryInterval = 0, receiveMaximum = 0xffff } = {} } = packet;
  return {
    version: packet.protocolVersion,
    clientId: packet.clientId,
    isClean: packet.clean,
    keepAliveSeconds: packet.keepalive,
    userName: packet.username,
    password: packet.password,
    will: will && { ...translateMessage(will), delaySeconds: will.properties?.willDelayInterval ?? 0 },
    receiveMaximum,
    ...(packet.protocolVersion === 5 && { sessionExpirySeconds: sessionExpiryInterval }),
  };
}

function translateMessage(message: NonNullable<PacketOf<'connect'>['will']> | PacketOf<'publish'>): object {
  const { topic: name, payload, qos, retain, properties } = message;
  return { name, payload, qos, retain, expirySeconds: properties?.messageExpiryInterval };
}

function translateSubscriptions({ subscriptions, properties }: PacketOf<'subscribe'>): object[] {
  return subscriptions.map(({ topic: filter, qos, nl = false, rap = false, rh = 0 }) => {
    const identifier = properties?.subscriptionIdentifier ?? 0;
    return { filter, qos, noLocal: nl, retainAsPublished: rap, retainHandling: rh, identifier };
  });
}

for (const version of [4, 5] as const)
  test(`level ${version}: the decoder agrees with mqtt-packet on valid and damaged packets (seed ${seed})`, async (t) => {
    const packets = new Packets();
    let compared = 0;
    for (let round = 0; round < rounds; round += 1) {
      const bytes = generate(packets.next(version), { protocolVersion: version });
      const isDamaged = round % 2 === 1;
      if (isDamaged) bytes[packets.below(bytes.length)] = packets.below(256);
      const [ours, theirs] = [await decodeWithLink(bytes, version), decodeWithLibrary(bytes, version)];
      // The decoder is stricter, except that it accepts reason codes that the standard does not define.
      if (isDamaged && (ours === undefined || (theirs === undefined && 'code' in ours))) continue;
      t.like(ours, translate(theirs ?? t.fail(bytes.toString('hex'))), bytes.toString('hex'));
      compared += 1;
    }
    t.true(compared > 0.55 * rounds, 'some damaged packets must remain valid');
  });

test('mqtt-packet accepts malformed packets that the decoder refuses', async (t) => {
  const invalid = {
    'invalid UTF-8': hex('82 07 0001 00 0001 ff 00'),
    'bytes after the last field': Buffer.concat([hex('10 0e'), connectPacket(4).subarray(2), hex('00')]),
    'a property of another packet': hex('a2 08 0001 02 0101 0001 61'),
    'a repeated property': hex('82 0b 0001 04 0b01 0b02 0001 61 00'),
  };
  for (const [what, bytes] of Object.entries(invalid)) {
    t.truthy(decodeWithLibrary(bytes, 5), what);
    t.is(await decodeWithLink(bytes, 5), undefined, what);
  }
});
