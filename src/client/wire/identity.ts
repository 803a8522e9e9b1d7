import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { credentials, type ChannelCredentials, type Metadata } from '@grpc/grpc-js';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { checkIdsHeader } from '../../proto/check-ids.ts';
import { sdkVersion } from '../../proto/sdk-version.ts';
import { plainDialer, type Dialer } from '../../net/dialer.ts';
import { LoopbackCredentials, remoteAddressIn } from '../../net/loopback-credentials.ts';
import { parseCertificates, parsePrivateKey, pemOf } from '../../net/pem.ts';
import { tlsCredentials } from '../../net/tls-credentials.ts';
import type { TlsOptions, IdentityOptions } from './credentials/security-options.ts';
import { defaultTransport } from './transport.ts';
import type { Hooks } from '../arguments/options.ts';
import { CredentialSource } from './credentials/credential-source.ts';

/** Holds the client's id and credentials, and builds the gRPC metadata that carries them. */
export class Identity implements Dialer, Disposable {
  /** The client id. It includes a random part, because processes in containers often have the same host name and pid. */
  readonly clientId = `${hostname()}@${process.pid}@${randomUUID()}`;
  readonly credentials: ChannelCredentials;
  readonly failsFast: boolean;
  readonly transport: Dialer['transport'];
  /** The credentials from the options of `connect`, if any. */
  readonly source: CredentialSource | undefined;
  readonly replacement = (): AbortSignal | undefined => this.source?.replaced;
  readonly #options: IdentityOptions;
  readonly #dialer: Dialer;
  #consumers = 0;

  /**
   * Creates an identity from the options of `connect`, and loads its credentials.
   * @throws FlotillaError INVALID_ARGUMENT, or whatever the application's credentials function throws
   */
  static async of(options: IdentityOptions, addresses: readonly string[], hooks: Hooks): Promise<Identity> {
    const channel = channelCredentials(options.tls);
    const source = options.credentials && (await CredentialSource.open(options.credentials, hooks));
    const isExposed = !channel._isSecure() && options.allowPlaintextTokens !== true;
    const isConfined = isExposed && source?.isToken === true;
    if (isExposed && !isConfined) source?.refuseTokens();
    try {
      if (isConfined) requireLoopback(addresses);
      return new Identity(
        { ...plainDialer, credentials: isConfined ? new LoopbackCredentials() : channel },
        options,
        source,
      );
    } catch (error) {
      source?.[Symbol.dispose]();
      throw error;
    }
  }

  /** @param dialer signs the requests, unless `source` provides credentials */
  constructor(dialer: Dialer, options: IdentityOptions = {}, source?: CredentialSource) {
    this.#dialer = dialer;
    this.source = source;
    this.#options = options;
    this.credentials = dialer.credentials;
    this.failsFast = dialer.failsFast === true;
    this.transport = options.transport ?? dialer.transport ?? defaultTransport();
  }

  metadata(): Metadata {
    const metadata = (this.source?.dialer ?? this.#dialer).metadata();
    metadata.set('x-mq-client-id', this.clientId);
    // Report the client's programming language as OTHER, because RocketMQ servers refuse language names that they do not list.
    metadata.set('x-mq-language', 'OTHER');
    metadata.set('x-mq-client-version', sdkVersion);
    metadata.set('x-mq-protocol', 'v2');
    metadata.set(checkIdsHeader, '1');
    const { namespace } = this.#options;
    if (namespace !== undefined) metadata.set('x-mq-namespace', namespace);
    return metadata;
  }

  /**
   * Returns the identity for a new consumer, which has the same credentials but a separate client id. Each consumer needs its own
   * id, because when a consumer closes, the server ends all leases and long polls that belong to its client id.
   */
  ofConsumer(): Dialer {
    this.#consumers += 1;
    const clientId = `${this.clientId}.${this.#consumers}`;
    return {
      credentials: this.credentials,
      transport: this.transport,
      metadata: () => {
        const metadata = this.metadata();
        metadata.set('x-mq-client-id', clientId);
        return metadata;
      },
    };
  }

  [Symbol.dispose](): void {
    this.source?.[Symbol.dispose]();
  }
}

function requireLoopback(addresses: readonly string[]): void {
  const remote = remoteAddressIn(addresses);
  if (remote !== undefined)
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `the token would be sent to ${remote} in plaintext; set tls, or set allowPlaintextTokens if the network is trusted`,
    );
}

function channelCredentials(tls: boolean | TlsOptions | undefined): ChannelCredentials {
  if (tls === undefined || tls === false) return credentials.createInsecure();
  const { ca, cert, key } = tls === true ? {} : tls;
  if ((cert === undefined) !== (key === undefined))
    throw new FlotillaError('INVALID_ARGUMENT', 'tls: cert and key must be given together');
  const chain = (bytes: Buffer): Buffer => pemOf(parseCertificates(bytes));
  const privateKey = (bytes: Buffer): string | Buffer =>
    parsePrivateKey(bytes).export({ type: 'pkcs8', format: 'pem' });
  const options = {
    ca: pem('ca', ca, chain),
    cert: pem('cert', cert, chain),
    key: pem('key', key, privateKey),
  };
  try {
    return tlsCredentials(options);
  } catch (cause) {
    throw new FlotillaError('INVALID_ARGUMENT', `tls: ${toError(cause).message}`, { cause });
  }
}

function pem<T>(
  name: string,
  given: string | Buffer | undefined,
  parse: (bytes: Buffer) => T,
): T | undefined {
  try {
    return given === undefined ? undefined : parse(Buffer.from(given));
  } catch (error) {
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `tls.${name} ${toError(error).message}; pass the contents of the file, not its path`,
    );
  }
}
