import { FlotillaError } from '../errors/flotilla-error.ts';
import type { namesrvKeys, Values } from './keys.ts';
import type {
  AuthSettings,
  CertificateSettings,
  PeerTlsSettings,
  SecuritySettings,
  TlsSettings,
} from './types.ts';

type SecurityValues = Pick<
  Values<typeof namesrvKeys>,
  Extract<
    keyof typeof namesrvKeys,
    `auth.${string}` | `tls.${string}` | `peerTls.${string}` | 'proxyProtocol.from'
  >
>;

/**
 * Reads the authentication and TLS settings.
 * @throws FlotillaError CONFIG_INVALID if a key is set without another key that it requires
 */
export function readSecurity(values: SecurityValues): SecuritySettings {
  const trustedProxies = values['proxyProtocol.from'];
  return {
    auth: readAuth(values),
    tls: readTls(values),
    namesrvCaFile: values['tls.caFile'],
    peerTls: readPeerTls(values),
    ...(trustedProxies.length > 0 && { trustedProxies }),
  };
}

function readAuth(values: SecurityValues): AuthSettings | undefined {
  const adminFile = values['auth.adminFile'];
  const secretsKeyFile = values['auth.secretsKeyFile'];
  const [issuers, certificates] = [values['auth.oidc'], readCertificates(values)];
  if (!values['auth.enabled']) {
    if (issuers.length === 0 && certificates === undefined) return undefined;
    throw invalid(`${issuers.length > 0 ? 'auth.oidc' : 'auth.certificates'} needs auth.enabled`);
  }
  if (adminFile === undefined || secretsKeyFile === undefined)
    throw invalid('auth.enabled needs auth.adminFile and auth.secretsKeyFile');
  return {
    adminFile,
    secretsKeyFile,
    clockSkewMs: values['auth.clockSkew'],
    ...(issuers.length > 0 && { issuers }),
    ...(values['auth.allowPlaintextTokens'] && { allowsPlaintextTokens: true }),
    ...(certificates && { certificates }),
  };
}

function readCertificates(values: SecurityValues): CertificateSettings | undefined {
  const [caFile, users] = [values['auth.certificates.caFile'], values['auth.certificates.users']];
  if (caFile === undefined && users.length === 0) return undefined;
  if (caFile === undefined || users.length === 0)
    throw invalid('auth.certificates.caFile and auth.certificates.users must be set together');
  return { caFile, users, subjectClaim: values['auth.certificates.subjectClaim'] };
}

function readTls(values: SecurityValues): TlsSettings | undefined {
  const certFile = values['tls.certFile'];
  const keyFile = values['tls.keyFile'];
  const required = values['tls.required'];
  if (certFile !== undefined && keyFile !== undefined) return { certFile, keyFile, required };
  if (certFile !== undefined || keyFile !== undefined)
    throw invalid('tls.certFile and tls.keyFile must be set together');
  if (required) throw invalid('tls.required needs tls.certFile and tls.keyFile');
  return undefined;
}

function readPeerTls(values: SecurityValues): PeerTlsSettings | undefined {
  const certFile = values['peerTls.certFile'];
  const keyFile = values['peerTls.keyFile'];
  const caFile = values['peerTls.caFile'];
  if (certFile !== undefined && keyFile !== undefined && caFile !== undefined)
    return { certFile, keyFile, caFile };
  if (certFile === undefined && keyFile === undefined && caFile === undefined) return undefined;
  throw invalid('peerTls.certFile, peerTls.keyFile and peerTls.caFile must be set together');
}

function invalid(message: string): FlotillaError {
  return new FlotillaError('CONFIG_INVALID', message);
}

/** Settings that disable authentication and TLS. */
export const noSecurity: SecuritySettings = {
  auth: undefined,
  tls: undefined,
  namesrvCaFile: undefined,
  peerTls: undefined,
};
