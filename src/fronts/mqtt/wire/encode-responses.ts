import { generate, writeToStream, type Packet } from 'mqtt-packet';
import type { Peer } from './decode-connect.ts';
import { limits } from './limits.ts';
import type { Acceptance } from './link.ts';
import { reason, type Acknowledgement, type Problem } from './packets.ts';

// The cache of encoded numbers would take 7 MiB.
writeToStream.cacheNumbers = false;

/** The longest reason string, in characters. A problem's text may quote what the client sent. */
const reasonLength = 512;

/** The failure codes that MQTT 5 allows in each packet. Strict clients treat any other code as a malformed packet. */
const allowedCodes = {
  connack: [0x80, 0x81, 0x82, 0x83, 0x84, 0x85, 0x86, 0x87, 0x88, 0x89, 0x8c, 0x90, 0x95, 0x97, 0x99, 0x9c],
  disconnect: [
    0x80, 0x81, 0x82, 0x83, 0x87, 0x89, 0x8b, 0x8d, 0x8e, 0x8f, 0x90, 0x93, 0x94, 0x95, 0x97, 0x98, 0x99,
    0x9c,
  ],
  puback: [0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99],
  pubrec: [0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99],
  suback: [0x80, 0x83, 0x87, 0x8f, 0x91, 0x97, 0x9e],
  unsuback: [0x80, 0x83, 0x87, 0x8f, 0x91],
};

/** The closest equivalent of a code, for packets that do not allow the code itself. */
const substitutes = new Map<number, number>([
  [reason.serverShuttingDown, reason.serverUnavailable],
  [reason.serverUnavailable, reason.serverBusy],
  [reason.badUserNameOrPassword, reason.notAuthorized],
  [reason.packetTooLarge, reason.quotaExceeded],
]);

/** The CONNACK return codes of MQTT 3.1.1. For any other problem, the server must close the connection without a CONNACK. */
const returnCodes = new Map<number, number>([
  [reason.unsupportedProtocolVersion, 1],
  [reason.clientIdNotValid, 2],
  [reason.unspecifiedError, 3],
  [reason.implementationSpecificError, 3],
  [reason.serverUnavailable, 3],
  [reason.serverBusy, 3],
  [reason.quotaExceeded, 3],
  [reason.useAnotherServer, 3],
  [reason.badUserNameOrPassword, 4],
  [reason.notAuthorized, 5],
]);

function codeIn(type: keyof typeof allowedCodes, { code }: Problem): number {
  const candidates = [code, substitutes.get(code) ?? code];
  return candidates.find((one) => allowedCodes[type].includes(one)) ?? reason.unspecifiedError;
}

/** Encodes a packet. Adds the reason string if the protocol version and the client's Maximum Packet Size allow that. */
function encode(peer: Peer, packet: Packet, text?: string): Buffer {
  const options = { protocolVersion: peer.version };
  if (peer.version === 5 && text !== undefined && text !== '') {
    const reasonString = text.slice(0, reasonLength).replaceAll(/[\p{Cc}\p{Noncharacter_Code_Point}]/gu, ' ');
    const explained = generate(Object.assign({ properties: { reasonString } }, packet), options);
    if (explained.length <= peer.maximumPacketBytes) return explained;
  }
  return generate(packet, options);
}

export function encodeAcceptance(peer: Peer, acceptance: Acceptance, serverKeepAlive?: number): Buffer {
  const { isSessionPresent, assignedClientId, sessionExpirySeconds } = acceptance;
  // In MQTT 3.1, the byte that holds this flag is reserved.
  const sessionPresent = isSessionPresent && peer.versionName !== '3.1';
  if (peer.version === 4) return encode(peer, { cmd: 'connack', sessionPresent, returnCode: 0 });
  const properties = {
    receiveMaximum: limits.receiveMaximum,
    maximumPacketSize: limits.publishBytes,
    topicAliasMaximum: limits.topicAliases,
    ...(serverKeepAlive !== undefined && { serverKeepAlive }),
    ...(assignedClientId !== undefined && { assignedClientIdentifier: assignedClientId }),
    ...(sessionExpirySeconds !== undefined && { sessionExpiryInterval: sessionExpirySeconds }),
  };
  return encode(peer, { cmd: 'connack', sessionPresent, reasonCode: reason.success, properties });
}

/** Returns the CONNACK that refuses a connection, or undefined if MQTT 3.1.1 has none for the problem. */
export function encodeRefusal(peer: Peer, problem: Problem): Buffer | undefined {
  const reasonCode = codeIn('connack', problem);
  const connack = { cmd: 'connack', sessionPresent: false } as const;
  if (peer.version === 5) return encode(peer, { ...connack, reasonCode }, problem.text);
  const returnCode = returnCodes.get(reasonCode);
  return returnCode === undefined ? undefined : encode(peer, { ...connack, returnCode });
}

/** Returns undefined for MQTT 3.1.1, in which only clients send DISCONNECT. */
export function encodeDisconnect(peer: Peer, problem: Problem): Buffer | undefined {
  if (peer.version === 4) return undefined;
  return encode(peer, { cmd: 'disconnect', reasonCode: codeIn('disconnect', problem) }, problem.text);
}

/** Encodes an MQTT 5 acknowledgement that reports a problem. */
export function encodeFailure(
  peer: Peer,
  cmd: Acknowledgement['type'],
  messageId: number,
  problem: Problem,
): Buffer {
  const reasonCode = cmd === 'puback' || cmd === 'pubrec' ? codeIn(cmd, problem) : reason.packetIdNotFound;
  return encode(peer, { cmd, messageId, reasonCode }, peer.wantsReasons ? problem.text : undefined);
}

export function encodeResults(
  peer: Peer,
  cmd: 'suback' | 'unsuback',
  messageId: number,
  results: readonly (number | Problem)[],
): Buffer {
  const granted = results.map((result) => {
    if (typeof result === 'number') return result;
    return peer.version === 5 ? codeIn(cmd, result) : reason.unspecifiedError;
  });
  const text = peer.wantsReasons ? results.find((result) => typeof result !== 'number')?.text : undefined;
  return encode(peer, { cmd, messageId, granted }, text);
}
