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
  readonly carrier: Carrier;
  bytesRead: number;
  /** When the latest input was sampled, if that input was small. */
  smallInputMs: number;
  stoppedMs: number;
}

/**
 * Bounds the time for which clients can delay Raft's heartbeats (S46). Node.js reads all readable sockets before it runs a timer,
 * which takes seconds if thousands of clients upload at once. The limiter ends such a turn by stopping all clients, and then
 * restarts only as many per turn as fit. Interactive clients have their own queue, so that they do not wait for the uploads.
 */
export class ReadLimiter {
  /** How long the clients that restarted last had been stopped, or 0 if all clients are being read. */
  delayMs = 0;
  /** The least recently read client comes first. */
  readonly #clients = new Map<Socket, Client>();
  /** One listener for all sockets uses less memory than a closure for each. */
  readonly #onClose: (this: Socket) => void;
  /** The stopped clients, in the order in which they restart. */
  readonly #stopped = { interactive: new Map<Socket, Client>(), other: new Map<Socket, Client>() };
  /** When the current turn read its first upload, if it has read one. */
  #firstReadMs: number | undefined;
  /** The longest time that a turn has spent on uploads since clients last restarted. */
  #spentMs = 0;
  #restartTimer: NodeJS.Timeout | undefined;
  #sampleTimer: NodeJS.Timeout | undefined;

  constructor() {
    const [clients, { interactive, other }] = [this.#clients, this.#stopped];
    this.#onClose = function () {
      for (const sockets of [clients, interactive, other]) sockets.delete(this);
    };
  }

  add(socket: Socket, carrier: Carrier = 'stream'): void {
    if (socket.destroyed) return;
    const client = { carrier, bytesRead: 0, smallInputMs: -Infinity, stoppedMs: 0 };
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
    const nowMs = performance.now();
    for (const [socket, client] of this.#clients) {
      if (!stopReading(socket)) continue;
      client.stoppedMs = nowMs;
      this.#stopped[nowMs - client.smallInputMs < interactiveMs ? 'interactive' : 'other'].set(
        socket,
        client,
      );
    }
    clearTimeout(this.#restartTimer);
    setImmediate(() => (this.#restartTimer = setTimeout(() => this.#restart(1), pauseMs)));
  }

  /** @param factor multiplies `restartsMin`. It doubles while turns are short, so that idle clients restart quickly */
  #restart(factor: number): void {
    const { interactive, other } = this.#stopped;
    this.delayMs = this.#spentMs = 0;
    if (interactive.size + other.size === 0) return;
    this.#restartFirst(interactive, factor * restartsMin.interactive);
    this.#restartFirst(other, factor * restartsMin.other);
    this.#restartTimer = setTimeout(() =>
      this.#restart(this.#spentMs < readTurnMs / 4 ? 2 * factor : Math.ceil(factor / 2)),
    );
  }

  #restartFirst(stopped: Map<Socket, Client>, count: number): void {
    const remaining = stopped.size - count;
    const nowMs = performance.now();
    for (const [socket, { carrier, stoppedMs }] of stopped) {
      if (stopped.size <= remaining) return;
      stopped.delete(socket);
      this.delayMs = Math.max(this.delayMs, nowMs - stoppedMs);
      restartReading(socket, carrier);
    }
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
    for (const [socket, client] of this.#clients) {
      const { bytesRead } = socket;
      if (bytesRead === client.bytesRead) continue;
      client.smallInputMs = bytesRead - client.bytesRead <= smallBytes ? nowMs : -Infinity;
      client.bytesRead = bytesRead;
      this.#clients.delete(socket);
      this.#clients.set(socket, client);
    }
  }
}

export const readLimiter: ReadLimiter = new ReadLimiter();
