import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import type { AuthSettings, Sabotage, SecuritySettings } from '../../config/types.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { ConnectionLog, type Connection } from '../../net/connection-log.ts';
import { validityProblems, type CertificateStatus, type Diagnostics } from '../../model/diagnostics.ts';
import { plainDialer, signingDialer, type Dialer } from '../../net/dialer.ts';
import { SniffingPort, type PortTls } from '../../net/sniffing-port.ts';
import { parseKeyPair, type KeyPair } from '../../net/signature.ts';
import { subnetMatcher } from '../../net/subnets.ts';
import { TlsFiles } from '../../net/tls-files.ts';
import type { TlsHolder } from '../../net/tls-holder.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { GatewayLogger } from '../logger.ts';
import { noAuthentication, UserAuthenticator, type Authenticator } from './authenticator.ts';
import { loadKeyMaterial, type KeyMaterial, type KeyTexts, type LoadOptions } from './key-material.ts';
import { SecretBox } from './secret-box.ts';
import type { UserSource } from './login.ts';
import type { IssuerKeys } from './subjects/issuer.ts';
import { SubjectAuthenticator, type SubjectAuthenticatorDeps } from './subjects/subject-authenticator.ts';
import { TokenVerifier } from './subjects/token-verifier.ts';

interface Authentication {
  readonly administrator: KeyPair;
  readonly secrets: SecretBox;
  readonly clockSkewMs: number;
}

type Subjects = Pick<SubjectAuthenticatorDeps, 'tokens' | 'certificates' | 'allowsPlaintextTokens'>;

interface OpenOptions extends LoadOptions {
  readonly logger?: Logger;
  /** The keys and certificates that another process has loaded. @default this process loads them */
  readonly inherited?: KeyMaterial;
}

interface Parts {
  readonly clock: Clock;
  readonly authentication: Authentication | undefined;
  readonly subjects: Subjects | undefined;
  readonly clientPort: PortTls;
  readonly peerPort: PortTls | undefined;
  readonly peerPorts: Dialer;
  readonly material: KeyMaterial;
  readonly connections: ConnectionLog;
  /**
   * The settings for connecting to the client ports of other servers. This dialer does not sign calls; use `dialerOf` for one
   * that does.
   */
  readonly clientPorts: Dialer;
  readonly logger: GatewayLogger | undefined;
}

/**
 * Holds a process's TLS files and keys. The process uses them to authenticate its clients and to prove its own identity to other
 * servers.
 */
export class Security {
  readonly #parts: Parts;
  #authenticator: UserAuthenticator | undefined;

  private constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Reads the configured key and certificate files. The watchers that reload the TLS files are added to `stack`, which stops them
   * when it is disposed.
   * @throws FlotillaError CONFIG_INVALID
   */
  static async open(settings: SecuritySettings, options: OpenOptions): Promise<Security> {
    const { clock, logger, isOffline, inherited } = options;
    const { auth, tls, trustedProxies } = settings;
    const material = inherited ?? (await loadKeyMaterial(settings, options));
    const peer = material.tls.get('peer');
    const connections = new ConnectionLog(logger);
    const rejected = (kind: Connection['kind']) => (address: string, cause: string) =>
      connections.failed({ kind, address }, cause);
    const dialer = (files: TlsHolder | undefined): Dialer => ({
      ...plainDialer,
      connections,
      ...(files && { credentials: files.channelCredentials() }),
    });
    const security = new Security({
      clock,
      authentication: auth && material.texts && parseAuthentication(auth, material.texts),
      subjects: isOffline === true ? undefined : auth && (await openSubjects(clock, auth, material.issuers)),
      clientPort: {
        files: material.tls.get('client'),
        required: tls?.required === true,
        clientCertificates: false,
        clientAuthorities: material.tls.get('authorities'),
        isTrustedProxy: trustedProxies && subnetMatcher(trustedProxies),
        onRejected: rejected('clientPort'),
        onOverload: (address, ms) => connections.overloaded(address, ms),
      },
      peerPort: peer && {
        files: peer,
        required: true,
        clientCertificates: true,
        onRejected: rejected('peerPort'),
        onOverload: (address, ms) => connections.overloaded(address, ms),
      },
      peerPorts: dialer(peer),
      clientPorts: dialer(material.tls.get('namesrv')),
      material,
      connections,
      logger,
    });
    if (inherited === undefined) security.#reportInvalidCertificates();
    return security;
  }

