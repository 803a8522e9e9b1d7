import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { ConnectOptions } from '../../client/connect/connect-options.ts';
import { decodeText } from '../../config/text-file.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { bearerDialer, plainDialer, signingDialer, type Dialer } from '../../net/dialer.ts';
import { LoopbackCredentials, remoteAddressIn } from '../../net/loopback-credentials.ts';
import { parseCertificates, parsePrivateKey, pemOf } from '../../net/pem.ts';
import { parseKeyPair, type KeyPair } from '../../net/signature.ts';
import { tlsCredentials } from '../../net/tls-credentials.ts';
import { parseFile } from '../../net/tls-material.ts';
import { LoginFile, type LoginTarget } from './login/login-file.ts';
import { LoginSession } from './login/login-session.ts';
import type { NamedFile, SecuritySettings } from './security-settings.ts';
import { TokenFile, type TokenSource } from './token-file.ts';
import { readFile } from './user-files.ts';

interface TlsFiles {
  readonly ca: Buffer | undefined;
  readonly cert: Buffer | undefined;
  readonly key: string | Buffer | undefined;
}

interface Token {
  readonly source: TokenSource;
  readonly allowsPlaintext: boolean;
}

/** The TLS files and credentials with which a command connects to one cluster. */
export class ClusterAccess {
  readonly target: LoginTarget;
  readonly settings: SecuritySettings;
  readonly #tls: TlsFiles | undefined;

  /** @throws FlotillaError CONFIG_INVALID */
  constructor(target: LoginTarget, settings: SecuritySettings) {
    this.target = target;
    this.settings = settings;
    this.#tls = readTlsFiles(settings);
  }

  /** The flag, variable or key that selects the identity, if any. It takes precedence over a stored login. */
  get identitySource(): string | undefined {
    const { credentials, tokenFile, cert } = this.settings;
    return (credentials ?? tokenFile ?? cert)?.source;
  }

  /** Identifies the cluster. One address can lead to different clusters, as a forwarded port does, so the CA counts too. */
  get fingerprint(): string {
    const parts = [this.target.addresses.toSorted(), this.#tls?.ca?.toString()];
    return createHash('sha256').update(JSON.stringify(parts)).digest('hex');
  }

  keys(): KeyPair | undefined {
    const { credentials: file } = this.settings;
    return file && parseKeyPair(decodeText(readFile(file.path, file.source), file.path), file.path);
  }

  /** Returns a dialer that authenticates its calls with the selected identity. */
  dialer(): Dialer {
    const [keys, token] = [this.keys(), this.#token()];
    if (token === undefined)
      return keys === undefined ? this.#channel() : signingDialer(this.#channel(), keys);
    const { source, allowsPlaintext } = token;
    const dialer = bearerDialer(this.tokenChannel(allowsPlaintext), () => source.token);
    return { ...dialer, refresh: () => source.refresh() };
  }

  connectOptions(): ConnectOptions {
    const [keys, token] = [this.keys(), this.#token()];
    const shared = { addresses: this.target.addresses, tls: this.#tls };
    if (token === undefined)
      return {
        ...shared,
        credentials: keys && { accessKey: keys.accessKey, secretKey: keys.secretKey.toString() },
      };
    const { source, allowsPlaintext } = token;
    this.#isConfined(allowsPlaintext);
    const credentials = (): Promise<{ token: string }> =>
      source.refresh().then(() => ({ token: source.token }));
    return { ...shared, credentials, allowPlaintextTokens: allowsPlaintext };
  }

  /**
   * Returns a dialer without credentials, whose connections may carry a token.
   * @throws FlotillaError USAGE if the token would reach another machine in plaintext
   */
  tokenChannel(allowsPlaintext = this.settings.allowsPlaintextTokens): Dialer {
    return this.#isConfined(allowsPlaintext)
      ? { ...plainDialer, credentials: new LoopbackCredentials() }
      : this.#channel();
  }

  /** Whether a token must stay on this machine. @throws FlotillaError USAGE if it must, and the cluster is elsewhere */
  #isConfined(allowsPlaintext: boolean): boolean {
    if (this.#tls !== undefined || allowsPlaintext) return false;
    const remote = remoteAddressIn(this.target.addresses);
    if (remote === undefined) return true;
    throw new FlotillaError('USAGE', `the token would be sent to ${remote} in plaintext`, {
      next: 'enable TLS with --ca, or pass --allow-plaintext-tokens if the network is trusted',
    });
  }

  #channel(): Dialer {
    return this.#tls === undefined ? plainDialer : { ...plainDialer, credentials: tlsCredentials(this.#tls) };
  }

  #token(): Token | undefined {
    const { tokenFile, allowsPlaintextTokens: allowsPlaintext } = this.settings;
    if (tokenFile !== undefined) return { source: TokenFile.open(tokenFile), allowsPlaintext };
    if (this.identitySource !== undefined) return undefined;
    const file = new LoginFile(this.target);
    // A user without a readable home directory has no login.
    const login = existsSync(file.path) ? file.read() : undefined;
    if (login?.cluster !== this.fingerprint) return undefined;
    return {
      source: new LoginSession(file, login),
      allowsPlaintext: allowsPlaintext || login.allowsPlaintext,
    };
  }
}

function readTlsFiles({ ca, cert, certKey }: SecuritySettings): TlsFiles | undefined {
  if (ca === undefined && cert === undefined) return undefined;
  const files = {
    ca: ca && pemOf(parsed(ca, parseCertificates)),
    cert: cert && pemOf(parsed(cert, parseCertificates)),
    key: certKey && parsed(certKey, parsePrivateKey).export({ type: 'pkcs8', format: 'pem' }),
  };
  try {
    if (cert !== undefined) tlsCredentials(files);
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `cannot use ${cert?.path} with the key in ${certKey?.path}`, {
      cause: toError(error),
      next: 'check that the key belongs to the certificate',
    });
  }
  return files;
}

function parsed<T>({ path, source }: NamedFile, parse: (bytes: Buffer) => T): T {
  return parseFile(path, readFile(path, source), parse);
}
