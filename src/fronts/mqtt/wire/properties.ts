import { reason, type Version } from './packets.ts';
import { malformed, noBytes, PacketError, protocolError, type Reader } from './reader.ts';
import { propertiesMax } from '../../../model/mqtt/properties.ts';

/** The identifiers of the MQTT 5 properties that a client may send. */
export const property = {
  payloadFormat: 0x01,
  messageExpiry: 0x02,
  contentType: 0x03,
  responseTopic: 0x08,
  correlationData: 0x09,
  subscriptionId: 0x0b,
  sessionExpiry: 0x11,
  authenticationMethod: 0x15,
  authenticationData: 0x16,
  requestProblemInformation: 0x17,
  willDelay: 0x18,
  requestResponseInformation: 0x19,
  serverReference: 0x1c,
  reasonString: 0x1f,
  receiveMaximum: 0x21,
  topicAliasMaximum: 0x22,
  topicAlias: 0x23,
  user: 0x26,
  maximumPacketSize: 0x27,
} as const;

type Name = keyof typeof property;
type Place = 'CONNECT' | 'will' | 'PUBLISH' | 'acknowledgement' | 'SUBSCRIBE' | 'UNSUBSCRIBE' | 'DISCONNECT';

export interface Properties {
  /** The values of the numeric properties. Any other property that is present has the value 0. */
  readonly values: Readonly<Partial<Record<Name, number>>>;
  /** The properties that subscribers receive unchanged, as the client encoded them. */
  readonly forwarded: Buffer;
}

interface Rule {
  readonly name: Name;
  readonly places: readonly Place[] | 'all';
  /** Reads and validates the value. */
  readonly read: (reader: Reader, name: Name) => unknown;
  readonly isForwarded?: true;
}

const uint16 = (reader: Reader): number => reader.uint16();
const uint32 = (reader: Reader): number => reader.uint32();
const string = (reader: Reader): string => reader.string();
const binary = (reader: Reader): Buffer => reader.binary();
const pair = (reader: Reader): string => reader.string() + reader.string();

function flag(reader: Reader, name: Name): number {
  const value = reader.byte();
  return value <= 1 ? value : protocolError(`the property ${name} must be 0 or 1`);
}

function positive(read: (reader: Reader) => number): Rule['read'] {
  return (reader, name) => read(reader) || protocolError(`the property ${name} must not be 0`);
}

function responseTopic(reader: Reader): void {
  if (!/^[^+#]+$/.test(reader.string())) protocolError('the response topic is empty or contains a wildcard');
}

const message = ['PUBLISH', 'will'] as const;
const ruleList: readonly Rule[] = [
  { name: 'payloadFormat', places: message, read: flag, isForwarded: true },
  { name: 'contentType', places: message, read: string, isForwarded: true },
  { name: 'responseTopic', places: message, read: responseTopic, isForwarded: true },
  { name: 'correlationData', places: message, read: binary, isForwarded: true },
  { name: 'user', places: 'all', read: pair, isForwarded: true },
  { name: 'messageExpiry', places: message, read: uint32 },
  { name: 'topicAlias', places: ['PUBLISH'], read: uint16 },
  { name: 'willDelay', places: ['will'], read: uint32 },
  { name: 'subscriptionId', places: ['SUBSCRIBE'], read: positive((reader) => reader.varint()) },
  { name: 'sessionExpiry', places: ['CONNECT', 'DISCONNECT'], read: uint32 },
  { name: 'authenticationMethod', places: ['CONNECT'], read: string },
  { name: 'authenticationData', places: ['CONNECT'], read: binary },
  { name: 'requestProblemInformation', places: ['CONNECT'], read: flag },
  { name: 'requestResponseInformation', places: ['CONNECT'], read: flag },
  { name: 'receiveMaximum', places: ['CONNECT'], read: positive(uint16) },
  { name: 'topicAliasMaximum', places: ['CONNECT'], read: uint16 },
  { name: 'maximumPacketSize', places: ['CONNECT'], read: positive(uint32) },
  { name: 'serverReference', places: ['DISCONNECT'], read: string },
  { name: 'reasonString', places: ['acknowledgement', 'DISCONNECT'], read: string },
];
const rules = new Map<number, Rule>(ruleList.map((rule) => [property[rule.name], rule]));

export const noProperties: Properties = { values: {}, forwarded: noBytes };

/** Reads and validates a property list, including its length. MQTT 3.1.1 has no such list. */
export function readProperties(reader: Reader, version: Version, place: Place): Properties {
  const length = version === 5 ? reader.varint() : 0;
  if (length === 0) return noProperties;
  const packetEnd = reader.end;
  reader.at = reader.skip(length);
  reader.end = reader.at + length;
  const values: Partial<Record<Name, number>> = {};
  const runs: Buffer[] = [];
  let runStart = reader.at;
  for (let count = 1; !reader.isDone; count += 1) {
    if (count > propertiesMax)
      throw new PacketError(reason.quotaExceeded, `the packet has more than ${propertiesMax} properties`);
    const start = reader.at;
    const { name, read, isForwarded } = ruleOf(reader.byte(), place);
    if (name !== 'user' && name in values) protocolError(`the property ${name} appears twice`);
    const value = read(reader, name);
    values[name] = typeof value === 'number' ? value : 0;
    if (isForwarded === true) continue;
    if (start > runStart) runs.push(reader.buffer.subarray(runStart, start));
    runStart = reader.at;
  }
  const last = reader.buffer.subarray(runStart, reader.at);
  reader.end = packetEnd;
  return { values, forwarded: runs.length === 0 ? last : Buffer.concat([...runs, last]) };
}

function ruleOf(id: number, place: Place): Rule {
  const rule = rules.get(id);
  if (rule !== undefined && (rule.places === 'all' || rule.places.includes(place))) return rule;
  return malformed(`a client must not send property ${id} among the ${place} properties`);
}
