import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { FlotillaError } from '../../../../src/errors/flotilla-error.ts';
import type { CallName, Calls, ClientDelivery, ClientReport, ClientSetup } from './calls.ts';

const packageName = 'rocketmq-client-nodejs';
const restartMs = 1_000;

/**
 * @param from the module from which to resolve the package
 * @throws FlotillaError USAGE if the official client is not installed
 */
export function requireOfficialClient(from: string = import.meta.url): void {
  try {
    createRequire(from).resolve(packageName);
  } catch (error) {
    const message = `the workload "official" needs ${packageName}: run npm ci (without --omit=dev)`;
    throw new FlotillaError('USAGE', message, { cause: error });
  }
}

/** The outcome of a call. `code` is the cluster's status code, or 0 if there was no response. */
export type End<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'fault'; readonly code: number; readonly text: string };

const absent = { kind: 'fault', code: 0, text: 'the client process is not running' } as const;

interface ClientEvents {
  consumed(consumer: number, delivery: ClientDelivery): void;
  checked(value: string): void;
  /** Called when the process has exited, as an application would if its client crashed. The process is then restarted. */
  ended(): void;
}

/** Controls the child process that runs the official client. */
export class OfficialClient implements AsyncDisposable {
  readonly #setup: ClientSetup;
  readonly #events: ClientEvents;
  readonly #open = new Map<number, (end: End<Calls[CallName][1]>) => void>();
  #child: ChildProcess | undefined;
  #isReady = false;
  #restart: NodeJS.Timeout | undefined;
  #calls = 0;

  constructor(setup: ClientSetup, events: ClientEvents) {
    this.#setup = setup;
    this.#events = events;
    this.#start();
  }

  /** Whether messages can be sent. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** Never rejects. The client enforces its own deadlines. */
  call<K extends CallName>(call: K, args: Calls[K][0]): Promise<End<Calls[K][1]>> {
    const child = this.#child;
    if (child === undefined || !this.#isReady) return Promise.resolve(absent);
    const id = this.#calls++;
    return new Promise((resolve) => {
      this.#open.set(id, resolve);
      // An error here means that the child is exiting. The `exit` handler settles all pending calls.
      child.send({ id, call, args }, () => undefined);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#restart);
    const child = this.#child;
    if (child === undefined) return;
    child.removeAllListeners('exit');
    this.#gone();
    const ended = once(child, 'exit');
    child.kill('SIGKILL');
    await ended;
  }

  #start(): void {
    const child = fork(fileURLToPath(new URL('client-process.js', import.meta.url)), {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.#child = child;
    child.send(this.#setup, () => undefined);
    child.on('message', (report: ClientReport) => this.#onReport(report));
    child.once('exit', () => {
      this.#gone();
      this.#events.ended();
      this.#restart = setTimeout(() => this.#start(), restartMs);
    });
  }

  #onReport(report: ClientReport): void {
    if (report.kind === 'ready') this.#isReady = true;
    else if (report.kind === 'consumed') this.#events.consumed(report.consumer, report.delivery);
    else if (report.kind === 'checked') this.#events.checked(report.value);
    else {
      const resolve = this.#open.get(report.id);
      this.#open.delete(report.id);
      resolve?.(report.kind === 'result' ? { kind: 'done', value: report.value } : report);
    }
  }

  #gone(): void {
    this.#child = undefined;
    this.#isReady = false;
    for (const resolve of this.#open.values()) resolve(absent);
    this.#open.clear();
  }
}