  #reportInvalidCertificates(): void {
    for (const fault of validityProblems(this.certificates))
      this.#parts.logger?.error({}, `${fault}; TLS connections fail until the file is replaced`);
  }

  get material(): KeyMaterial {
    return this.#parts.material;
  }

  /** The validity period of each certificate file that this process uses. */
  get certificates(): readonly CertificateStatus[] {
    const all = [...this.material.tls.values()].flatMap(({ material }) => material.certificates);
    return [...new Map(all.map((certificate) => [certificate.file, certificate])).values()];
  }

  get clock(): Clock {
    return this.#parts.clock;
  }

  get issuers(): readonly IssuerKeys[] {
    return this.material.issuers;
  }

  get connections(): ConnectionLog {
    return this.#parts.connections;
  }

  diagnostics(authenticator: Authenticator): Diagnostics {
    return {
      certificates: this.certificates,
      rejectedFiles: [...this.material.tls.values()].flatMap((tls) =>
        tls instanceof TlsFiles ? (tls.rejection ?? []) : [],
      ),
      failedConnections: this.connections.current,
      lockedOutUsers: authenticator instanceof UserAuthenticator ? authenticator.countLockedOut() : 0,
      issuers: this.issuers.map(({ status }) => status),
    };
  }

  get clientPort(): PortTls {
    return this.#parts.clientPort;
  }

  /**
   * A factory for the TLS and PROXY protocol layer of the HTTP admin port, or undefined if it needs neither. The admin port uses the
   * client port's certificate, but still accepts plaintext for health probes and metrics scrapes.
   */
  get adminFront(): ((accept: (socket: Socket) => void) => SniffingPort) | undefined {
    const { clientPort } = this.#parts;
    const plaintextOnly = clientPort.files === undefined;
    if (plaintextOnly && clientPort.isTrustedProxy === undefined) return undefined;
    return (accept) =>
      new SniffingPort({ ...clientPort, required: false, plaintextOnly }, accept, ['http/1.1']);
  }

  get peerPort(): PortTls | undefined {
    return this.#parts.peerPort;
  }

  get peerDialer(): Dialer {
    return this.#parts.peerPorts;
  }

  /** The settings for connecting to NameServers. Calls are signed with the administrator's keys. */
  get namesrvDialer(): Dialer {
    return this.dialerOf(this.#parts.authentication?.administrator);
  }

  /**
   * Returns a dialer for the client ports of other servers. The dialer signs its calls with `keys`, or leaves them unsigned if
   * `keys` is undefined.
   */
  dialerOf(keys: KeyPair | undefined): Dialer {
    const { clientPorts } = this.#parts;
    return keys === undefined ? clientPorts : signingDialer(clientPorts, keys);
  }

  /** Encrypts the secret keys of users. It is undefined if authentication is disabled. */
  get secrets(): SecretBox | undefined {
    return this.#parts.authentication?.secrets;
  }

  authenticator(users: UserSource): Authenticator {
    const { clock, authentication, logger } = this.#parts;
    if (authentication === undefined) return noAuthentication;
    this.#authenticator = new UserAuthenticator({
      ...authentication,
      clock,
      users,
      ...(logger && { logger }),
    });
    return this.#authenticator;
  }

  /** How often each user has presented an old secret key to this process's authenticator. */
  get oldSecretUses(): ReturnType<UserAuthenticator['countOldSecretUses']> {
    return this.#authenticator?.countOldSecretUses() ?? [];
  }

  /** Returns the authenticator for tokens and client certificates, or undefined if authentication is disabled. */
  subjects(users: UserSource, sabotage: readonly Sabotage[] = []): SubjectAuthenticator | undefined {
    const { clock, authentication, subjects } = this.#parts;
    if (authentication === undefined || subjects === undefined) return undefined;
    const ignoresExpiry = sabotage.includes('ignore-token-expiry');
    return new SubjectAuthenticator({
      ...subjects,
      clock,
      users,
      secrets: authentication.secrets,
      ignoresExpiry,
    });
  }
}

async function openSubjects(
  clock: Clock,
  auth: AuthSettings,
  issuers: readonly IssuerKeys[],
): Promise<Subjects> {
  return { ...auth, tokens: issuers.length === 0 ? undefined : await TokenVerifier.open(clock, issuers) };
}

function parseAuthentication(auth: AuthSettings, texts: KeyTexts): Authentication {
  const administrator = parseKeyPair(texts.adminFile, auth.adminFile);
  const mappings = [...(auth.issuers ?? []), auth.certificates].flatMap((source) => source?.users ?? []);
  if (mappings.some(({ user }) => user === administrator.accessKey))
    throw new FlotillaError(
      'CONFIG_INVALID',
      `a token or certificate cannot map to "${administrator.accessKey}", the administrator in auth.adminFile; map it to a user that \`flotilla user set NAME --admin --no-secret\` creates`,
    );
  return {
    administrator,
    secrets: SecretBox.parse(texts.secretsKeyFile, auth.secretsKeyFile),
    clockSkewMs: auth.clockSkewMs,
  };
}
