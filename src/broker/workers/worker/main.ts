// The entry point of a gateway worker, which only a broker's core starts.
import { Socket } from 'node:net';
import { logVerbosity, setLogVerbosity } from '@grpc/grpc-js';
import { pino, type Logger } from 'pino';
import { collectStartGarbage, disablePretenuring, relaxHeapGrowth } from '../../../net/memory/heap.ts';
import { readVersion } from '../../../runtime/version.ts';
import { descriptors, flush, logLine, setUp, started, stop } from '../link/protocol.ts';
import { CoreConnection } from './core-connection.ts';
import { serveInWorker } from './serve.ts';

/** `process.exit` would wait for threads that a hung DNS lookup blocks. */
function die(): never {
  process.kill(process.pid, 'SIGKILL');
  return process.exit(1);
}

function loggerAt(level: string, isAudit: boolean): Logger {
  const formatters = { level: (label: string) => ({ level: label }) };
  const write = (line: string): void => core.link.notify(logLine, line, isAudit);
  return pino({ level, base: null, timestamp: false, formatters }, { write });
}

// A terminal or a supervisor signals all processes of the broker, but only the core knows when its workers may stop.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
disablePretenuring();
// gRPC's own log would print malformed headers, including any secrets in them.
setLogVerbosity(logVerbosity.NONE);

const core = new CoreConnection(new Socket({ fd: descriptors.control }), descriptors.control, die);
const setup = await core.link.call(setUp);
const logger = loggerAt(setup.logLevel, false);
if (setup.version !== readVersion()) {
  logger.error(
    `a gateway worker cannot start, because the broker runs version ${setup.version} but version ${readVersion()} is now installed; restart the broker`,
  );
  await core.link.call(flush);
  process.exit(1);
}
relaxHeapGrowth(setup.config.gatewayWorkers);
process.removeAllListeners('warning');
process.on('warning', (warning) => logger.warn({ err: warning }, 'Node.js warning'));
process.on('uncaughtException', (error) => {
  logger.error({ err: error }, 'a gateway worker failed');
  process.exit(1);
});
const service = await serveInWorker(core, setup, { logger, auditLogger: loggerAt(setup.auditLevel, true) });
core.link.serve(stop, async () => {
  await service[Symbol.asyncDispose]();
  await core.link.call(flush);
  process.exit(0);
});
collectStartGarbage();
core.link.notify(started);
