import { createCipheriv, createDecipheriv, createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { FlotillaError } from '../../errors/flotilla-error.ts';

const version = 1;
const idBytes = 4;
const nonceBytes = 12;
const tagBytes = 16;
const headBytes = 1 + idBytes + nonceBytes + tagBytes;

interface SealingKey {
  readonly id: Buffer;
  readonly key: Buffer;
}

/**
 * Encrypts the secret keys of users, so that the CommitLog, saved state, backups and dumps do not reveal them. The secret keys
 * cannot be hashed like passwords, because verifying a signature requires the original key. Anyone who has the encryption keys
 * can therefore read every user's secret key.
 */
export class SecretBox {
  readonly #keys: readonly SealingKey[];

  private constructor(keys: readonly SealingKey[]) {
    this.#keys = keys;
  }

  /**
   * Parses the file that holds the encryption keys.
   * @param text one key per line, as 64 hexadecimal digits. The first key encrypts, and any of the keys can decrypt
   * @throws FlotillaError CONFIG_INVALID
   */
  static parse(text: string, origin: string): SecretBox {
    const lines = text.split(/\s+/).filter((line) => line !== '');
    if (lines.length === 0 || !lines.every((line) => /^[0-9a-fA-F]{64}$/.test(line)))
      throw new FlotillaError('CONFIG_INVALID', `${origin}: expected lines of 64 hexadecimal digits`);
    const keys = lines.map((line) => Buffer.from(line, 'hex'));
    return new SecretBox(keys.map((key) => ({ key, id: keyId(key) })));
  }

  /** Encrypts a secret and binds it to the user's name, so that it cannot be decrypted for another user. */
  seal(user: string, secret: Buffer): Buffer {
    const [first] = this.#keys;
    if (first === undefined)
      throw new FlotillaError('CONFIG_INVALID', 'no key for encrypting secrets is configured');
    const nonce = randomBytes(nonceBytes);
    const cipher = createCipheriv('aes-256-gcm', first.key, nonce).setAAD(Buffer.from(user));
    const sealed = Buffer.concat([cipher.update(secret), cipher.final()]);
    return Buffer.concat([Buffer.from([version]), first.id, nonce, cipher.getAuthTag(), sealed]);
  }

  /** Whether `sealed` holds this secret and is encrypted with the first key, so that sealing it again would achieve nothing. */
  isCurrent(user: string, sealed: Buffer, secret: Buffer): boolean {
    const stored = new SecretBox(this.#keys.slice(0, 1)).open(user, sealed);
    return stored?.length === secret.length && timingSafeEqual(stored, secret);
  }

  /** Decrypts a secret. Returns undefined if the secret was encrypted with an unknown key or for another user, or is damaged. */
  open(user: string, sealed: Buffer): Buffer | undefined {
    if (sealed.length < headBytes || sealed[0] !== version) return undefined;
    const id = sealed.subarray(1, 1 + idBytes);
    const nonce = sealed.subarray(1 + idBytes, 1 + idBytes + nonceBytes);
    const tag = sealed.subarray(headBytes - tagBytes, headBytes);
    const key = this.#keys.find((candidate) => candidate.id.equals(id))?.key;
    if (key === undefined) return undefined;
    const cipher = createDecipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(user)).setAuthTag(tag);
    try {
      return Buffer.concat([cipher.update(sealed.subarray(headBytes)), cipher.final()]);
    } catch {
      // Decryption throws if the AES-GCM authentication tag does not match.
      return undefined;
    }
  }
}

function keyId(key: Buffer): Buffer {
  return createHash('sha256').update(key).digest().subarray(0, idBytes);
}
