import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { Peer } from './decode-connect.ts';
import { firstByte, publishFlag } from './decoder.ts';
import type { DeliveryOptions } from './link.ts';
import { varintBytes, type Output } from '../../transport/output.ts';
import { property } from './properties.ts';
import { noBytes } from './reader.ts';

const expiryBytes = 5;

/**
 * The topic name is the only part of a message that needs encoding, because the properties and the payload are stored as bytes.
 * All subscribers of a message share the result.
 */
const lastName = { text: '', bytes: noBytes };

function encodeName(name: string): Buffer {
  if (name !== lastName.text) {
    lastName.text = name;
    lastName.bytes = Buffer.from(name);
  }
  return lastName.bytes;
}

/** Writes a PUBLISH in place. Returns false, and writes nothing, if it would exceed the client's Maximum Packet Size. */
export function writePublish(
  output: Output,
  peer: Peer,
  message: StoredMqttMessage,
  options: DeliveryOptions,
): boolean {
  const name = encodeName(message.name);
  const propertyBytes = peer.version === 5 ? sizeOfProperties(message, options) : 0;
  const length =
    2 +
    name.length +
    (options.qos === 0 ? 0 : 2) +
    (peer.version === 5 ? varintBytes(propertyBytes) + propertyBytes : 0) +
    message.payload.length;
  if (1 + varintBytes(length) + length > peer.maximumPacketBytes) return false;
  output.byte(firstByte.publish | flagsOf(options));
  output.varint(length);
  output.uint16(name.length);
  output.append(name);
  if (options.qos !== 0) output.uint16(options.id);
  if (peer.version === 5) {
    output.varint(propertyBytes);
    writeProperties(output, message, options);
  }
  output.append(message.payload);
  return true;
}

function flagsOf({ qos, isDuplicate, retain }: DeliveryOptions): number {
  return (
    (isDuplicate && qos !== 0 ? publishFlag.duplicate : 0) | (qos << 1) | (retain ? publishFlag.retain : 0)
  );
}

function sizeOfProperties(message: StoredMqttMessage, options: DeliveryOptions): number {
  let bytes = message.properties.length + (message.expirySeconds === undefined ? 0 : expiryBytes);
  for (const id of options.subscriptionIds) bytes += 1 + varintBytes(id);
  return bytes;
}

function writeProperties(output: Output, message: StoredMqttMessage, options: DeliveryOptions): void {
  if (message.expirySeconds !== undefined) {
    const waitedSeconds = Math.max(
      0,
      Math.floor(((options.sentMs ?? message.storedMs) - message.storedMs) / 1000),
    );
    output.byte(property.messageExpiry);
    output.uint32(Math.max(0, message.expirySeconds - waitedSeconds));
  }
  for (const id of options.subscriptionIds) {
    output.byte(property.subscriptionId);
    output.varint(id);
  }
  output.append(message.properties);
}
