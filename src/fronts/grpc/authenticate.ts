import { refused, type Checked } from '../../errors/outcome.ts';
import type { Caller, Gateway, Origin } from '../../gateway/api.ts';
import { isSignedWith, parseAuthorization, readDateTime } from '../../net/signature.ts';
import { forwardedForHeader, viaHeader } from '../../proto/forwarded-for.ts';
import { headersOf, type CallHeaders, type Metadata } from './headers.ts';

const notSignature = refused('UNAUTHORIZED', 'the authorization header is not an MQv2-HMAC-SHA1 signature');
const noDateTime = refused('UNAUTHORIZED', 'the header x-mq-date-time is missing or malformed');

/** Authenticates a gRPC call by verifying the signature in its headers. The signature has the format that RocketMQ 5 clients use. */
export function authenticateCall(gateway: Gateway, headers: CallHeaders, origin: Origin): Checked<Caller> {
  if (!gateway.requiresCredentials || headers.authorization === '')
    return gateway.authenticate(undefined, origin);
  const claim = parseAuthorization(headers.authorization);
  if (claim === undefined) return gateway.refuseLogin('', origin, notSignature);
  const dateTime = headers.header('x-mq-date-time');
  const signedAtMs = readDateTime(dateTime);
  if (signedAtMs === undefined) return gateway.refuseLogin(claim.accessKey, origin, noDateTime);
  const verify = (secretKey: Buffer): boolean => isSignedWith(secretKey, dateTime, claim.signature);
  return gateway.authenticate({ accessKey: claim.accessKey, verify, signedAtMs }, origin);
}

/** Authenticates a call to one of the `flotilla.v1` services. */
export function authenticateNative(
  gateway: Gateway,
  call: { readonly metadata: Metadata; getPeer(): string },
): Checked<Caller> {
  const headers = headersOf(call.metadata);
  return authenticateCall(gateway, headers, {
    protocol: headers.header(viaHeader) === 'dashboard' ? 'dashboard' : 'native',
    address: call.getPeer(),
    forwardedFor: headers.header(forwardedForHeader),
  });
}
