import { Socket } from 'node:net';
import {
  createServer as createTlsServer,
  type SecureContextOptions,
  type Server as TlsServer,
  type TLSSocket,
} from 'node:tls';
import { toError } from '../errors/flotilla-error.ts';
import { handshakeCause } from './connection-causes.ts';
import { readHead, setRemoteAddress } from './connection-head.ts';
import { generatedCertificate } from './generated-certificate.ts';
import { HandshakeQueue, hasLeft } from './handshake-queue.ts';
import { markEncrypted } from './socket-security.ts';
import type { TlsHolder } from './tls-holder.ts';
import { setServerContext } from './trust-anchors.ts';

export interface PortTls {
  /** The configured certificate. If undefined, the port uses a generated one. */
  readonly files: TlsHolder | undefined;
  /** Whether plaintext connections are rejected. */
  readonly required: boolean;
  /** Whether clients must present a certificate issued by an authority in the CA file. */
  readonly clientCertificates: boolean;
  /** The authorities of optional client certificates. The gateway, and not the handshake, refuses an untrusted one. */
  readonly clientAuthorities?: TlsHolder | undefined;
  /** Whether the port does not serve TLS at all. @default false */
  readonly plaintextOnly?: boolean;
  /** Whether connections from this IP address may start with a PROXY protocol header. @default none may */
  readonly isTrustedProxy?: ((host: string) => boolean) | undefined;
  readonly onRejected?: (host: string, cause: string) => void;
  /** Reports that clients have connected to this address faster than it could accept them, for another `ms` milliseconds. */
  readonly onOverload?: (address: string, ms: number) => void;
  /** Whether to refuse new TLS connections, because their handshakes would take CPU time from waiting logins. @default never */
  readonly isCongested?: () => boolean;
}

/** A new connection whose first bytes have been read. Its receiver must call one of the functions, or close the socket. */
export interface Diverted {
  readonly socket: Socket;
  /** All bytes that have been read, except for a PROXY protocol header. They remain in the socket's buffer. */
  readonly head: Buffer;
  /** Lets the port serve the connection as usual. */
  readonly serve: () => void;
  readonly reject: (cause: string) => void;
}

/** The timeout for a connection's first byte, and for its TLS handshake. */
const handshakeMs = 10_000;
/** The first byte of every TLS connection. Plaintext HTTP starts with a letter, so this byte distinguishes the two. */
const tlsHandshake = 0x16;
export const congestedCause =
  'devices log in faster than the broker can complete their handshakes and verify their passwords';
const generatedAdvice = '; if the client verifies certificates, set tls.certFile and tls.keyFile';

export function isTlsHandshake(head: Buffer): boolean {
  return head[0] === tlsHandshake;
}

/**
 * Accepts both TLS and plaintext on one port, and distinguishes them by the first byte of a connection. This class terminates TLS
 * itself, so that a renewed certificate applies to new connections without closing existing connections.
 */
export class SniffingPort {
  readonly #tls: PortTls;
  readonly #protocols: readonly string[];
  readonly #accept: (socket: Socket) => void;
  /** The connections that have not sent their first byte yet, or that wait for their TLS handshake to start. */
  readonly #undecided = new Set<Socket>();
  readonly #handshakes = new HandshakeQueue();
  /** Remembers each socket's remote address, which is no longer available after the socket closes. */
  readonly #hosts = new WeakMap<Socket, string | undefined>();
  readonly #stopFollowing: readonly ((() => void) | undefined)[];
  /** Created for the first TLS connection. */
  #tlsServer: TlsServer | undefined;

  /**
   * @param accept receives each connection after decryption
   * @param protocols the application protocols to negotiate with ALPN
   */
  constructor(tls: PortTls, accept: (socket: Socket) => void, protocols: readonly string[] = ['h2']) {
    this.#tls = tls;
    this.#accept = accept;
    this.#protocols = protocols;
    const reload = (): void =>
      void this.#context().then((context) => this.#tlsServer && setServerContext(this.#tlsServer, context));
    this.#stopFollowing = [tls.files, tls.clientAuthorities].map((files) => files?.onMaterial(reload));
  }

