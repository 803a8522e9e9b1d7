import { Reader, Writer } from '../../bytes/bytes.ts';

/** A replaced secret key that is still accepted. */
export interface OldSecret {
  readonly sealedSecret: Buffer;
  /** In ms since 1970. */
  readonly expiresAtMs: number;
}

export interface Secrets {
  /** The secret key, encrypted by a gateway, or `absentSecret`. The store cannot decrypt it. */
  readonly sealedSecret: Buffer;
  /** It stays in the record after it has expired, until the secrets change again. */
  readonly oldSecret?: OldSecret | undefined;
}

/** Stands for the secret key of a user who has none. No release can decrypt it, so every release refuses all signatures. */
export const absentSecret = Buffer.of(1);

/**
 * Starts a value that holds two secrets. It sorts before every sealed secret, so such a value wins against the copy without the old
 * secret that an older broker group stores under the same version.
 */
const pairMarker = 0;

/** Encodes the secrets as the one value that a change and a user record hold (docs/internals/file-formats.md). */
export function packSecrets({ sealedSecret, oldSecret }: Secrets): Buffer {
  if (oldSecret === undefined) return sealedSecret;
  const writer = new Writer().u8(pairMarker).bytes(sealedSecret);
  return writer.bytes(oldSecret.sealedSecret).varint(oldSecret.expiresAtMs).finish();
}

export function unpackSecrets(packed: Buffer): Secrets {
  if (!holdsOldSecret(packed)) return { sealedSecret: packed };
  const reader = new Reader(packed.subarray(1));
  return {
    sealedSecret: reader.bytes(),
    oldSecret: { sealedSecret: reader.bytes(), expiresAtMs: reader.varint() },
  };
}

export function holdsOldSecret(packed: Buffer): boolean {
  return packed[0] === pairMarker;
}

export function hasSecret({ sealedSecret }: Secrets): boolean {
  return !sealedSecret.equals(absentSecret);
}
