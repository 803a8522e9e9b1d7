import { shape, type Rule } from '../arguments/expect.ts';

export interface Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
}

/** TLS certificates and keys in PEM format. Pass the contents of the files, not their paths. */
export interface TlsOptions {
  /** The certificate authorities to trust. @default the system's certificate authorities */
  readonly ca?: string | Buffer | undefined;
  /** The client certificate for mutual TLS. Requires `key`. */
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
}

/** The options that determine how a client connects and identifies itself. */
export interface IdentityOptions {
  /**
   * The access key and secret key, or a function that returns them. The function is called again after an UNAUTHORIZED response,
   * so you can rotate keys without a restart.
   */
  readonly credentials?: Credentials | (() => Credentials | Promise<Credentials>) | undefined;
  /** Enables TLS. @default false */
  readonly tls?: boolean | TlsOptions | undefined;
  /**
   * With `auto`, messages travel on lanes, which are faster plain connections, if the server and the network allow it. With `grpc`,
   * the client opens only HTTP/2 connections.
   * @default the environment variable FLOTILLA_TRANSPORT, or 'auto' if it is not set
   */
  readonly transport?: 'auto' | 'grpc' | undefined;
  /** The default namespace for topic and consumer group names that do not include one. @default none */
  readonly namespace?: string | undefined;
}

/** Validates an access key or secret key. The error message omits the value, because the value may be a secret. */
const key: Rule = (value) => (typeof value === 'string' ? undefined : ': expected a string');
export const credentials = shape<Credentials>({ accessKey: key, secretKey: key });
