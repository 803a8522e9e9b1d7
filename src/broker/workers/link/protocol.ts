// The calls with which a core starts, watches and stops a worker. See docs/internals/gateway-workers.md.
import type { BrokerConfig } from '../../../config/types.ts';
import type { CoreKeys } from './core-keys.ts';
import { method } from './link.ts';

/** A worker's file descriptors. Node.js passes client connections on number 3. */
export const descriptors = { control: 4, forward: 5 } as const;

export interface WorkerSetup {
  /** The core's release. A worker of any release must be able to read this field and `logLevel`. */
  readonly version: string;
  readonly config: BrokerConfig;
  readonly keys: CoreKeys;
  readonly logLevel: string;
  readonly auditLevel: string;
}

export interface WorkerReport {
  /** How many of the connections that the worker has received are closed. */
  readonly closed: number;
  readonly areLoginsCongested: boolean;
  readonly hasPinnedClients: boolean;
}

/** A client connection that the core passes to a worker. */
export interface Handover {
  /** The first ALPN name of the port. */
  readonly port: string;
  /** The bytes that the core has already read, without a PROXY protocol header. */
  readonly head: Buffer;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
}

export const setUp = method<[], WorkerSetup>('setUp');
export const started = method<[]>('started');
export const report = method<[report: WorkerReport]>('report');
export const logLine = method<[line: string, isAudit: boolean]>('logLine');
export const stop = method<[]>('stop');
/** Its response shows that the core has received everything before it. */
export const flush = method<[]>('flush');
/** The core has pushed all changes up to this `machineMs`. */
export const heartbeat = method<[sentMs: number]>('heartbeat');

export const heartbeatMs = 100;

/** Returns a monotonic time that, unlike `performance.now`, is the same in all processes of the machine. */
export function machineMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1000 + nanoseconds / 1e6;
}
