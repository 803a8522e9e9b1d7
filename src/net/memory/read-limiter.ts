import type { Socket } from 'node:net';
import { smallBytes } from './budget.ts';
import { restartReading, stopReading, type Carrier } from './socket-reads.ts';

/** How long one event loop turn may read uploads. */
export const readTurnMs = 50;
/** How long clients are not read after such a turn. Replication needs several turns per MiB, and catches up meanwhile. */
const pauseMs = 100;
/** The least number of stopped clients that restart per turn. Interactive clients are cheap to read, so more of them restart. */
export const restartsMin = { interactive: 256, other: 8 } as const;
/** A client is interactive for this long after small input. */
const interactiveMs = 5000;
/** How often the limiter samples the clients' input. The interval grows with their number, which bounds its share of the CPU. */
const sampleMs = { min: 1000, perClient: 0.1 } as const;

interface Client {
  readonly socket: Socket;
  readonly carrier: Carrier;
  bytesRead: number;
  /** When the latest input was sampled, if that input was small. */
  smallInputMs: number;
}

/**
 * Bounds the time for which clients can delay Raft's heartbeats (S46). Node.js reads all readable sockets before it runs a timer,
 * which takes seconds if thousands of clients upload at once. The limiter ends such a turn by stopping all clients, and then
 * restarts only as many per turn as fit. Interactive clients have their own queue, so that they do not wait for the uploads.
 */
export class ReadLimiter {
  readonly #clients = new Map<Socket, Client>();
  /** One listener for all sockets uses less memory than a closure for each. */
  readonly #onClose: (this: Socket) => void;
  /** The stopped clients, in the order in which they restart. */
  readonly #stopped = { interactive: new Set<Client>(), other: new Set<Client>() };
  /** When the current turn read its first upload, if it has read one. */
  #firstReadMs: number | undefined;
  /** The longest time that a turn has spent on uploads since clients last restarted. */
  #spentMs = 0;
  #restartTimer: NodeJS.Timeout | undefined;
  #sampleTimer: NodeJS.Timeout | undefined;

  constructor() {
    const clients = this.#clients;
    this.#onClose = function () {
      clients.delete(this);
    };
  }

  add(socket: Socket, carrier: Carrier = 'stream'): void {
    if (socket.destroyed) return;
    const client = { socket, carrier, bytesRead: 0, smallInputMs: -Infinity };
    this.#clients.set(socket.on('close', this.#onClose), client);
    this.#scheduleSample();
  }

  /** Called for each chunk of an upload. */
  onRead(): void {
    const nowMs = performance.now();
    if (this.#firstReadMs === undefined) {
      this.#firstReadMs = nowMs;
      setImmediate(() => (this.#firstReadMs = undefined));
    }
    this.#spentMs = Math.max(this.#spentMs, nowMs - this.#firstReadMs);
    if (nowMs - this.#firstReadMs > readTurnMs) this.#endTurn();
  }

  #endTurn(): void {
    this.#firstReadMs = Infinity;
    this.#sample();
    const sinceMs = performance.now() - interactiveMs;
    for (const client of this.#clients.values())
      if (stopReading(client.socket))
        this.#stopped[client.smallInputMs > sinceMs ? 'interactive' : 'other'].add(client);
    clearTimeout(this.#restartTimer);
    setImmediate(() => (this.#restartTimer = setTimeout(() => this.#restart(1), pauseMs)));
  }

  /** @param factor multiplies `restartsMin`. It doubles while turns are short, so that idle clients restart quickly */
  #restart(factor: number): void {
    const { interactive, other } = this.#stopped;
    restartFirst(interactive, factor * restartsMin.interactive);
    restartFirst(other, factor * restartsMin.other);
    this.#spentMs = 0;
    if (interactive.size + other.size === 0) return;
    this.#restartTimer = setTimeout(() =>
      this.#restart(this.#spentMs < readTurnMs / 4 ? 2 * factor : Math.ceil(factor / 2)),
    );
  }

  #scheduleSample(): void {
    if (this.#sampleTimer !== undefined || this.#clients.size === 0) return;
    const delayMs = Math.max(sampleMs.min, this.#clients.size * sampleMs.perClient);
    this.#sampleTimer = setTimeout(() => {
      this.#sampleTimer = undefined;
      this.#sample();
      this.#scheduleSample();
    }, delayMs).unref();
  }

  /** Compares byte counts, because an HTTP/2 session reads its socket without emitting events. */
  #sample(): void {
    const nowMs = performance.now();
    for (const client of this.#clients.values()) {
      const { bytesRead } = client.socket;
      if (bytesRead === client.bytesRead) continue;
      client.smallInputMs = bytesRead - client.bytesRead <= smallBytes ? nowMs : -Infinity;
      client.bytesRead = bytesRead;
    }
  }
}

function restartFirst(stopped: Set<Client>, count: number): void {
  const remaining = stopped.size - count;
  for (const client of stopped) {
    if (stopped.size <= remaining) return;
    stopped.delete(client);
    restartReading(client.socket, client.carrier);
  }
}

export const readLimiter: ReadLimiter = new ReadLimiter();
