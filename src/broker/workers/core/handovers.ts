import { laneAlpn, preface } from '../../../net/lane/frames.ts';
import { restartReading, stopReading } from '../../../net/memory/socket-reads.ts';
import { isTlsHandshake, type Diverted } from '../../../net/sniffing-port.ts';
import { portNameOf, TcpPort, type OpenPort } from '../../../net/tcp-port.ts';
import { delay, type Clock } from '../../../runtime/clock.ts';
import type { WorkerProcess } from './worker-process.ts';

/** How long a connection may wait for a worker. After that, its client may be about to give up. */
export const handoverWaitMs = 1000;
const sweepMs = 100;
/** A port counts as congested while a connection has waited this long. */
const backloggedMs = 300;
const busyCause = 'clients connect faster than the gateway workers can accept them';

export type Recipient = Pick<WorkerProcess, 'lastReport' | 'canTake' | 'pass'>;

interface Pool {
  readonly available: readonly Recipient[];
}

interface Arrival extends Diverted {
  readonly port: string;
  /** The value of `Handovers.#sweptMs` when the connection arrived. */
  readonly arrivedMs: number;
}

/** Passes each new client connection to the worker with the fewest connections. */
export class Handovers {
  readonly #pool: Pool;
  readonly #clock: Clock;
  readonly #waiting = new Set<Arrival>();
  /** How many connections each worker has been given. */
  readonly #given = new WeakMap<Recipient, number>();
  #passing = 0;
  /** Advances only with each sweep, so that a stall of the core does not count as waiting. */
  #sweptMs = 0;
  #isClosed = false;
  #sweep: Disposable | undefined;

  constructor(pool: Pool, clock: Clock) {
    this.#pool = pool;
    this.#clock = clock;
  }

  /** Opens a port whose connections go to the workers. The core serves lanes itself, and everything while it has no worker. */
  readonly openPort: OpenPort = (address, accept, options) => {
    const { tls } = options;
    const port = portNameOf(options);
    const isCongested = (): boolean => {
      const { available } = this.#pool;
      if (available.length === 0) return tls?.isCongested?.() === true;
      return this.#isBacklogged || available.every(({ lastReport }) => lastReport.areLoginsCongested);
    };
    return TcpPort.listen(address, accept, {
      ...options,
      tls: tls?.isCongested === undefined ? tls : { ...tls, isCongested },
      divert: (connection) => this.#take({ ...connection, port, arrivedMs: this.#sweptMs }),
    });
  };

  /** Lets the core serve the waiting connections, and gives the workers a moment to take those that they have been sent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#sweep?.[Symbol.dispose]();
    this.#dispatch();
    for (let waitedMs = 0; this.#passing > 0 && waitedMs < handoverWaitMs; waitedMs += sweepMs)
      await delay(this.#clock, sweepMs);
  }

  /** Refusing a new connection at once costs the core much less than reading its first bytes and refusing it later. */
  get #isBacklogged(): boolean {
    const [oldest] = this.#waiting;
    return oldest !== undefined && this.#sweptMs - oldest.arrivedMs >= backloggedMs;
  }

  get #hasWorkers(): boolean {
    return !this.#isClosed && this.#pool.available.length > 0;
  }

  #take(arrival: Arrival): void {
    if (isLane(arrival.head) || !this.#hasWorkers) return arrival.serve();
    stopReading(arrival.socket);
    this.#waiting.add(arrival);
    this.#dispatch();
  }

  #dispatch(): void {
    for (const arrival of this.#waiting) {
      const worker = this.#hasWorkers ? this.#choose() : undefined;
      const isOverdue = this.#sweptMs - arrival.arrivedMs > handoverWaitMs;
      if (worker === undefined && !isOverdue && this.#hasWorkers) break;
      this.#waiting.delete(arrival);
      if (arrival.socket.destroyed) continue;
      if (worker === undefined) this.#giveUp(arrival);
      else this.#pass(arrival, worker);
    }
    if (this.#waiting.size === 0) return;
    this.#sweep ??= this.#clock.after(sweepMs, () => {
      this.#sweep = undefined;
      this.#sweptMs += sweepMs;
      this.#dispatch();
    });
  }

  /** A plaintext client may already have sent messages, and costs the core little more than a handover. */
  #giveUp({ socket, head, serve, reject }: Arrival): void {
    if (isTlsHandshake(head) && this.#hasWorkers) return reject(busyCause);
    restartReading(socket, 'stream');
    serve();
  }

  #choose(): Recipient | undefined {
    const free = this.#pool.available.filter(({ canTake }) => canTake);
    const relaxed = free.filter(({ lastReport }) => !lastReport.areLoginsCongested);
    const connectionsOf = (worker: Recipient): number =>
      (this.#given.get(worker) ?? 0) - worker.lastReport.closed;
    return (relaxed.length > 0 ? relaxed : free).sort((a, b) => connectionsOf(a) - connectionsOf(b))[0];
  }

  #pass(arrival: Arrival, worker: Recipient): void {
    const { socket, port, head } = arrival;
    const { remoteAddress, remotePort } = socket;
    this.#given.set(worker, (this.#given.get(worker) ?? 0) + 1);
    this.#passing += 1;
    worker.pass({ port, head, remoteAddress, remotePort }, socket, (isTaken) => {
      this.#passing -= 1;
      if (isTaken) socket.destroy();
      else this.#waiting.add(arrival);
      this.#dispatch();
    });
  }
}

/** Workers would make the SDK's batches more expensive. A TLS lane names itself in its ClientHello, which is not encrypted. */
function isLane(head: Buffer): boolean {
  return isTlsHandshake(head) ? head.includes(laneAlpn) : head.subarray(0, preface.length).equals(preface);
}
