import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import { decodeText } from '../../config/text-file.ts';
import type { AuthSettings, Sabotage, SecuritySettings } from '../../config/types.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ResourceStack } from '../../lifecycle/resource-stack.ts';
import { ConnectionLog, type Connection } from '../../net/connection-log.ts';
import { validityProblems, type CertificateStatus, type Diagnostics } from '../../model/diagnostics.ts';
import { plainDialer, signingDialer, type Dialer } from '../../net/dialer.ts';
import { SniffingPort, type PortTls } from '../../net/sniffing-port.ts';
import { parseKeyPair, type KeyPair } from '../../net/signature.ts';
import { subnetMatcher } from '../../net/subnets.ts';
import { TlsFiles } from '../../net/tls-files.ts';
import type { TlsPaths } from '../../net/tls-material.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { GatewayLogger } from '../logger.ts';
import { noAuthentication, UserAuthenticator, type Authenticator } from './authenticator.ts';
import { SecretBox } from './secret-box.ts';
import type { UserSource } from './login.ts';
import { Issuer } from './subjects/issuer.ts';
import { SubjectAuthenticator, type SubjectAuthenticatorDeps } from './subjects/subject-authenticator.ts';
import { TokenVerifier } from './subjects/token-verifier.ts';

interface Authentication {
  readonly administrator: KeyPair;
  readonly secrets: SecretBox;
  readonly clockSkewMs: number;
}

interface Subjects extends Pick<
  SubjectAuthenticatorDeps,
  'tokens' | 'certificates' | 'allowsPlaintextTokens'
> {
  readonly issuers: readonly Issuer[];
}

interface OpenOptions {
  readonly clock: Clock;
  readonly stack: ResourceStack;
  readonly logger?: Logger;
  /** Only checks the files: no issuer is contacted, and the result accepts no tokens or certificates. @default false */
  readonly isOffline?: boolean;
}

interface Parts {
  readonly clock: Clock;
  readonly authentication: Authentication | undefined;
  readonly subjects: Subjects | undefined;
  readonly clientPort: PortTls;
  readonly peerPort: PortTls | undefined;
  readonly peerPorts: Dialer;
  readonly files: readonly TlsFiles[];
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
  static async open(
    settings: SecuritySettings,
    { clock, stack, logger, isOffline }: OpenOptions,
  ): Promise<Security> {
    const watch = async (section: string, paths: TlsPaths | undefined): Promise<TlsFiles | undefined> =>
      paths &&
      stack.use(
        await TlsFiles.open({ paths, section, onChange: (problem) => report(logger, paths, problem) }),
      );
    const watchCa = (section: string, caFile: string | undefined): Promise<TlsFiles | undefined> =>
      watch(section, caFile === undefined ? undefined : { caFile });
    const { auth, tls, namesrvCaFile, peerTls, trustedProxies } = settings;
    const authentication = auth && (await readAuthentication(auth));
    const client = await watch('tls', tls && { certFile: tls.certFile, keyFile: tls.keyFile });
    const authorities = await watchCa('auth.certificates', auth?.certificates?.caFile);
    const peer = await watch('peerTls', peerTls);
    const namesrv = await watchCa('tls', namesrvCaFile);
    const connections = new ConnectionLog(logger);
    const rejected = (kind: Connection['kind']) => (address: string, cause: string) =>
      connections.failed({ kind, address }, cause);
    const dialer = (files: TlsFiles | undefined): Dialer => ({
      ...plainDialer,
      connections,
      ...(files && { credentials: files.channelCredentials() }),
    });
    const security = new Security({
      clock,
      authentication,
      subjects: isOffline === true ? undefined : auth && (await openSubjects(clock, auth, stack, logger)),
      clientPort: {
        files: client,
        required: tls?.required === true,
        clientCertificates: false,
        clientAuthorities: authorities,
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
      clientPorts: dialer(namesrv),
      files: [client, authorities, peer, namesrv].filter((files) => files !== undefined),
      connections,
      logger,
    });
    for (const fault of validityProblems(security.certificates))
      logger?.error(`${fault}; TLS connections fail until the file is replaced`);
    return security;
  }

  /** The validity period of each certificate file that this process uses. */
  get certificates(): readonly CertificateStatus[] {
    const all = this.#parts.files.flatMap(({ material }) => material.certificates);
    return [...new Map(all.map((certificate) => [certificate.file, certificate])).values()];
  }

  get clock(): Clock {
    return this.#parts.clock;
  }

  get issuers(): readonly Issuer[] {
    return this.#parts.subjects?.issuers ?? [];
  }

  get connections(): ConnectionLog {
    return this.#parts.connections;
  }

  diagnostics(authenticator: Authenticator): Diagnostics {
    return {
      certificates: this.certificates,
      rejectedFiles: this.#parts.files.flatMap(({ rejection }) => rejection ?? []),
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
  stack: ResourceStack,
  logger: Logger | undefined,
): Promise<Subjects> {
  const issuers = (auth.issuers ?? []).map((settings) => stack.use(new Issuer(clock, settings, logger)));
  return {
    ...auth,
    issuers,
    tokens: issuers.length === 0 ? undefined : await TokenVerifier.open(clock, issuers),
  };
}

async function readAuthentication(auth: AuthSettings): Promise<Authentication> {
  const administrator = parseKeyPair(await readText(auth, 'adminFile'), auth.adminFile);
  const mappings = [...(auth.issuers ?? []), auth.certificates].flatMap((source) => source?.users ?? []);
  if (mappings.some(({ user }) => user === administrator.accessKey))
    throw new FlotillaError(
      'CONFIG_INVALID',
      `a token or certificate cannot map to "${administrator.accessKey}", the administrator in auth.adminFile; map it to a user that \`flotilla user set NAME --admin --no-secret\` creates`,
    );
  return {
    administrator,
    secrets: SecretBox.parse(await readText(auth, 'secretsKeyFile'), auth.secretsKeyFile),
    clockSkewMs: auth.clockSkewMs,
  };
}

async function readText(auth: AuthSettings, key: 'adminFile' | 'secretsKeyFile'): Promise<string> {
  const path = auth[key];
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `auth.${key}: cannot read ${path}`, { cause: error });
  }
  return decodeText(bytes, path);
}

function report(logger: GatewayLogger | undefined, paths: TlsPaths, problem: Error | undefined): void {
  if (problem === undefined)
    logger?.warn({ ...paths }, 'TLS files changed and are in use for new connections');
  else
    logger?.error(
      { ...paths, err: problem },
      'TLS files changed and cannot be used; the old ones stay in use',
    );
}
