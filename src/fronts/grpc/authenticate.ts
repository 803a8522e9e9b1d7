import { refused, type Checked } from '../../errors/outcome.ts';
import type { Authenticator } from '../../gateway/access/authenticator.ts';
import { isSignedWith, parseAuthorization, readDateTime } from '../../net/signature.ts';
import type { CallHeaders } from './headers.ts';

const notSignature = refused('UNAUTHORIZED', 'the authorization header is not an MQv2-HMAC-SHA1 signature');
const noDateTime = refused('UNAUTHORIZED', 'the header x-mq-date-time is missing or malformed');

/** Authenticates a gRPC call by verifying the signature in its headers. The signature has the format that RocketMQ 5 clients use. */
export function authenticateCall<T>(authenticator: Authenticator<T>, headers: CallHeaders): Checked<T> {
  if (!authenticator.requiresCredentials || headers.authorization === '')
    return authenticator.authenticate(undefined);
  const claim = parseAuthorization(headers.authorization);
  if (claim === undefined) return notSignature;
  const dateTime = headers.header('x-mq-date-time');
  const signedAtMs = readDateTime(dateTime);
  if (signedAtMs === undefined) return noDateTime;
  const verify = (secretKey: Buffer): boolean => isSignedWith(secretKey, dateTime, claim.signature);
  return authenticator.authenticate({ accessKey: claim.accessKey, verify, signedAtMs });
}
