import { credentials, Metadata, type ChannelCredentials } from '@grpc/grpc-js';
import type { ConnectionObserver } from './connection-log.ts';
import { signedHeaders, tokenScheme, type KeyPair } from './signature.ts';

/** The settings with which this process connects and authenticates to a broker or NameServer. */
export interface Dialer {
  /** The TLS or plaintext credentials for a new gRPC connection. */
  readonly credentials: ChannelCredentials;
  /** Returns the gRPC headers for a new call, including a signature if this dialer signs its calls. */
  metadata(): Metadata;
  /** Receives reports of failed connection attempts. A server sets this field to track its connections to other servers. */
  readonly connections?: ConnectionObserver | undefined;
  /** Whether Admin calls fail instead of waiting for an election or a restart. @default false */
  readonly failsFast?: boolean;
  /** Whether the SDK negotiates lanes. @default the environment variable FLOTILLA_TRANSPORT, or auto */
  readonly transport?: 'auto' | 'grpc' | undefined;
  /** Returns a signal that aborts when the current credentials are replaced, so that streams can reopen with the new ones. */
  readonly replacement?: (() => AbortSignal | undefined) | undefined;
  /** Renews the credentials if that is due. Admin calls wait for it, and fail with its error. */
  readonly refresh?: (() => Promise<void>) | undefined;
}

export const plainDialer: Dialer = {
  credentials: credentials.createInsecure(),
  metadata: () => new Metadata(),
};

/** Returns a dialer that signs every call with the key pair. */
export function signingDialer(dialer: Dialer, keys: KeyPair): Dialer {
  return withHeaders(dialer, () => signedHeaders(keys, new Date()));
}

/** Returns a dialer that sends a token with every call. It calls `token` each time. */
export function bearerDialer(dialer: Dialer, token: () => string): Dialer {
  return withHeaders(dialer, () => ({ authorization: `${tokenScheme} ${token()}` }));
}

/** Returns a dialer that adds headers to every call. */
export function withHeaders(dialer: Dialer, headers: () => Readonly<Record<string, string>>): Dialer {
  return {
    credentials: dialer.credentials,
    connections: dialer.connections,
    transport: dialer.transport,
    replacement: dialer.replacement,
    refresh: dialer.refresh,
    metadata() {
      const metadata = dialer.metadata();
      for (const [name, value] of Object.entries(headers())) metadata.set(name, value);
      return metadata;
    },
  };
}
