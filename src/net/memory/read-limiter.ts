import type { Socket } from 'node:net';

/** How long one event loop turn may read uploads. */
export const readTurnMs = 50;
/** How long clients are not read after such a turn. Replication needs several turns per MiB, and catches up meanwhile. */
const pauseMs = 100;
/** Rotating by the golden ratio spreads the first positions evenly over the sockets. */
const rotationStep = 0.618;

/** The private part of a socket. `Socket.pause` would read another 64 KiB, and has no effect below HTTP/2. */
interface Handle {
  readStart(): number;
  readStop(): number;
  readonly reading: boolean;
  readonly writeQueueSize: number;
}

type Carrier = 'stream' | 'http2';

/**
 * Bounds the time for which clients can delay Raft's heartbeats (S46). Node.js reads all readable sockets before it runs a timer,
 * which takes seconds if thousands of clients upload at once. The limiter ends such a turn by pausing all clients.
 */
export class ReadLimiter {
  readonly #sockets = new Map<Socket, Carrier>();
  /** One listener for all sockets uses less memory than a closure for each. */
  readonly #onClose: (this: Socket) => void;
  /** When the current turn must end, if it has read an upload. */
  #deadlineMs: number | undefined;
  #rotation = 0;

  constructor() {
    const sockets = this.#sockets;
    this.#onClose = function () {
      sockets.delete(this);
    };
  }

  add(socket: Socket, carrier: Carrier = 'stream'): void {
    if (!socket.destroyed) this.#sockets.set(socket.on('close', this.#onClose), carrier);
  }

  /** Called for each chunk of an upload. */
  onRead(): void {
    if (this.#deadlineMs === undefined) {
      this.#deadlineMs = performance.now() + readTurnMs;
      setImmediate(() => (this.#deadlineMs = undefined));
    } else if (performance.now() > this.#deadlineMs) {
      this.#deadlineMs = Infinity;
      this.#endTurn();
    }
  }

  #endTurn(): void {
    const stopped = [...this.#sockets.keys()].filter(stopReading);
    // The sockets are read in the order in which they restart.
    this.#rotation = (this.#rotation + rotationStep) % 1;
    const first = stopped.splice(Math.floor(this.#rotation * stopped.length));
    setImmediate(() => setTimeout(() => this.#restart([...first, ...stopped]), pauseMs));
  }

  #restart(sockets: readonly Socket[]): void {
    const blocked: Socket[] = [];
    for (const socket of sockets) {
      const handle = handleOf(socket);
      if (handle === undefined) continue;
      const isHttp2 = this.#sockets.get(socket) === 'http2';
      // A socket that was paused meanwhile restarts itself when it resumes, and would fail if it were already reading.
      if (!isHttp2 && !handle.reading) continue;
      // An HTTP/2 session must not read while a write is pending.
      if (isHttp2 && handle.writeQueueSize > 0) blocked.push(socket);
      else handle.readStart();
    }
    if (blocked.length > 0) setTimeout(() => this.#restart(blocked), pauseMs).unref();
  }
}

/** Returns whether the socket was reading. */
function stopReading(socket: Socket): boolean {
  const handle = handleOf(socket);
  const result = handle?.readStart() ?? 0;
  handle?.readStop();
  // Starting fails with EALREADY if the socket is reading. The number of that error depends on the platform.
  return result !== 0;
}

/** Returns undefined if the socket is closed, or if this version of Node.js keeps its handle elsewhere. */
function handleOf(socket: Socket): Handle | undefined {
  const handle: unknown = Reflect.get(socket, '_handle');
  return !socket.destroyed && isHandle(handle) ? handle : undefined;
}

function isHandle(value: unknown): value is Handle {
  return typeof value === 'object' && value !== null && 'readStart' in value && 'readStop' in value;
}

export const readLimiter: ReadLimiter = new ReadLimiter();
