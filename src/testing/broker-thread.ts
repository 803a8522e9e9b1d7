// The worker thread that runs the brokers of all `fakeFlotilla` clients. A test's fake timers do not affect this thread.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parentPort, type MessagePort } from 'node:worker_threads';
import { pino } from 'pino';
import { Broker } from '../broker/broker.ts';
import { HeldPorts } from '../local-cluster/ports.ts';
import { resolveBrokerConfig } from '../config/broker-config.ts';
import type { ErrorCode } from '../errors/codes.ts';
import { asFlotillaError } from '../errors/flotilla-error.ts';
import { ShiftedClock } from './shifted-clock.ts';

/** A request to start one broker. */
export interface StartRequest {
  /**
   * The message port on which the broker reports that it has started, stopped or failed. The test's thread stops the broker by
   * posting any message to this port.
   */
  readonly port: MessagePort;
  readonly shift: BigInt64Array;
  /** The directory in which the broker creates its data directory. */
  readonly tempDir: string;
}

export type Report =
  | { readonly kind: 'started'; readonly address: string }
  | { readonly kind: 'stopped' }
  | { readonly kind: 'failed'; readonly code: ErrorCode; readonly message: string };

const settings = [
  'commitLog.segmentBytes=4MiB',
  'commitLog.durability=page-cache',
  'raft.electionTimeout=100ms',
  'raft.heartbeatInterval=10ms',
];

function report(port: MessagePort, what: Report): void {
  port.postMessage(what, []);
}

async function runBroker({ port, shift, tempDir }: StartRequest): Promise<void> {
  const dataDir = mkdtempSync(join(tempDir, 'flotilla-fake-'));
  try {
    await using held = new HeldPorts();
    const ports = [await held.hold(), await held.hold()];
    const [address = '', peerAddress = ''] = ports.map((number) => `127.0.0.1:${number}`);
    const members = [{ name: 'fake', clientAddress: address, peerAddress }];
    const config = resolveBrokerConfig({
      env: {},
      flags: { cluster: 'fake', group: 'fake', name: 'fake', dataDir, members },
      sets: [...settings, `listen=${address}`, `peerListen=${peerAddress}`],
    });
    await held.release(ports);
    const broker = await Broker.start(config, pino({ level: 'silent' }), { clock: new ShiftedClock(shift) });
    report(port, { kind: 'started', address });
    await once(port, 'message');
    await broker.close();
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function serve(request: StartRequest): Promise<void> {
  try {
    await runBroker(request);
    report(request.port, { kind: 'stopped' });
  } catch (error) {
    const { code, message } = asFlotillaError(error);
    report(request.port, { kind: 'failed', code, message });
  } finally {
    request.port.close();
  }
}

parentPort?.on('message', (request: StartRequest) => void serve(request));
