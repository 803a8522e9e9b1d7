import { setTimeout } from 'node:timers/promises';
import { logVerbosity, setLogVerbosity } from '@grpc/grpc-js';
import type { Logger } from 'pino';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { exitCodeOf, exitCodes } from '../shared/exit-codes.ts';
import { explainOpenFileLimit } from '../shared/open-file-limit.ts';
import { leaveStopsToService, stopSignals } from './early-stop.ts';
import { collectStartGarbage, disablePretenuring, relaxHeapGrowth } from '../../net/memory/heap.ts';
import { leave } from './leave.ts';
import { watchOpenFiles } from './open-files.ts';

/** A running broker or NameServer. */
export interface Service {
  /** Moves clients to other servers. It runs only after SIGTERM, because Ctrl-C asks for a prompt stop. */
  drain?(): Promise<void>;
  close(): Promise<void>;
  /** Resolves with an error when the server cannot continue, because a disk write or sync failed or an invariant was violated. */
  readonly failed?: Promise<Error>;
}

interface Serve {
  readonly what: string;
  readonly logger: Logger;
  readonly start: () => Promise<Service>;
  /** Whether to stop when stdin closes, which means that the parent process has exited. */
  readonly untilStdinEnds: boolean;
  /** Timeout for a graceful shutdown, after which the process exits immediately. */
  readonly stopTimeoutMs: number;
  readonly gatewayWorkers?: number | undefined;
}

function codeOf(error: unknown): number {
  return error instanceof FlotillaError ? exitCodeOf(error.code) : exitCodes.refused;
}

function fatal(logger: Logger, message: string, error: unknown): never {
  const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
  logger.fatal({ err: error, code }, message);
  leave(codeOf(error));
}

/** Closes the service and exits the process. */
async function stopService(service: Service, options: Serve): Promise<never> {
  const { logger, what, stopTimeoutMs } = options;
  try {
    const closed = service.close().then(() => true);
    if (!(await Promise.race([closed, setTimeout(stopTimeoutMs, false)]))) {
      logger.fatal({ stopTimeoutMs }, `${what} did not stop in time: exiting immediately`);
      leave(exitCodes.refused);
    }
  } catch (error) {
    fatal(logger, `${what} failed while stopping`, error);
  }
  logger.info(`${what} stopped`);
  leave(exitCodes.done);
}

/**
 * Resolves with the reason when the process is first asked to stop, by a signal or by the end of stdin. A second request exits
 * the process immediately.
 */
function stopRequested(options: Serve): Promise<string> {
  return new Promise((resolve) => {
    let asked = false;
    const ask = (reason: string): void => {
      if (asked) {
        options.logger.warn({ reason }, 'second request to stop: exiting immediately');
        leave(exitCodes.interrupted);
      }
      asked = true;
      resolve(reason);
    };
    for (const signal of stopSignals) process.on(signal, ask);
    leaveStopsToService();
    if (options.untilStdinEnds) {
      const ended = (): void => {
        if (!asked) ask('stdin ended');
      };
      process.stdin.once('end', ended).once('error', ended).resume();
    }
  });
}

/** Keeps the service running if its terminal is closed or its stderr is blocked. */
function standAlone({ logger, what }: Serve): void {
  process.on('SIGHUP', () =>
    logger.info(
      `SIGHUP is ignored: the ${what} keeps running until SIGTERM; it reloads ${what === 'broker' ? 'the key namesrv and ' : ''}its TLS files without a signal, and other configuration changes need a restart`,
    ),
  );
  // Send Node.js warnings to the logger. By default they go to stderr, where a write can block the process.
  process.removeAllListeners('warning');
  process.on('warning', (warning) => logger.warn({ err: warning }, 'Node.js warning'));
}

/** Runs a broker or NameServer until it fails or is asked to stop, and then exits the process. */
export async function serve(options: Serve): Promise<void> {
  const { logger, what } = options;
  relaxHeapGrowth(options.gatewayWorkers);
  disablePretenuring();
  standAlone(options);
  watchOpenFiles(logger);
  // Disable gRPC's own logging, which would print malformed headers, including any secrets in them.
  setLogVerbosity(logVerbosity.NONE);
  process.on('uncaughtException', (error) => {
    fatal(logger, `${what} failed`, error);
  });
  process.on('unhandledRejection', (error) => {
    fatal(logger, `${what} failed`, error);
  });
  const stop = stopRequested(options);
  const started = options
    .start()
    .catch((error: unknown) => fatal(logger, `${what} could not start`, explainOpenFileLimit(error)));
  const service = await Promise.race([started, stop.then(() => undefined)]);
  if (service === undefined) {
    // Exit without waiting for the startup to finish. Log recovery can take a long time, and it is safe to interrupt at any
    // point.
    logger.info({ reason: await stop }, `${what} stopped while it was starting`);
    return leave(exitCodes.done);
  }
  collectStartGarbage();
  void service.failed?.then((error) => fatal(logger, `${what} failed`, error));
  const reason = await stop;
  logger.info({ reason }, `${what} stopping`);
  if (reason === 'SIGTERM') await service.drain?.();
  return stopService(service, options);
}
