import type { PeerCertificate } from 'node:tls';
import { field, streamBelow } from './joined-messages.ts';

/** The fields of a client certificate that can select a user or name the subject. The last three are subject alternative names. */
export const certificateClaims = ['cn', 'ou', 'o', 'dns', 'uri', 'email'] as const;
export type CertificateClaim = (typeof certificateClaims)[number];

export interface ClientCertificate {
  readonly claims: Readonly<Record<CertificateClaim, readonly string[]>>;
  /** The common name of the issuer. */
  readonly issuer: string;
  readonly expiresAtMs: number;
  /** OpenSSL's code for why the certificate is not trusted, or '' if it is. */
  readonly fault: string;
}

/** What the TLS handshake of an accepted connection has established. */
export interface SocketSecurity {
  readonly certificate: ClientCertificate | undefined;
}

interface Handshake {
  readonly authorized: boolean;
  readonly authorizationError?: Error | string;
  getPeerCertificate(): PeerCertificate;
}

/** A property, and not a WeakMap, because HTTP/2 sessions expose their socket only through a proxy. */
const property = Symbol('socket security');
const encrypted: SocketSecurity = { certificate: undefined };

/** Records the result of the handshake, which a later renegotiation therefore cannot change. */
export function markEncrypted(socket: Handshake, readsCertificate: boolean): void {
  const peer: Partial<PeerCertificate> = readsCertificate ? socket.getPeerCertificate() : {};
  const fault = socket.authorized ? '' : String(socket.authorizationError);
  Reflect.set(socket, property, peer.raw === undefined ? encrypted : { certificate: describe(peer, fault) });
}

/** Returns undefined for a plaintext connection. */
export function securityOf(
  socket: (object & { readonly [property]?: SocketSecurity }) | undefined,
): SocketSecurity | undefined {
  return socket?.[property];
}

/** Returns the security of the connection that carries a gRPC call, whether grpc-js, `DirectServer` or a lane serves it. */
export function callSecurity(call: object): SocketSecurity | undefined {
  const socket = field(call, 'socket') ?? field(field(streamBelow(call), 'session'), 'socket');
  return typeof socket === 'object' && socket !== null ? securityOf(socket) : undefined;
}

function describe(peer: Partial<PeerCertificate>, fault: string): ClientCertificate {
  const { subject, issuer, subjectaltname, valid_to: validTo = '' } = peer;
  // Node.js writes a name that contains a comma or a quote as a JSON string, in which it escapes the commas. A malformed list is null.
  const alternative = (prefix: string): readonly string[] =>
    (subjectaltname ?? '')
      .split(', ')
      .flatMap((entry) => (entry.startsWith(prefix) ? entry.slice(prefix.length) : []))
      .map((name) => (name.startsWith('"') ? String(JSON.parse(name)) : name));
  return {
    claims: {
      cn: valuesOf(subject?.CN),
      ou: valuesOf(subject?.OU),
      o: valuesOf(subject?.O),
      dns: alternative('DNS:'),
      uri: alternative('URI:'),
      email: alternative('email:'),
    },
    issuer: valuesOf(issuer?.CN).join(', '),
    expiresAtMs: Date.parse(validTo),
    fault,
  };
}

/** An attribute that occurs several times is an array. */
function valuesOf(attribute: string | readonly string[] | undefined): readonly string[] {
  return [attribute ?? []].flat();
}
