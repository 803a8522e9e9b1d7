import { isIP, SocketAddress } from 'node:net';
import type { HostPort } from './address.ts';

/** What the first bytes of a connection contain. A header without a source belongs to a health check, or to a client without an IP address. */
export type ProxyHeader =
  | { readonly kind: 'absent' | 'incomplete' | 'malformed' }
  | { readonly kind: 'complete'; readonly bytes: number; readonly source: HostPort | undefined };

const textSignature = Buffer.from('PROXY ');
const binarySignature = Buffer.from('\r\n\r\n\0\r\nQUIT\n');
const signatures = [textSignature, binarySignature];
/** The maximum size of a version 1 header, including its CRLF. */
const textBytesMax = 107;
const binaryLayout = { command: 12, family: 13, length: 14, addresses: 16 } as const;
const commands = { local: 0x20, proxy: 0x21 } as const;
/** The size of an IP address, by the high four bits of the family byte: unspecified, IPv4, IPv6 and Unix socket. */
const addressBytes = [0, 4, 16, 0];

export function hasProxySignature(head: Buffer): boolean {
  return signatures.some((signature) => startsWith(head, signature));
}

/** Parses a header of the PROXY protocol, version 1 or 2, at the start of a connection. */
export function parseProxyHeader(head: Buffer): ProxyHeader {
  if (startsWith(head, textSignature)) return parseText(head);
  if (startsWith(head, binarySignature)) return parseBinary(head);
  return { kind: signatures.some((signature) => startsWith(signature, head)) ? 'incomplete' : 'absent' };
}

function startsWith(data: Buffer, prefix: Buffer): boolean {
  return data.subarray(0, prefix.length).equals(prefix);
}

function parseText(head: Buffer): ProxyHeader {
  const end = head.subarray(0, textBytesMax).indexOf('\r\n');
  if (end < 0) return { kind: head.length < textBytesMax ? 'incomplete' : 'malformed' };
  const bytes = end + 2;
  const [, family, host = '', destination = '', ...ports] = head.toString('latin1', 0, end).split(' ');
  if (family === 'UNKNOWN') return { kind: 'complete', bytes, source: undefined };
  const isValid =
    (family === 'TCP4' || family === 'TCP6') &&
    [host, destination].every((address) => isIP(address) !== 0) &&
    ports.length === 2 &&
    ports.every((port) => /^\d{1,5}$/.test(port) && Number(port) <= 0xffff);
  return isValid
    ? { kind: 'complete', bytes, source: { host, port: Number(ports[0]) } }
    : { kind: 'malformed' };
}

/** Skips the optional type-length-value fields that follow the addresses. */
function parseBinary(head: Buffer): ProxyHeader {
  const start = binaryLayout.addresses;
  if (head.length < start) return { kind: 'incomplete' };
  const command = head.readUInt8(binaryLayout.command);
  if (command !== commands.local && command !== commands.proxy) return { kind: 'malformed' };
  const bytes = start + head.readUInt16BE(binaryLayout.length);
  if (head.length < bytes) return { kind: 'incomplete' };
  const size = command === commands.local ? 0 : addressBytes[head.readUInt8(binaryLayout.family) >> 4];
  if (size === 0) return { kind: 'complete', bytes, source: undefined };
  if (size === undefined || start + 2 * size + 4 > bytes) return { kind: 'malformed' };
  const host = formatIp(head.subarray(start, start + size));
  return { kind: 'complete', bytes, source: { host, port: head.readUInt16BE(start + 2 * size) } };
}

function formatIp(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').replaceAll(/.{4}(?!$)/g, '$&:');
  return new SocketAddress({ address, family: 'ipv6' }).address;
}
