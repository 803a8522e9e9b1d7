import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { credentials, type ChannelCredentials, type Metadata } from '@grpc/grpc-js';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { checkIdsHeader } from '../../proto/check-ids.ts';
import { sdkVersion } from '../../proto/sdk-version.ts';
import { plainDialer, signingDialer, type Dialer } from '../../net/dialer.ts';
import { parseCertificates, parsePrivateKey, pemOf } from '../../net/pem.ts';
import { tlsCredentials } from '../../net/tls-credentials.ts';
import { credentials as credentialsRule, type TlsOptions, type IdentityOptions } from './security-options.ts';
import { defaultTransport } from './transport.ts';
import { expect } from '../arguments/expect.ts';

/** Holds the client's id and credentials, and builds the gRPC metadata that carries them. */
export class Identity implements Dialer {
  /** The client id. It includes a random part, because processes in containers often have the same host name and pid. */
  readonly clientId = `${hostname()}@${process.pid}@${randomUUID()}`;
  readonly credentials: ChannelCredentials;
  readonly failsFast: boolean;
  readonly transport: Dialer['transport'];
  readonly #options: IdentityOptions;
  #consumers = 0;
  #signing: Dialer;

  /**
   * Creates an identity from the options of `connect`, and loads its credentials.
   * @throws FlotillaError INVALID_ARGUMENT, or whatever the application's credentials function throws
   */
  static async of(options: IdentityOptions): Promise<Identity> {
    const identity = new Identity({ ...plainDialer, credentials: channelCredentials(options.tls) }, options);
    await identity.renew();
    return identity;
  }

  /** @param dialer signs the requests, unless the options contain credentials */
  constructor(dialer: Dialer, options: IdentityOptions = {}) {
    this.#signing = dialer;
    this.#options = options;
    this.credentials = dialer.credentials;
    this.failsFast = dialer.failsFast === true;
    this.transport = options.transport ?? dialer.transport ?? defaultTransport();
  }

  metadata(): Metadata {
    const metadata = this.#signing.metadata();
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

  /**
   * Reloads the credentials, for example after UNAUTHORIZED.
   * @returns true if the credentials come from a function, and so may have changed
   */
  async renew(): Promise<boolean> {
    const { credentials: source } = this.#options;
    if (source === undefined) return false;
    const given = typeof source === 'function' ? await source() : source;
    expect('credentials', given, credentialsRule);
    const { accessKey, secretKey } = given;
    this.#signing = signingDialer(plainDialer, { accessKey, secretKey: Buffer.from(secretKey) });
    return typeof source === 'function';
  }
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
