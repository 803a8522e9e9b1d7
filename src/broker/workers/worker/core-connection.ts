import { readSync } from 'node:fs';
import type { Socket } from 'node:net';
import { Link } from '../link/link.ts';
import { heartbeat, machineMs } from '../link/protocol.ts';
import type { CoreLink } from '../link/sides.ts';

/** A worker is current while the core's newest heartbeat is at most this old. */
export const staleMs = 1000;
/** By default, `catchUp` reads the socket at most this often. */
const readEveryMs = 20;
const sleepMs = 5;
const chunkBytes = 64 * 1024;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

/**
 * A worker's control connection. After a stall, the event loop could serve a client before it reads the revocation of that
 * client's user, so `catchUp` reads the socket synchronously (S190).
 */
export class CoreConnection implements CoreLink {
  readonly link: Link;
  readonly #descriptor: number;
  readonly #onEnded: () => never;
  readonly #chunk = Buffer.allocUnsafe(chunkBytes);
  /** A worker gets no clients before its first heartbeat, and must not block while it starts. */
  #heartbeatMs = Infinity;
  #readMs = -Infinity;

  constructor(socket: Socket, descriptor: number, onEnded: () => never) {
    this.#descriptor = descriptor;
    this.#onEnded = onEnded;
    this.link = new Link(socket.once('close', onEnded));
    this.link.follow(heartbeat, (sentMs) => void (this.#heartbeatMs = sentMs));
  }

  catchUp(withinMs = readEveryMs): void {
    const nowMs = machineMs();
    if (nowMs - this.#readMs < withinMs) return;
    this.#readMs = nowMs;
    for (this.#readAll(); machineMs() - this.#heartbeatMs > staleMs; this.#readAll())
      Atomics.wait(sleeper, 0, 0, sleepMs);
  }

  #readAll(): void {
    for (let bytes = this.#read(); bytes !== undefined; bytes = this.#read()) {
      if (bytes === 0) this.#onEnded();
      this.link.receive(Buffer.from(this.#chunk.subarray(0, bytes)));
    }
  }

  /** Returns undefined if nothing has arrived, and 0 if the core has ended. */
  #read(): number | undefined {
    try {
      return readSync(this.#descriptor, this.#chunk);
    } catch (error) {
      return error instanceof Error && 'code' in error && error.code === 'EAGAIN' ? undefined : 0;
    }
  }
}
