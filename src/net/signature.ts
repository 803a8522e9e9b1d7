import { createHmac, timingSafeEqual } from 'node:crypto';
import { FlotillaError } from '../errors/flotilla-error.ts';

export interface KeyPair {
  readonly accessKey: string;
  readonly secretKey: Buffer;
}

/** The parsed `authorization` header of a signed call. */
interface Authorization {
  readonly accessKey: string;
  readonly signature: Buffer;
}

const scheme = 'MQv2-HMAC-SHA1';
const signatureBytes = 20;

/** Returns the headers that sign a call as official RocketMQ 5 clients do. The HMAC-SHA1 covers only the `x-mq-date-time` value. */
export function signedHeaders(
  { accessKey, secretKey }: KeyPair,
  now: Date,
): Readonly<Record<string, string>> {
  const dateTime = now.toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const signature = hmac(secretKey, dateTime).toString('hex').toUpperCase();
  return {
    'x-mq-date-time': dateTime,
    authorization: `${scheme} Credential=${accessKey}, SignedHeaders=x-mq-date-time, Signature=${signature}`,
  };
}

/** The schemes of an `authorization` header that carries a token, or a certificate that another server has checked. */
export const tokenScheme = 'Bearer';
export const forwardedCertificateScheme = 'Flotilla-Certificate';

/**
 * Parses `MQv2-HMAC-SHA1 Credential=KEY[/REGION[/SERVICE]], SignedHeaders=x-mq-date-time, Signature=HEX`. Returns undefined for
 * anything else.
 */
export function parseAuthorization(header: string): Authorization | undefined {
  const space = header.indexOf(' ');
  if (space === -1 || header.slice(0, space) !== scheme) return undefined;
  const fields = new Map<string, string>();
  for (const part of header.slice(space + 1).split(',')) {
    const equals = part.indexOf('=');
    if (equals !== -1) fields.set(part.slice(0, equals).trim(), part.slice(equals + 1).trim());
  }
  const [accessKey = ''] = (fields.get('Credential') ?? '').split('/');
  const hex = fields.get('Signature') ?? '';
  if (accessKey === '' || !/^[0-9a-fA-F]{40}$/.test(hex)) return undefined;
  return { accessKey, signature: Buffer.from(hex, 'hex') };
}

/** Verifies, in constant time, that `signature` is the HMAC of `dateTime` under the secret key. */
export function isSignedWith(secretKey: Buffer, dateTime: string, signature: Buffer): boolean {
  return signature.length === signatureBytes && timingSafeEqual(hmac(secretKey, dateTime), signature);
}

function hmac(secretKey: Buffer, text: string): Buffer {
  return createHmac('sha1', secretKey).update(text, 'utf8').digest();
}

/**
 * Parses an `x-mq-date-time` value (`20260102T030405Z` or RFC 3339) to ms since 1970, or returns undefined if it is malformed.
 * The Java, Go, Python and C# clients send their local time but label it as UTC, so the result may be off by their time zone
 * offset.
 */
export function readDateTime(text: string): number | undefined {
  const compact = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/.exec(text);
  const iso = compact === null ? text : text.replace(/^(....)(..)(.....)(..)(..Z)$/, '$1-$2-$3:$4:$5');
  if (!/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(iso)) return undefined;
  const milliseconds = Date.parse(iso);
  return Number.isNaN(milliseconds) ? undefined : milliseconds;
}

/**
 * Parses `ACCESS_KEY:SECRET_KEY`, the format of credential files.
 * @throws FlotillaError CONFIG_INVALID, whose message includes `origin` but never the secret text
 */
export function parseKeyPair(text: string, origin: string): KeyPair {
  const match = /^([a-zA-Z0-9._-]{1,64}):(\S{16,256})$/.exec(text.trim());
  const [, accessKey = '', secretKey = ''] = match ?? [];
  if (match === null)
    throw new FlotillaError(
      'CONFIG_INVALID',
      `${origin}: expected ACCESS_KEY:SECRET_KEY, with a secret of 16 to 256 characters`,
    );
  return { accessKey, secretKey: Buffer.from(secretKey) };
}
