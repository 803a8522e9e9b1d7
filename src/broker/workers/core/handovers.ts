import { laneAlpn, preface } from '../../../net/lane/frames.ts';
import { restartReading, stopReading } from '../../../net/memory/socket-reads.ts';
import { isTlsHandshake, type Diverted } from '../../../net/sniffing-port.ts';
import { portNameOf, TcpPort, type OpenPort } from '../../../net/tcp-port.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Handover } from '../link/protocol.ts';
import type { WorkerProcess } from './worker-process.ts';

/** How long a connection may wait for a worker. After that, its client may be about to give up. */
export const handoverWaitMs = 1000;
const sweepMs = 100;
/** Node.js passes one connection at a time, and a connection in its queue cannot move to another worker. */
const queuedPerWorker = 2;
const busyCause = 'clients connect faster than the gateway workers can accept them';

export type Recipient = Pick<WorkerProcess, 'lastReport' | 'exited' | 'pass'>;

interface Pool {
  readonly available: readonly Recipient[];
}

interface Arrival extends Diverted {
  readonly port: string;
  readonly arrivedMs: number;
}

interface Load {
  /** How many connections the worker has been given. */
  given: number;
  readonly queued: Set<Arrival>;
}

/** Passes each new client connection to the worker with the fewest connections. */
export class Handovers {
  readonly #pool: Pool;
  readonly #clock: Clock;
  readonly #waiting = new Set<Arrival>();
  readonly #loads = new WeakMap<Recipient, Load>();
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
      return available.every(({ lastReport }) => lastReport.areLoginsCongested);
    };
    return TcpPort.listen(address, accept, {
      ...options,
      tls: tls?.isCongested === undefined ? tls : { ...tls, isCongested },
      divert: (connection) => this.#take({ ...connection, port, arrivedMs: this.#clock.monotonicMs() }),
    });
  };

  #take(arrival: Arrival): void {
    if (isLane(arrival.head) || this.#pool.available.length === 0) return arrival.serve();
    stopReading(arrival.socket);
    this.#waiting.add(arrival);
    this.#dispatch();
  }

  #dispatch(): void {
    for (const arrival of this.#waiting) {
      const worker = this.#choose();
      const isOverdue = this.#clock.monotonicMs() - arrival.arrivedMs > handoverWaitMs;
      if (worker === undefined && !isOverdue) break;
      this.#waiting.delete(arrival);
      if (arrival.socket.destroyed) continue;
      if (worker === undefined) this.#giveUp(arrival);
      else this.#pass(arrival, worker);
    }
    if (this.#waiting.size === 0) return;
    this.#sweep ??= this.#clock.after(sweepMs, () => {
      this.#sweep = undefined;
      this.#dispatch();
    });
  }

  /** A plaintext client may already have sent messages, and costs the core little more than a handover. */
  #giveUp({ socket, head, serve, reject }: Arrival): void {
    if (isTlsHandshake(head) && this.#pool.available.length > 0) return reject(busyCause);
    restartReading(socket, 'stream');
    serve();
  }

  #choose(): Recipient | undefined {
    const free = this.#pool.available.filter((worker) => this.#loadOf(worker).queued.size < queuedPerWorker);
    const relaxed = free.filter(({ lastReport }) => !lastReport.areLoginsCongested);
    const connectionsOf = (worker: Recipient): number =>
      this.#loadOf(worker).given - worker.lastReport.closed;
    return (relaxed.length > 0 ? relaxed : free).sort((a, b) => connectionsOf(a) - connectionsOf(b))[0];
  }

  #pass(arrival: Arrival, worker: Recipient): void {
    const { socket, port, head } = arrival;
    const load = this.#loadOf(worker);
    load.given += 1;
    load.queued.add(arrival);
    const handover: Handover = {
      port,
      head,
      remoteAddress: socket.remoteAddress,
      remotePort: socket.remotePort,
    };
    worker.pass(handover, socket, (error) => {
      if (!load.queued.delete(arrival)) return;
      if (error === null) socket.destroy();
      else this.#giveUp(arrival);
      this.#dispatch();
    });
  }

  #loadOf(worker: Recipient): Load {
    const known = this.#loads.get(worker);
    if (known !== undefined) return known;
    const load = { given: 0, queued: new Set<Arrival>() };
    this.#loads.set(worker, load);
    worker.exited.addEventListener('abort', () => {
      for (const arrival of load.queued) this.#waiting.add(arrival);
      load.queued.clear();
      this.#dispatch();
    });
    return load;
  }
}

/** Workers would make the SDK's batches more expensive. A TLS lane names itself in its ClientHello, which is not encrypted. */
function isLane(head: Buffer): boolean {
  return isTlsHandshake(head) ? head.includes(laneAlpn) : head.subarray(0, preface.length).equals(preface);
}
