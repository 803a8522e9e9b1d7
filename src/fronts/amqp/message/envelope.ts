// The envelope is a stored format: a version byte, the body's offset as a big-endian u16, and the AMQP message without its body.
import { ConversionCache, largeBytes } from '../../../bytes/shared-bytes.ts';
import type { Message } from '../../destinations/contracts.ts';
import { AmqpError } from '../errors.ts';
import { Sections } from './sections.ts';

const version = 1;
const headBytes = 3;
const restored = new ConversionCache();

export function envelopeOf({ bytes, bodyStart, bodyEnd }: Sections): Buffer {
  const envelope = Buffer.allocUnsafe(headBytes + bytes.length - (bodyEnd - bodyStart));
  envelope[0] = version;
  envelope.writeUInt16BE(bodyStart, 1);
  bytes.copy(envelope, headBytes, 0, bodyStart);
  bytes.copy(envelope, headBytes + bodyStart, bodyEnd);
  return envelope;
}

/**
 * Restores the message that an AMQP client sent. Any producer can write an envelope, so this function returns undefined unless the
 * result passes the same checks as a client's message and has the stored body.
 */
export function restore({ amqp: envelope, body }: Message): Sections | undefined {
  if (envelope === undefined || envelope.length < headBytes || envelope[0] !== version) return undefined;
  const bodyStart = envelope.readUInt16BE(1);
  const cut = headBytes + bodyStart;
  if (cut > envelope.length) return undefined;
  const join = (): Buffer => Buffer.concat([envelope.subarray(headBytes, cut), body, envelope.subarray(cut)]);
  try {
    const sections = new Sections(body.length < largeBytes ? join() : restored.get(body, join));
    return sections.bodyStart === bodyStart && sections.bodyEnd === bodyStart + body.length
      ? sections
      : undefined;
  } catch (error) {
    if (error instanceof AmqpError) return undefined;
    throw error;
  }
}
