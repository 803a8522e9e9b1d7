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

  /** Throws if the operating system refuses to start the process at once. */
  constructor(id: number) {
    const exit = new AbortController();
    this.id = id;
    this.exited = exit.signal;
    this.#child = spawnWorker()
      .on('error', (error) => void (this.#child.pid === undefined && exit.abort(error.message)))
      .once('exit', (code, signal) => exit.abort(signal ?? `exit code ${code}`));
    this.link = new Link(this.#socket(descriptors.control));
    this.forwarding = this.#socket(descriptors.forward);
    this.link.follow(report, (newest) => {
      this.lastReport = newest;
      this.silentMs = 0;
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Sends the worker a copy of a connection. If the worker exits first, `onSent` may never be called. */
  pass(handover: Handover, socket: Socket, onSent: (error: Error | null) => void): void {
    // Node.js would otherwise ask the worker about this socket whenever its listener closes.
    Reflect.set(socket, 'server', undefined);
    this.#child.send(handover, socket, { keepOpen: true }, onSent);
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
  // Only one process can listen on the debugger's port.
  const flags = process.execArgv.filter((flag) => !flag.startsWith('--inspect'));
  return fork(mainPath, [], {
    execPath: hasSetpriv ? 'setpriv' : process.execPath,
    execArgv: hasSetpriv ? [...dieWithParent, process.execPath, ...flags] : flags,
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc', 'pipe', 'pipe'],
  });
}
