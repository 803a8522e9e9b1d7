import type { Qos } from '../../../model/mqtt/message.ts';
import { limits } from './limits.ts';
import {
  reason,
  type Acknowledgement,
  type ClientPacket,
  type Disconnect,
  type Protocol,
  type Publish,
  type Subscribe,
  type SubscriptionRequest,
  type Unsubscribe,
  type Version,
} from './packets.ts';
import { noProperties, readProperties } from './properties.ts';
import { malformed, PacketError, protocolError, type Reader } from './reader.ts';

/** The first byte of each packet. In a PUBLISH, the low four bits hold flags. */
export const firstByte = {
  publish: 0x30,
  puback: 0x40,
  pubrec: 0x50,
  pubrel: 0x62,
  pubcomp: 0x70,
  subscribe: 0x82,
  unsubscribe: 0xa2,
  pingreq: 0xc0,
  pingresp: 0xd0,
  disconnect: 0xe0,
} as const;

export const publishFlag = { retain: 1, duplicate: 8 } as const;

const isPublish = (first: number): boolean => (first & 0xf0) === firstByte.publish;
const mayBeLarge = (first: number): boolean =>
  isPublish(first) || first === firstByte.subscribe || first === firstByte.unsubscribe;

/** Returns the QoS in the two lowest bits. */
export function readQos(bits: number): Qos {
  const qos = bits & 3;
  return qos === 0 || qos === 1 || qos === 2 ? qos : malformed('the QoS must be 0, 1 or 2');
}

/** Checks the size that a packet's fixed header announces. */
export function checkSize(
  first: number,
  bytes: number,
  limit: number = mayBeLarge(first) ? limits.publishBytes : limits.otherPacketBytes,
): void {
  if (bytes > limit)
    throw new PacketError(reason.packetTooLarge, `the packet has ${bytes} bytes, but the limit is ${limit}`);
}

/** Decodes the packets that follow one connection's CONNECT, and keeps the connection's topic aliases. */
export class Decoder {
  readonly #version: Version;
  readonly #isBridge: boolean;
  /** MQTT 3.1 also sets the DUP flag in a retransmitted PUBREL, SUBSCRIBE or UNSUBSCRIBE. */
  readonly #ignoredFlags: number;
  #aliases: Map<number, string> | undefined;

  constructor({ version, versionName, isBridge }: Protocol) {
    this.#version = version;
    this.#isBridge = isBridge;
    this.#ignoredFlags = versionName === '3.1' ? publishFlag.duplicate : 0;
  }

  /** @throws PacketError */
  decode(first: number, reader: Reader): ClientPacket | 'pingreq' {
    const packet = isPublish(first) ? this.#publish(first, reader) : this.#control(first, reader);
    reader.finish();
    return packet;
  }

