import { z } from 'zod';
import { isSubnet } from '../net/subnets.ts';
import { identityKeys } from './identity-keys.ts';
import { flag, key, wordsOf, type Key } from './key.ts';
import { duration } from './quantity.ts';
import { formatDuration } from '../model/unit-syntax.ts';

function file(about: string): Key<string | undefined> {
  return key(z.string().min(1).optional(), { type: 'path', about, scope: 'broker' });
}

/** Matches the contents of a key file: a key pair, a hexadecimal key or a PEM block. */
export const keyFileContents = /^[^/\\]{2,}:|^[0-9a-f]{64}(?:\s|$)|-----BEGIN/i;

/** Defines a key that names a file of secrets. Its value is hidden only if an operator has entered a secret instead of the path. */
function secretFile(about: string): Key<string | undefined> {
  return { ...file(about), show: (path = '') => (keyFileContents.test(path) ? '(hidden)' : path) };
}

const subnet = z.string().refine(isSubnet, 'expected an IP address or a CIDR range, for example 10.0.0.0/24');
const subnets: z.ZodType<readonly string[]> = z.preprocess(wordsOf(/[,;\s]+/), z.array(subnet));

/** Keys that apply to both brokers and NameServers (docs/security.md). */
export const securityKeys = {
  'auth.enabled': key(flag, {
    type: 'true|false',
    about:
      'Enables authentication and authorization. Every request on the client port must come from a user whose ACL rules allow it.',
    fallback: 'false',
  }),
  'auth.adminFile': secretFile(
    'File containing the ACCESS_KEY:SECRET_KEY of the initial administrator, who cannot be locked out. Processes also use these credentials to sign their requests to NameServers. Required with auth.enabled. Must be the same on all brokers and NameServers.',
  ),
  'auth.secretsKeyFile': secretFile(
    "File containing the encryption keys that protect users' secret keys, one key of 64 hexadecimal digits per line. The first key is used to encrypt, and any key can decrypt. Required with auth.enabled. Must be the same on all brokers and NameServers.",
  ),
  'auth.clockSkew': key(duration('1s', '36500d', '15h'), {
    type: 'duration',
    about:
      "Maximum difference between a request's signed timestamp and the broker's clock. The Java, Go, Python and C# clients sign their local time as if it were UTC, so a value below 15h rejects clients in some time zones.",
    fallback: '15h',
    show: formatDuration,
  }),
  ...identityKeys,
  'tls.certFile': file(
    'Certificate chain (PEM) for the client port. It is reloaded when the file changes. Default: a generated certificate, which clients cannot verify.',
  ),
  'tls.keyFile': secretFile('Private key (PEM) for tls.certFile.'),
  'tls.required': key(flag, {
    type: 'true|false',
    about:
      'Whether the client port refuses plaintext connections. If false, it accepts both TLS and plaintext. Requires tls.certFile.',
    fallback: 'false',
  }),
  'tls.caFile': file(
    'CA certificates (PEM) used to verify NameServers and the client ports of brokers. Setting this key enables TLS for connections to them. Default: plaintext.',
  ),
  'proxyProtocol.from': key(subnets, {
    type: 'list of IP addresses or CIDR ranges',
    about:
      "Load balancers that may report a client's address with the PROXY protocol (version 1 or 2), on every port except the peer port. They must send the header on all the ports that they forward, or clients can send their own.",
    fallback: '',
    show: (list) => list.join(','),
  }),
  'peerTls.certFile': file(
    'Certificate chain (PEM) that this process presents on peer connections, as both server and client. Set it on all brokers and NameServers or on none.',
  ),
  'peerTls.keyFile': secretFile('Private key (PEM) for peerTls.certFile.'),
  'peerTls.caFile': file(
    'CA certificate (PEM) for peer connections. Any holder of a certificate from this CA can replicate and forward messages, so use a dedicated CA.',
  ),
} as const;