  /** Closes the connections that have not sent their first byte. Accepted connections stay open. */
  close(): void {
    for (const stop of this.#stopFollowing) stop?.();
    for (const socket of this.#undecided) socket.destroy();
  }

  /** Reads the first byte of a new connection. Then starts the TLS handshake, or accepts or rejects the connection as plaintext. */
  take(socket: Socket, divert?: (connection: Diverted) => void): void {
    this.#undecided.add(socket);
    this.#hosts.set(socket, socket.remoteAddress);
    const timer = setTimeout(() => socket.destroy(), handshakeMs);
    const decided = (): void => {
      clearTimeout(timer);
      this.#undecided.delete(socket);
    };
    socket.once('close', decided);
    // Ignore socket errors until another handler is attached, because an unhandled error would crash the process.
    const ignore = (): void => undefined;
    socket.on('error', ignore);
    const serve = (head: Buffer): void => {
      if (isTlsHandshake(head) && this.#tls.plaintextOnly !== true)
        return void this.#startHandshake(socket).then(decided);
      decided();
      if (this.#tls.required)
        return this.#reject(socket, 'the port requires TLS, but the connection is plaintext');
      socket.removeListener('error', ignore);
      this.#accept(socket);
    };
    readHead(socket, this.#tls.isTrustedProxy?.(socket.remoteAddress ?? '') === true, {
      // HAProxy resets its health checks at once, and a socket that was reset before it was accepted has no address.
      onRejected: (cause) =>
        socket.remoteAddress === undefined ? void socket.destroy() : this.#reject(socket, cause),
      onHead: (head) => {
        if (divert === undefined) return serve(head);
        decided();
        divert({ socket, head, serve: () => serve(head), reject: (cause) => this.#reject(socket, cause) });
      },
    });
  }

  async #startHandshake(socket: Socket): Promise<void> {
    // The listener of a port that requires TLS has already decided.
    if (!this.#tls.required && this.#tls.isCongested?.() === true)
      return this.#reject(socket, congestedCause);
    try {
      const context = await this.#context();
      this.#tlsServer ??= this.#createServer(context);
      await this.#handshakes.wait();
      if (hasLeft(socket)) this.#reject(socket, 'the connection closed before its TLS handshake could start');
      else this.#tlsServer.emit('connection', socket);
    } catch (error) {
      this.#reject(socket, `cannot start TLS: ${toError(error).message}`);
    }
  }

  async #context(): Promise<SecureContextOptions> {
    const { files, clientAuthorities } = this.#tls;
    return {
      ...(files?.material.options ?? (await generatedCertificate())),
      ...clientAuthorities?.material.options,
    };
  }

  #createServer(context: SecureContextOptions): TlsServer {
    const { clientCertificates, clientAuthorities } = this.#tls;
    const server = createTlsServer({
      ALPNProtocols: [...this.#protocols],
      requestCert: clientCertificates || clientAuthorities !== undefined,
      rejectUnauthorized: clientCertificates,
      handshakeTimeout: handshakeMs,
    });
    setServerContext(server, context);
    return server
      .on('secureConnection', (socket: TLSSocket) => {
        if (this.#tls.isTrustedProxy !== undefined) setRemoteAddress(socket, underlyingSocket(socket));
        try {
          markEncrypted(socket, clientAuthorities !== undefined);
        } catch {
          return this.#reject(socket, 'the client certificate is malformed');
        }
        this.#accept(socket);
      })
      .on('tlsClientError', (error, socket) => this.#onHandshakeError(error, socket));
  }

  /**
   * Reports a failed TLS handshake. If the client certificate is invalid, the error from Node.js says only that the connection
   * closed, so this method reads the real cause from the socket.
   */
  #onHandshakeError(error: Error, socket: TLSSocket): void {
    const certificateProblem: unknown = socket.authorizationError;
    const cause = handshakeCause(typeof certificateProblem === 'string' ? certificateProblem : error);
    const advice = this.#tls.files === undefined ? generatedAdvice : '';
    socket.destroy();
    this.#reject(underlyingSocket(socket), cause + advice);
  }

  #reject(socket: Socket, cause: string): void {
    socket.destroy();
    this.#tls.onRejected?.(socket.remoteAddress ?? this.#hosts.get(socket) ?? 'an unknown host', cause);
  }
}

function underlyingSocket(socket: TLSSocket): Socket {
  const parent: unknown = Reflect.get(socket, '_parent');
  return parent instanceof Socket ? parent : socket;
}
