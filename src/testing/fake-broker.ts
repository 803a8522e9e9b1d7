import { tmpdir } from 'node:os';
import { performance } from 'node:perf_hooks';
import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Report, StartRequest } from './broker-thread.ts';

/** A broker in a worker thread, with a clock that a test can move forward. */
export interface FakeBroker {
  readonly address: string;
  /** Returns the time on the broker's clock, even if the test has replaced `Date`. */
  readonly wallMs: () => number;
  /** Moves the broker's clock forward by `ms` milliseconds. The change takes effect before this function returns. */
  readonly pass: (ms: number) => void;
  /** Stops the broker and deletes its data. */
  readonly stop: () => Promise<void>;
}

let thread: Worker | undefined;

/**
 * Returns the worker thread that all fake brokers share. Sharing saves time, because loading the broker's modules takes longer
 * than starting a broker.
 */
function brokerThread(): Worker {
  if (thread !== undefined) return thread;
  // Pass no Node.js flags to the thread. Some flags of the test process, such as --input-type, would prevent it from starting.
  thread = new Worker(new URL('./broker-thread.js', import.meta.url), {
    name: 'flotilla-fake',
    execArgv: [],
  });
  thread.once('exit', () => {
    thread = undefined;
  });
  // An idle thread must not keep the process alive. While a broker is running, its message port keeps the process alive instead.
  thread.unref();
  return thread;
}

/**
 * Waits until the broker's thread reports the given event, such as `started` or `stopped`. Rejects if the broker fails or the
 * thread exits first.
 */
function reported<Kind extends Report['kind']>(
  port: MessagePort,
  kind: Kind,
): Promise<Extract<Report, { kind: Kind }>> {
  const isAwaited = (report: Report): report is Extract<Report, { kind: Kind }> => report.kind === kind;
  return new Promise((resolve, reject) => {
    port.on('message', (report: Report) => {
      if (report.kind === 'failed') reject(new FlotillaError(report.code, report.message));
      else if (isAwaited(report)) resolve(report);
    });
    port.once('close', () =>
      reject(new FlotillaError('INTERNAL', "the fake's broker thread exited; create a new fake")),
    );
  });
}

export async function startFakeBroker(): Promise<FakeBroker> {
  const { port1: port, port2: threadPort } = new MessageChannel();
  const shift = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT));
  const request: StartRequest = { port: threadPort, shift, tempDir: tmpdir() };
  brokerThread().postMessage(request, [threadPort]);
  const stopped = reported(port, 'stopped');
  // Prevent an unhandled rejection. A failure still reaches the caller, through the wait for `started` below or through `stop`.
  stopped.catch(() => undefined);
  const { address } = await reported(port, 'started');
  let shiftMs = 0;
  return {
    address,
    wallMs: () => performance.timeOrigin + performance.now() + shiftMs,
    pass(ms) {
      shiftMs += ms;
      Atomics.store(shift, 0, BigInt(Math.ceil(shiftMs)));
    },
    async stop() {
      port.postMessage('stop', []);
      await stopped;
    },
  };
}
