import type { Duplex } from 'node:stream';

/** The limits that apply to the connections of every protocol. */
export const channelLimits = {
  /** How long a new connection may take to complete its protocol's handshake. */
  connectMs: 10_000,
  /** How long a closed connection may take to read the server's last bytes. */
  lingerMs: 2000,
  /** The number of unsent bytes at which a connection is full. */
  unsentBytes: 256 << 10,
} as const;

/** The bytes of a connection, after TLS and WebSocket have been removed. */
export interface Carrier {
  readonly stream: Duplex;
  /** Must be called when the client has authenticated, to lift the transport's limit for unauthenticated clients. */
  readonly onAccept?: () => void;
  /** Whether the client receives each written chunk as a separate message. @default false */
  readonly keepsBoundaries?: boolean;
}

/** A new connection, as the port passes it to its protocol. */
export interface Channel extends Carrier {
  readonly remoteAddress: string;
  readonly transport: 'tcp' | 'tls' | 'ws' | 'wss';
  /** How much of the time allowed for the handshake has already passed. */
  readonly waitedMs: number;
}
