import { Duplex, PassThrough } from 'node:stream';
import { Link } from '../../../src/broker/workers/link/link.ts';
import type { CoreLink, Worker, Workers } from '../../../src/broker/workers/link/sides.ts';
import { within } from '../../support/wait.ts';

export async function until(isTrue: () => boolean): Promise<void> {
  await within(30_000, isTrue, String(isTrue));
}

/** Returns two connected sockets. Destroying one closes the other. */
export function socketPair(): readonly [Duplex, Duplex] {
  const [there, back] = [new PassThrough(), new PassThrough()];
  const [a, b] = [
    Duplex.from({ readable: back, writable: there }),
    Duplex.from({ readable: there, writable: back }),
  ];
  a.once('close', () => b.destroy());
  b.once('close', () => a.destroy());
  return [a, b];
}

export interface LinkPair {
  /** The core's end. */
  readonly worker: Worker;
  /** The worker's end. */
  readonly core: CoreLink;
  /** Ends the worker. */
  readonly exit: () => void;
}

/** Connects a core and a worker within this process. */
export function linkPair(id = 1): LinkPair {
  const [coreSocket, workerSocket] = socketPair();
  const exit = new AbortController();
  return {
    worker: { id, link: new Link(coreSocket), exited: exit.signal, isResponsive: true },
    core: { link: new Link(workerSocket), catchUp: () => undefined },
    exit() {
      workerSocket.destroy();
      exit.abort();
    },
  };
}

/** A pool whose workers run in this process. `start` adds a worker whose side has registered its handlers. */
export function fakePool(): Workers & { start(pair: LinkPair): void } {
  const listeners: ((worker: Worker) => void)[] = [];
  const lossListeners: (() => void)[] = [];
  const all: Worker[] = [];
  const running = (): readonly Worker[] => all.filter(({ exited }) => !exited.aborted);
  return {
    get workers() {
      return running();
    },
    onStart: (listener) => void listeners.push(listener),
    onLoss: (listener) => void lossListeners.push(listener),
    notifyAll: (method, ...args) => running().forEach(({ link }) => link.notify(method, ...args)),
    askAll: async (method) => void (await Promise.all(running().map(({ link }) => link.call(method)))),
    start({ worker }) {
      for (const listener of listeners) listener(worker);
      all.push(worker);
      for (const listener of lossListeners) worker.exited.addEventListener('abort', listener);
    },
  };
}
