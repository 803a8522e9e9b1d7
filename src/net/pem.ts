import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';

/**
 * Parses the certificates in a file, which may be PEM in any text encoding or a single DER certificate. If this function throws,
 * the caller must prefix the error message with the file name.
 */
export function parseCertificates(bytes: Buffer): readonly [X509Certificate, ...X509Certificate[]] {
  const blocks = blocksOf(bytes, '(?:TRUSTED |X509 )?CERTIFICATE');
  try {
    const [first = bytes, ...others] = blocks;
    return [new X509Certificate(first), ...others.map((block) => new X509Certificate(block))];
  } catch {
    if (blocks.length > 0) throw new Error('contains a damaged certificate');
    const hint = blocksOf(bytes, '[A-Z ]*PRIVATE KEY').length > 0 ? 'a private key, but ' : '';
    throw new Error(`contains ${hint}no certificate in PEM or DER format`);
  }
}

/** Parses a private key in PEM or DER format. If this function throws, the caller must prefix the error message with the file name. */
export function parsePrivateKey(bytes: Buffer): KeyObject {
  const [block] = blocksOf(bytes, '[A-Z ]*PRIVATE KEY');
  if (block?.includes('ENCRYPTED') === true)
    throw new Error('contains an encrypted key; decrypt it with `openssl pkey -in FILE -out NEW_FILE`');
  const types = ['pkcs8', 'pkcs1', 'sec1'] as const;
  const inputs =
    block === undefined ? types.map((type) => ({ key: bytes, format: 'der', type }) as const) : [block];
  for (const input of inputs) {
    try {
      return createPrivateKey(input);
    } catch {
      continue;
    }
  }
  throw new Error('contains no unencrypted private key in PEM or DER format');
}

export function pemOf(certificates: readonly X509Certificate[]): Buffer {
  return Buffer.from(certificates.map(String).join(''));
}

/**
 * Returns the PEM blocks whose label matches the regular expression `label`. The file may be UTF-16 of either byte order: PEM is
 * ASCII, so removing the zero bytes is enough to decode it.
 */
function blocksOf(bytes: Buffer, label: string): readonly string[] {
  const text = bytes.toString('latin1').replaceAll('\0', '').replaceAll(/\r\n?/g, '\n');
  return text.match(new RegExp(`-----BEGIN ${label}-----[^]*?-----END ${label}-----`, 'g')) ?? [];
}
