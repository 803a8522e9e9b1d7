import { resolveNamesrvConfig } from '../../config/namesrv-config.ts';
import { NameServer } from '../../namesrv/name-server.ts';
import { auditLoggerOf, createLogger } from '../service/logger.ts';
import { LogTail } from '../service/log-tail.ts';
import { serve } from '../service/serve.ts';
import { serviceSources } from '../service/sources.ts';

export async function startNamesrv(options: Record<string, unknown>): Promise<void> {
  const { sources, untilStdinEnds, warnings } = serviceSources(options);
  const config = resolveNamesrvConfig(sources);
  const tail = new LogTail();
  const logger = createLogger(config.logLevel, { namesrv: config.listen }, tail);
  for (const warning of warnings) logger.warn(warning);
  await serve({
    what: 'namesrv',
    logger,
    untilStdinEnds,
    stopTimeoutMs: config.stopTimeoutMs,
    start: async () => {
      const server = await NameServer.start(config, logger, {
        logLines: () => tail.lines,
        auditLogger: auditLoggerOf(logger),
      });
      const { address: listen, adminAddress: admin } = server;
      logger.info({ listen, admin, pid: process.pid }, 'namesrv started');
      return server;
    },
  });
}