  #control(first: number, reader: Reader): ClientPacket | 'pingreq' {
    switch (first & ~this.#ignoredFlags) {
      case firstByte.puback:
        return this.#acknowledgement('puback', reader);
      case firstByte.pubrec:
        return this.#acknowledgement('pubrec', reader);
      case firstByte.pubrel:
        return this.#acknowledgement('pubrel', reader);
      case firstByte.pubcomp:
        return this.#acknowledgement('pubcomp', reader);
      case firstByte.subscribe:
        return this.#subscribe(reader);
      case firstByte.unsubscribe:
        return this.#unsubscribe(reader);
      case firstByte.pingreq:
        return 'pingreq';
      case firstByte.disconnect:
        return this.#disconnect(reader);
      default:
        return unexpected(first);
    }
  }

  #publish(first: number, reader: Reader): Publish {
    const qos = readQos(first >> 1);
    if (qos === 0 && (first & publishFlag.duplicate) !== 0) malformed('a QoS 0 message has the DUP flag');
    const name = reader.string();
    if (name.includes('+') || name.includes('#'))
      throw new PacketError(
        reason.topicNameInvalid,
        'a topic name must not contain the wildcards "+" and "#"',
      );
    const id = qos === 0 ? 0 : reader.packetId();
    const { values, forwarded } = readProperties(reader, this.#version, 'PUBLISH');
    return {
      type: 'publish',
      id,
      name: this.#resolve(name, values.topicAlias),
      payload: reader.rest(),
      qos,
      retain: (first & publishFlag.retain) !== 0,
      properties: forwarded,
      expirySeconds: values.messageExpiry,
    };
  }

  #resolve(name: string, alias: number | undefined): string {
    if (alias === undefined) return name || protocolError('the topic name is empty');
    if (alias === 0 || alias > limits.topicAliases)
      throw new PacketError(reason.topicAliasInvalid, `a topic alias must be 1 to ${limits.topicAliases}`);
    if (name === '') return this.#aliases?.get(alias) ?? protocolError(`topic alias ${alias} is not defined`);
    (this.#aliases ??= new Map()).set(alias, name);
    return name;
  }

  #acknowledgement(type: Acknowledgement['type'], reader: Reader): Acknowledgement {
    const id = reader.packetId();
    const code = this.#reasonCode(reader);
    if (!reader.isDone) readProperties(reader, this.#version, 'acknowledgement');
    return { type, id, code };
  }

  #disconnect(reader: Reader): Disconnect {
    const code = this.#reasonCode(reader);
    const { values } = reader.isDone ? noProperties : readProperties(reader, this.#version, 'DISCONNECT');
    return { type: 'disconnect', code, sessionExpirySeconds: values.sessionExpiry };
  }

  #reasonCode(reader: Reader): number {
    return this.#version === 4 || reader.isDone ? reason.success : reader.byte();
  }

  #subscribe(reader: Reader): Subscribe {
    const id = reader.packetId();
    const { subscriptionId = 0 } = readProperties(reader, this.#version, 'SUBSCRIBE').values;
    const subscriptions = readFilters(reader, () => this.#subscription(reader, subscriptionId));
    return { type: 'subscribe', id, subscriptions };
  }

  #subscription(reader: Reader, identifier: number): SubscriptionRequest {
    const filter = reader.string();
    const options = reader.byte();
    if (options > (this.#version === 5 ? 0x3f : 3)) malformed('a reserved subscription option is set');
    const retainHandling = options >> 4;
    if (retainHandling !== 0 && retainHandling !== 1 && retainHandling !== 2)
      protocolError('the retain handling option must be 0, 1 or 2');
    const isShared = filter.startsWith('$share/');
    const noLocal = (options & 4) !== 0 || (this.#isBridge && !isShared);
    if (noLocal && isShared) protocolError('a shared subscription must not have the No Local option');
    const retainAsPublished = (options & 8) !== 0 || this.#isBridge;
    return { filter, qos: readQos(options), noLocal, retainAsPublished, retainHandling, identifier };
  }

  #unsubscribe(reader: Reader): Unsubscribe {
    const id = reader.packetId();
    readProperties(reader, this.#version, 'UNSUBSCRIBE');
    return { type: 'unsubscribe', id, filters: readFilters(reader, () => reader.string()) };
  }
}

function readFilters<T>(reader: Reader, read: () => T): T[] {
  const filters: T[] = [];
  while (!reader.isDone) {
    if (filters.push(read()) > limits.filtersPerPacket)
      throw new PacketError(
        reason.quotaExceeded,
        `the packet has more than ${limits.filtersPerPacket} topic filters`,
      );
  }
  return filters.length > 0 ? filters : protocolError('the packet has no topic filter');
}

function unexpected(first: number): never {
  if (first === 0x10) protocolError('a connection must send CONNECT only once');
  if (first === 0xf0) protocolError('AUTH packets are not supported');
  return malformed(
    `a client must not send a packet that starts with 0x${first.toString(16).padStart(2, '0')}`,
  );
}
