import type { Socket } from 'node:net';

/** The number of leading bytes that the client port reads to identify a connection's protocol. */
export const headBytes = 4;

/** Serves one wire protocol. A front decodes requests, calls the gateway and encodes the results. See docs/internals/adding-a-front.md. */
export interface Front {
  /** Whether a connection speaks this front's protocol, judging by `head`, the connection's first `headBytes` bytes. */
  recognizes(head: Buffer): boolean;
  /** Starts serving a connection. The socket is already decrypted and paused, and its first bytes are still unread. */
  accept(socket: Socket): void;
  /** Whether some clients would fail until their next route refresh if this broker stopped now. @default false */
  hasPinnedClients?(): boolean;
  /** Lets requests in flight finish for up to `graceMs`, then closes all connections. */
  close(graceMs: number): Promise<void>;
}
