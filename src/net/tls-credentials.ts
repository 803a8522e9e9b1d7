import { readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import {
  connect,
  createSecureContext,
  type ConnectionOptions,
  type SecureContext,
  type SecureContextOptions,
} from 'node:tls';
import { clearTimeout, setTimeout } from 'node:timers';
import { CallCredentials, ChannelCredentials, experimental } from '@grpc/grpc-js';
import type { HostPort } from './address.ts';
import { handshakeCause } from './connection-causes.ts';
import { trustAnchors } from './trust-anchors.ts';

/** grpc-js would keep the socket of an unanswered handshake open forever, even after its client has closed. */
const handshakeTimeoutMs = 30_000;

/**
 * TLS credentials for gRPC clients. They replace the built-in credentials of grpc-js, which send the host as the TLS server name
 * (SNI) even if the host is an IP address. RFC 6066 forbids IP addresses as server names, and Node.js 26 rejects them.
 */
export class TlsCredentials extends ChannelCredentials {
  readonly #context: () => SecureContext;

  /** @param context returns the TLS context. It is called for each new connection, so that renewed certificates take effect */
  constructor(context: () => SecureContext) {
    super();
    this.#context = context;
  }

  /** The current TLS context. It is a new object after each renewal of the certificates. */
  get context(): SecureContext {
    return this.#context();
  }

  /** Opens a TLS connection that is verified like those of gRPC, and also offers the given ALPN name. */
  connect(target: HostPort, protocol: string): Socket {
    const options = connectionOptions(target.host, this.#context());
    return connect({ ...target, ...options, ALPNProtocols: ['h2', protocol] });
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector({ path }: experimental.GrpcUri): experimental.SecureConnector {
    const [first = path] = path.split(',');
    const host = experimental.splitHostPort(first)?.host ?? first;
    const callCredentials = CallCredentials.createEmpty();
    return {
      connect: (socket) => handshake(socket, host, this.#context()),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => callCredentials,
      destroy: () => undefined,
    };
  }
}

/** Creates gRPC client credentials from certificates that are never reloaded. Throws if the certificates are unusable. */
export function tlsCredentials(options: SecureContextOptions): ChannelCredentials {
  const context = clientContext(options);
  return new TlsCredentials(() => context);
}

/** Creates a client's TLS context. Honors gRPC's environment variables for root certificates and ciphers, as grpc-js does. */
export function clientContext(options: SecureContextOptions): SecureContext {
  // oxlint-disable-next-line node/no-process-env -- they belong to gRPC, not to the configuration
  const { GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: roots = '', GRPC_SSL_CIPHER_SUITES: ciphers } = process.env;
  const ca = options.ca ?? (roots === '' ? undefined : readFileSync(roots));
  return createSecureContext({ ...options, ...trustAnchors(ca), ciphers });
}

function connectionOptions(host: string, secureContext: SecureContext): ConnectionOptions {
  // An IP address is not allowed as a TLS server name, so send none. Node.js then checks the certificate against `host`.
  const servername = isIP(host) === 0 ? host : '';
  return { host, servername, secureContext, ALPNProtocols: ['h2'], rejectUnauthorized: true };
}

function handshake(
  plain: Socket,
  host: string,
  secureContext: SecureContext,
): Promise<experimental.SecureConnectResult> {
  const timer = setTimeout(() => plain.destroy(), handshakeTimeoutMs).unref();
  return new Promise<experimental.SecureConnectResult>((resolve, reject) => {
    const socket = connect({ socket: plain, ...connectionOptions(host, secureContext) }, () =>
      resolve({ socket, secure: true }),
    );
    socket.on('error', (error: Error) => reject(new Error(handshakeCause(error))));
    socket.once('close', () =>
      reject(new Error('the server closed the connection during the TLS handshake')),
    );
  }).finally(() => clearTimeout(timer));
}
