import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

/**
 * Closes a socket with a TCP reset where that is possible. If a socket is reset while it is ending, Node.js never closes it, and
 * the process then spins forever when it exits.
 */
export function resetSocket(socket: Socket): void {
  if (socket instanceof TLSSocket || socket.destroyed || socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}
