import { readQos } from './decoder.ts';
import { reason, type Connect, type Protocol, type Version } from './packets.ts';
import { readProperties } from './properties.ts';
import { malformed, PacketError, protocolError, type Reader } from './reader.ts';

/** The first byte of a CONNECT packet. */
export const connectByte = 0x10;
/** The number of bytes that hold the protocol name and level of any MQTT version. The longest name is MQIsdp, of MQTT 3.1. */
export const versionBytes = 9;
/** A Mosquitto bridge sets this bit in the protocol level. */
const bridgeBit = 0x80;

const flag = {
  reserved: 1,
  clean: 2,
  will: 4,
  willQos: 0x18,
  willRetain: 0x20,
  password: 0x40,
  userName: 0x80,
};

/** What a client has declared about the packets that it accepts. */
export interface Peer extends Protocol {
  readonly maximumPacketBytes: number;
  /** Whether acknowledgements may carry a reason string. CONNACK and DISCONNECT always may. */
  readonly wantsReasons: boolean;
}

/** Returns the defaults that apply to a client whose CONNECT has not been decoded. */
export function defaultPeer(protocol: Protocol): Peer {
  return { maximumPacketBytes: Infinity, wantsReasons: true, ...protocol };
}

/** Reads the protocol name and level with which a CONNECT starts. */
export function readProtocol(reader: Reader): Protocol {
  const name = reader.string();
  const byte = reader.byte();
  const level = byte & ~bridgeBit;
  const isBridge = byte !== level;
  if (name === 'MQIsdp' && level === 3) return { version: 4, versionName: '3.1', isBridge };
  if (name === 'MQTT' && level === 4) return { version: 4, versionName: '3.1.1', isBridge };
  // An MQTT 5 bridge sets the subscription options itself.
  if (name === 'MQTT' && level === 5) return { version: 5, versionName: '5.0', isBridge: false };
  if (name !== 'MQTT' && name !== 'MQIsdp') malformed('the protocol name is not MQTT');
  throw new PacketError(
    reason.unsupportedProtocolVersion,
    `${name} protocol level ${level} is not supported; use MQTT 3.1, 3.1.1 or 5.0`,
  );
}

/** Decodes the bytes of a CONNECT that follow its fixed header. */
export function decodeConnect(reader: Reader): { connect: Connect; peer: Peer } {
  const protocol = readProtocol(reader);
  const { version } = protocol;
  const flags = reader.byte();
  // MQTT 3.1 ignores the flags that do not apply.
  if (protocol.versionName !== '3.1') checkFlags(flags, version);
  const keepAliveSeconds = reader.uint16();
  const { values } = readProperties(reader, version, 'CONNECT');
  const isClean = (flags & flag.clean) !== 0;
  const connect: Connect = {
    type: 'connect',
    version,
    isClean,
    keepAliveSeconds,
    clientId: reader.string(),
    will: (flags & flag.will) === 0 ? undefined : readWill(reader, version, flags),
    userName: (flags & flag.userName) === 0 ? undefined : reader.string(),
    password: (flags & flag.password) === 0 ? undefined : Buffer.from(reader.binary()),
    sessionExpirySeconds: values.sessionExpiry ?? (version === 5 || isClean ? 0 : 0xff_ff_ff_ff),
    receiveMaximum: values.receiveMaximum ?? 0xff_ff,
  };
  reader.finish();
  if (values.authenticationMethod !== undefined) {
    const text = 'enhanced authentication is not supported; send a user name and a password';
    throw new PacketError(reason.badAuthenticationMethod, text);
  }
  if (values.authenticationData !== undefined)
    protocolError('authentication data requires an authentication method');
  const maximumPacketBytes = values.maximumPacketSize ?? Infinity;
  return {
    connect,
    peer: { maximumPacketBytes, wantsReasons: values.requestProblemInformation !== 0, ...protocol },
  };
}

function checkFlags(flags: number, version: Version): void {
  if ((flags & flag.reserved) !== 0) malformed('the reserved flag of CONNECT is set');
  if ((flags & flag.will) === 0 && (flags & (flag.willQos | flag.willRetain)) !== 0)
    malformed('CONNECT has a will QoS or a will retain flag, but no will');
  if (version === 4 && (flags & (flag.userName | flag.password)) === flag.password)
    malformed('CONNECT has a password, but no user name');
}

/** Copies the will's bytes, because they live as long as the connection and must not keep the read buffer alive. */
function readWill(reader: Reader, version: Version, flags: number): Connect['will'] {
  const { values, forwarded } = readProperties(reader, version, 'will');
  return {
    name: reader.string(),
    payload: Buffer.from(reader.binary()),
    qos: readQos(flags >> 3),
    retain: (flags & flag.willRetain) !== 0,
    properties: Buffer.from(forwarded),
    expirySeconds: values.messageExpiry,
    delaySeconds: values.willDelay ?? 0,
  };
}
