import { generateKeyPairSync, randomBytes, sign, type KeyObject } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A certificate and its private key, in PEM format. */
interface Identity {
  readonly cert: string;
  readonly key: string;
}

/** The start and end of the validity period, in days from now. */
type Validity = readonly [from: number, to: number];

export interface TestAuthority {
  /** The authority's own certificate, in PEM format. */
  readonly cert: string;
  /** Issues a certificate for localhost and 127.0.0.1. By default, it has the authority's validity period. */
  issue(name: string, validity?: Validity): Identity;
  /** Creates an intermediate authority. By default, it has this authority's validity period. */
  intermediate(name: string, validity?: Validity): TestAuthority;
}

interface AuthorityOptions {
  /** @default from 90 days ago until 90 days from now */
  readonly validity?: Validity | undefined;
  /** Additional IPv4 addresses that every issued certificate covers. @default none */
  readonly addresses?: readonly string[] | undefined;
  /** Additional host names that every issued certificate covers. @default none */
  readonly hostNames?: readonly string[] | undefined;
}

interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** Creates a certificate authority at run time, so that the repository contains no certificates that could expire. */
export function testAuthority(name = 'test authority', options: AuthorityOptions = {}): TestAuthority {
  return newAuthority(name, options);
}

function newAuthority(
  name: string,
  options: AuthorityOptions,
  parent?: { name: string; keys: KeyPair },
): TestAuthority {
  const own = newKeys();
  const cert = certificate({
    ...options,
    subject: name,
    issuer: parent?.name ?? name,
    keys: own,
    signer: parent?.keys ?? own,
    authority: true,
  });
  return {
    cert,
    intermediate: (subject, validity = options.validity) =>
      newAuthority(subject, { ...options, validity }, { name, keys: own }),
    issue(subject, validity = options.validity) {
      const keys = newKeys();
      return {
        cert: certificate({
          ...options,
          subject,
          issuer: name,
          keys,
          signer: own,
          authority: false,
          validity,
        }),
        key: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
      };
    },
  };
}

/** Writes `NAME.crt`, `NAME.key` and `ca.crt`, replacing each file atomically. */
export function writeIdentity(
  dir: string,
  name: string,
  { cert, key }: Identity,
  authority: { readonly cert: string },
): { certFile: string; keyFile: string; caFile: string } {
  const files = {
    certFile: join(dir, `${name}.crt`),
    keyFile: join(dir, `${name}.key`),
    caFile: join(dir, 'ca.crt'),
  };
  replaceFile(files.certFile, cert);
  replaceFile(files.keyFile, key);
  replaceFile(files.caFile, authority.cert);
  return files;
}

export function replaceFile(path: string, text: string | Buffer): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

function newKeys(): KeyPair {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' });
}

const dayMs = 86_400_000;
const oid = {
  commonName: [0x55, 0x04, 0x03],
  ecdsaWithSha256: [0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02],
  basicConstraints: [0x55, 0x1d, 0x13],
  subjectAltName: [0x55, 0x1d, 0x11],
} as const;

/** Builds an X.509 version 3 certificate by encoding the DER directly. */
function certificate(
  what: AuthorityOptions & {
    subject: string;
    issuer: string;
    keys: KeyPair;
    signer: KeyPair;
    authority: boolean;
  },
): string {
  const now = Date.now();
  const [from, to] = what.validity ?? [-90, 90];
  const addresses = ['127.0.0.1', ...(what.addresses ?? [])].map((address) =>
    der(0x87, Buffer.from(address.split('.').map(Number))),
  );
  const names = ['localhost', ...(what.hostNames ?? [])].map((name) => der(0x82, Buffer.from(name)));
  const extensions = what.authority
    ? sequence(objectId(oid.basicConstraints), octets(sequence(der(0x01, Buffer.from([0xff])))))
    : sequence(objectId(oid.subjectAltName), octets(sequence(...names, ...addresses)));
  const algorithm = sequence(objectId(oid.ecdsaWithSha256));
  const body = sequence(
    der(0xa0, der(0x02, Buffer.from([2]))),
    der(0x02, Buffer.concat([Buffer.from([0x01]), randomBytes(8)])),
    algorithm,
    distinguishedName(what.issuer),
    sequence(time(now + from * dayMs), time(now + to * dayMs)),
    distinguishedName(what.subject),
    what.keys.publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(extensions)),
  );
  const signature = sign('sha256', body, what.signer.privateKey);
  const whole = sequence(body, algorithm, der(0x03, Buffer.concat([Buffer.from([0]), signature])));
  const lines = whole.toString('base64').match(/.{1,64}/g) ?? [];
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
}

function der(tag: number, content: Buffer): Buffer {
  const { length } = content;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

function sequence(...parts: Buffer[]): Buffer {
  return der(0x30, Buffer.concat(parts));
}

function objectId(bytes: readonly number[]): Buffer {
  return der(0x06, Buffer.from(bytes));
}

function octets(content: Buffer): Buffer {
  return der(0x04, content);
}

function distinguishedName(name: string): Buffer {
  return sequence(der(0x31, sequence(objectId(oid.commonName), der(0x0c, Buffer.from(name)))));
}

function time(ms: number): Buffer {
  const text = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  return der(0x18, Buffer.from(text));
}
