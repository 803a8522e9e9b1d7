import { isClaims, type Claims } from './subjects.ts';

export interface UnverifiedToken {
  readonly header: Claims;
  readonly claims: Claims;
}

/** Decodes a JSON Web Token without verifying it. Returns undefined for any other text, such as an opaque token. */
export function decodeToken(token: string): UnverifiedToken | undefined {
  const parts = token.split('.', 4);
  if (parts.length !== 3) return undefined;
  const [header, claims] = parts.slice(0, 2).map(parsePart);
  return isClaims(header) && isClaims(claims) ? { header, claims } : undefined;
}

function parsePart(part: string): unknown {
  try {
    return JSON.parse(Buffer.from(part, 'base64url').toString());
  } catch {
    return undefined;
  }
}
