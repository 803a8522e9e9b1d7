import { refused } from '../../errors/outcome.ts';
import type { Authenticated, Caller, Gateway, Origin, Presented } from '../../gateway/api.ts';
import {
  forwardedCertificateScheme,
  isSignedWith,
  parseAuthorization,
  readDateTime,
  tokenScheme,
} from '../../net/signature.ts';
import { callSecurity } from '../../net/socket-security.ts';
import { forwardedForHeader, viaHeader } from '../../proto/forwarded-for.ts';
import { headersOf, type CallHeaders, type Metadata } from './headers.ts';

const notSignature = refused(
  'UNAUTHORIZED',
  'the authorization header is not an MQv2-HMAC-SHA1 signature or a Bearer token',
);
const noDateTime = refused('UNAUTHORIZED', 'the header x-mq-date-time is missing or malformed');

/** Authenticates a gRPC call by its token, by its signature in the format of RocketMQ 5 clients, or by its connection's certificate. */
export function authenticateCall(
  gateway: Gateway,
  headers: CallHeaders,
  origin: Origin,
): Authenticated<Caller> {
  if (!gateway.requiresCredentials) return gateway.authenticate(undefined, origin);
  const { authorization } = headers;
  const token = headers.header('x-mq-session-token');
  if (authorization === '') return gateway.authenticate(token === '' ? undefined : { token }, origin);
  const claim = parseAuthorization(authorization);
  if (claim === undefined) {
    const presented = unsignedCredentials(authorization);
    return presented === undefined
      ? gateway.refuseLogin('', origin, notSignature)
      : gateway.authenticate(presented, origin);
  }
  const dateTime = headers.header('x-mq-date-time');
  const signedAtMs = readDateTime(dateTime);
  if (signedAtMs === undefined) return gateway.refuseLogin(claim.accessKey, origin, noDateTime);
  const verify = (secretKey: Buffer): boolean => isSignedWith(secretKey, dateTime, claim.signature);
  return gateway.authenticate({ accessKey: claim.accessKey, verify, signedAtMs, token }, origin);
}

function unsignedCredentials(authorization: string): Presented | undefined {
  const space = authorization.indexOf(' ');
  const [scheme, value] = [authorization.slice(0, Math.max(0, space)), authorization.slice(space + 1).trim()];
  if (scheme.toLowerCase() === tokenScheme.toLowerCase()) return { token: value };
  return scheme === forwardedCertificateScheme ? { forwardedCertificate: value } : undefined;
}

/** Authenticates a call to one of the `flotilla.v1` services. */
export function authenticateNative(
  gateway: Gateway,
  call: { readonly metadata: Metadata; getPeer(): string },
): Authenticated<Caller> {
  const headers = headersOf(call.metadata);
  return authenticateCall(gateway, headers, {
    protocol: headers.header(viaHeader) === 'dashboard' ? 'dashboard' : 'native',
    address: call.getPeer(),
    forwardedFor: headers.header(forwardedForHeader),
    security: callSecurity(call),
  });
}
