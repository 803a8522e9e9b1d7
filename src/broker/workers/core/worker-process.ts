import { fork, spawnSync, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { assert } from '../../../errors/flotilla-error.ts';
import { Link } from '../link/link.ts';
import { descriptors, report, type Handover, type WorkerReport } from '../link/protocol.ts';
import type { Worker } from '../link/sides.ts';

const mainPath = fileURLToPath(new URL('../worker/main.js', import.meta.url));
/** With these arguments of `setpriv`, Linux kills a worker together with its core, even if the worker is stopped or blocked. */
const dieWithParent = ['--pdeathsig', 'KILL'];
/** A worker without a free file descriptor keeps reporting, but never learns of the connection that it was sent. */
const reportsPerPassMax = 40;
/** Only one process can listen on the debugger's port, and a worker must not run the core's script. */
const coreFlags = /^(-e|-p|--(eval|print|input-type|inspect))/;
/** A worker that has been silent for this long gets no new connections, and calls do not wait for it any longer. */
export const unresponsiveMs = 2000;
/** With the core's 4 MiB, the objects of the calls in flight outlive the young generation, and collecting them takes a fifth of a worker's time. */
const youngGeneration = '--max-semi-space-size=16';
let hasSetpriv: boolean | undefined;

/** The core's handle on the process of one worker. */
export class WorkerProcess implements Worker {
  readonly id: number;
  readonly link: Link;
  readonly forwarding: Duplex;
  /** Its reason says how the process ended. */
  readonly exited: AbortSignal;
  lastReport: WorkerReport = { closed: 0, areLoginsCongested: false, hasPinnedClients: false };
  /** The time since the last report. The pool counts its own ticks, so that a stall of the core does not count. */
  silentMs = 0;
  readonly #child: ChildProcess;
  #passing: { readonly onEnd: (isTaken: boolean) => void; reports: number } | undefined;

  /** Throws if the operating system refuses to start the process at once. */
  constructor(id: number, onFault: (error: unknown) => void) {
    const exit = new AbortController();
    this.id = id;
    this.exited = exit.signal;
    this.#child = spawnWorker()
      .on('error', (error) => void (this.#child.pid === undefined && exit.abort(error.message)))
      .once('exit', (code, signal) => exit.abort(signal ?? `exit code ${code}`))
      .on('message', () => this.#endPass(true))
      // Unlike `exit`, this event follows the worker's last message.
      .once('close', () => this.#endPass(false));
    this.link = new Link(this.#socket(descriptors.control), onFault);
    this.forwarding = this.#socket(descriptors.forward);
    this.link.follow(report, (newest) => {
      this.lastReport = newest;
      this.silentMs = 0;
      if (this.#passing !== undefined && (this.#passing.reports += 1) > reportsPerPassMax) this.kill();
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isResponsive(): boolean {
    return this.silentMs < unresponsiveMs;
  }

  /** Node.js passes one connection at a time, and a connection in its queue could not go to another worker. */
  get canTake(): boolean {
    return this.#passing === undefined && this.#child.connected;
  }

  /** Sends the worker a copy of a connection. Unless the worker confirms it, it has ended without reading from the connection. */
  pass(handover: Handover, socket: Socket, onEnd: (isTaken: boolean) => void): void {
    this.#passing = { onEnd, reports: 0 };
    // Node.js would otherwise ask the worker about this socket whenever its listener closes.
    Reflect.set(socket, 'server', undefined);
    this.#child.send(handover, socket, { keepOpen: true }, (error) => void (error && this.kill()));
  }

  #endPass(isTaken: boolean): void {
    const passing = this.#passing;
    this.#passing = undefined;
    passing?.onEnd(isTaken);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  #socket(descriptor: number): Duplex {
    const socket: unknown = this.#child.stdio.at(descriptor);
    assert(socket instanceof Duplex, 'the process has no free file descriptors for a worker');
    return socket;
  }
}

function spawnWorker(): ChildProcess {
  hasSetpriv ??= spawnSync('setpriv', [...dieWithParent, 'true'], { stdio: 'ignore' }).status === 0;
  const inherited = process.execArgv.filter(
    (word, at, all) => !coreFlags.test(word.startsWith('-') ? word : (all[at - 1] ?? '')),
  );
  const flags = [...inherited, youngGeneration];
  return fork(mainPath, [], {
    execPath: hasSetpriv ? 'setpriv' : process.execPath,
    execArgv: hasSetpriv ? [...dieWithParent, process.execPath, ...flags] : flags,
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc', 'pipe', 'pipe'],
  });
}
