import type { Duplex } from 'node:stream';
import type { SocketSecurity } from '../../net/socket-security.ts';

/** The limits that apply to the connections of every protocol. */
export const channelLimits = {
  /** How long a new connection may take to complete its protocol's handshake. */
  connectMs: 10_000,
  /** How long a closed connection may take to read the server's last bytes. */
  lingerMs: 2000,
  /** The number of unsent bytes at which a connection is full. */
  unsentBytes: 256 << 10,
  /** The same limit while the memory budget for deliveries is used up. */
  unsentBytesAtLimit: 16 << 10,
} as const;

/** The input that a parser has received but cannot pass on yet. It counts against the memory budget. */
export interface BufferedInput {
  readonly bufferedBytes: number;
  /** The size of the unfinished request, or an upper bound if the size is unknown. */
  readonly expectedBytes: number;
}

/** The bytes of a connection, after TLS and WebSocket have been removed. */
export interface Carrier {
  readonly stream: Duplex;
  /** Must be called when the client has authenticated, to lift the transport's limit for unauthenticated clients. */
  readonly onAccept?: () => void;
  /** The carrier's own buffer, if it has one. The stream then emits `input` with the size of each chunk from the socket. */
  readonly input?: BufferedInput;
  /** Set if the client receives separate messages. It must be called with each message's parts before they are written. */
  readonly announce?: ((parts: readonly Buffer[]) => void) | undefined;
}

/** A new connection, as the port passes it to its protocol. */
export interface Channel extends Carrier {
  readonly remoteAddress: string;
  readonly security?: SocketSecurity | undefined;
  readonly transport: 'tcp' | 'tls' | 'ws' | 'wss';
  /** How much of the time allowed for the handshake has already passed. */
  readonly waitedMs: number;
}
