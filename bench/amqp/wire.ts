import { randomUUID } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { inspect } from 'node:util';
import { Decoder } from '../../src/fronts/amqp/codec/decoder.ts';
import { descriptors } from '../../src/fronts/amqp/codec/descriptors.ts';
import * as encode from '../../src/fronts/amqp/codec/encode.ts';
import type { Described } from '../../src/fronts/amqp/codec/values.ts';
import { splitAddress } from '../../src/net/address.ts';

const headerBytes = 8;
export const saslHeader = Buffer.from('AMQP\u0003\u0001\0\0');
export const amqpHeader = Buffer.from('AMQP\0\u0001\0\0');
const protocolName = amqpHeader.readUInt32BE();
export const heartbeat = Buffer.of(0, 0, 0, headerBytes, 2, 0, 0, 0);
const heartbeatMs = 10_000;
const frameBytesMax = 65_536;
export const failures: readonly number[] = [descriptors.detach, descriptors.end, descriptors.close];
/** The client's session windows are so large that only link credit limits it. */
export const sessionWindow = 2 ** 30;

export interface WireListener {
  /** The frame's payload ends at `bytes[end]`. Throwing closes the connection. */
  onFrame(performative: Described, bytes: Buffer, end: number): void;
  /** All frames of one read from the socket have been handled. */
  onRead(): void;
  onError(error: unknown): void;
}

export function frame(
  type: keyof typeof descriptors,
  fields: readonly Buffer[],
  ...payload: Buffer[]
): Buffer {
  const header = Buffer.of(0, 0, 0, 0, 2, type === 'saslInit' ? 1 : 0, 0, 0);
  const bytes = Buffer.concat([header, encode.composite(descriptors[type], fields), ...payload]);
  bytes.writeUInt32BE(bytes.length);
  return bytes;
}

/** Opens an anonymous AMQP 1.0 connection with one session and one link. */
export function openLink(address: string, attach: Buffer, listener: WireListener): Socket {
  const socket = connect({ ...splitAddress(address), noDelay: true });
  const open = frame('open', [encode.string(randomUUID()), encode.none, encode.uint(frameBytesMax)]);
  const handshake = new Map<number, Buffer>([
    [descriptors.saslMechanisms, frame('saslInit', [encode.symbol('ANONYMOUS')])],
    [descriptors.saslOutcome, Buffer.concat([amqpHeader, open])],
    [descriptors.open, frame('begin', [undefined, 0, sessionWindow, sessionWindow].map(encode.uint))],
    [descriptors.begin, attach],
  ]);
  const onFrame: WireListener['onFrame'] = (performative, bytes, end) => {
    if (failures.includes(performative.code))
      throw new Error(`${address} ended the link: ${inspect(performative.value, { depth: 4 })}`);
    const response = handshake.get(performative.code);
    if (response !== undefined) socket.write(response);
    listener.onFrame(performative, bytes, end);
  };
  let unread: Buffer = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    try {
      unread = readFrames(unread.length === 0 ? chunk : Buffer.concat([unread, chunk]), onFrame);
      listener.onRead();
    } catch (error) {
      socket.destroy();
      listener.onError(error);
    }
  });
  socket.on('error', (error) => listener.onError(error));
  socket.on('end', () => listener.onError(new Error(`${address} closed the connection`)));
  const timer = setInterval(() => socket.write(heartbeat), heartbeatMs);
  socket.on('close', () => clearInterval(timer));
  socket.write(saslHeader);
  return socket;
}

/** Skips protocol headers and heartbeats. Returns the incomplete frame at the end. */
function readFrames(bytes: Buffer, onFrame: WireListener['onFrame']): Buffer {
  let at = 0;
  while (at + headerBytes <= bytes.length) {
    const size = bytes.readUInt32BE(at);
    const end = at + (size === protocolName ? headerBytes : size);
    if (end > bytes.length) break;
    if (end > at + headerBytes) onFrame(new Decoder(bytes, at + headerBytes, end).described(), bytes, end);
    at = end;
  }
  return bytes.subarray(at);
}
