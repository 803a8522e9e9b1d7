import { isIP, isIPv6, SocketAddress } from 'node:net';

export interface HostPort {
  /** Host name or IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

const portMax = 65_535;
const form = /^(?:\[(?<ipv6>[^[\]]+)\]|(?<host>[a-zA-Z0-9._-]+)):(?<port>\d{1,5})$/;

/** Explains why the text is not a valid `host:port`, or returns undefined if it is. An IPv6 address needs brackets: `[::1]:9876`. */
export function addressProblem(text: string): string | undefined {
  if (/^\[?[0-9a-fA-F:.]*:[0-9a-fA-F:.]*%/.test(text))
    return 'an address with a zone (%) is valid on only one machine; use an address without a zone';
  if (isIPv6(text) || /^[0-9a-fA-F]*:[0-9a-fA-F:.]*:\d+$/.test(text))
    return 'expected host:port, with an IPv6 address in brackets, for example [::1]:9876';
  const groups = form.exec(text)?.groups;
  if (groups === undefined) return 'expected host:port';
  const { ipv6 } = groups;
  if (ipv6 !== undefined && !isIPv6(ipv6)) return `"${ipv6}" is not an IPv6 address`;
  return Number(groups['port']) > portMax ? `port above ${portMax}` : undefined;
}

/**
 * Explains why the text is not a valid gRPC target, such as `host:port` or `dns:///flotilla:9876`. Returns undefined if it is
 * valid.
 */
export function targetProblem(text: string): string | undefined {
  return /^(?:dns|ipv4|ipv6|unix):\D/.test(text) ? undefined : addressProblem(text);
}

/**
 * Checks that a well-formed `host:port` can be used as a destination. Returns an explanation if the host is a wildcard or the
 * port is 0, and otherwise undefined.
 */
export function callProblem(address: string): string | undefined {
  const { host, port } = splitAddress(address);
  if (wildcard.test(host))
    return `${host} is a wildcard address; specify an address that other machines can connect to`;
  return port === 0 ? 'port 0 means any free port; specify the port that the process listens on' : undefined;
}

const wildcard = /^(?:::(?:ffff:)?)?(?:0+(?:\.0+){0,3})?$/i;

/** Whether the address is reachable only from the same machine. */
export function isLoopback(address: string): boolean {
  return /^(?:127\.[\d.]+|::1|::ffff:127\.[\d.]+|(?:.+\.)?localhost)$/i.test(splitAddress(address).host);
}

/** Splits `host:port` into the host, without any IPv6 brackets, and the port. The caller must have validated the address. */
export function splitAddress(address: string): HostPort {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, '$1');
  return { host, port: Number(address.slice(colon + 1)) };
}

export function joinAddress({ host, port }: HostPort): string {
  return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Normalizes an IPv6 address, so that equal addresses compare equal as strings. Host names are unchanged. */
export function usualSpelling(address: string): string {
  const { host, port } = splitAddress(address);
  if (isIP(host) !== 6) return address;
  return joinAddress({ host: new SocketAddress({ address: host, family: 'ipv6' }).address, port });
}
