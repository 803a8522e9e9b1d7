import type { Socket } from 'node:net';

/** A handshake takes about a millisecond of the main thread, which also serves the connected clients and Raft. */
export const handshakesPerTurn = 4;

/** Starts TLS handshakes a few at a time, each after at least one more turn of the event loop has read from its socket. */
export class HandshakeQueue {
  readonly #arrived: (() => void)[] = [];
  readonly #due: (() => void)[] = [];
  #isScheduled = false;

  /** Resolves when a handshake may start. */
  wait(): Promise<void> {
    return new Promise((resolve) => {
      this.#arrived.push(resolve);
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      for (const start of this.#due.splice(0, handshakesPerTurn)) start();
      for (const start of this.#arrived.splice(0)) this.#due.push(start);
      if (this.#due.length > 0) this.#schedule();
    });
  }
}

/** Whether a client has closed a connection whose bytes are still unread. If so, this function discards them. */
export function hasLeft(socket: Socket): boolean {
  // A stream returns fewer bytes than requested only after it has ended.
  return socket.destroyed || socket.read(socket.readableLength + 1) !== null;
}
