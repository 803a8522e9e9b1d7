import { Broker } from '../../broker/broker.ts';
import { resolveBrokerConfig } from '../../config/broker-config.ts';
import { auditLoggerOf, createLogger } from '../service/logger.ts';
import { LogTail } from '../service/log-tail.ts';
import { serve } from '../service/serve.ts';
import { serviceSources } from '../service/sources.ts';
import { watchConfig } from './reload.ts';

export async function startBroker(options: Record<string, unknown>): Promise<void> {
  const { sources, untilStdinEnds, warnings } = serviceSources(options);
  const config = resolveBrokerConfig(sources);
  const tail = new LogTail();
  const logger = createLogger(config.logLevel, { broker: config.name }, tail);
  for (const warning of warnings) logger.warn(warning);
  if (config.autoWorkersText !== undefined) logger.info(config.autoWorkersText);
  if (config.sabotage.length > 0) {
    logger.fatal(
      { sabotage: config.sabotage },
      'SABOTAGED FOR A TEST: this broker violates its guarantees and loses messages',
    );
  }
  if (config.commitLog.durability === 'page-cache') {
    logger.warn('durability is page-cache: acknowledged messages are not synced to disk');
  }
  await serve({
    what: 'broker',
    logger,
    untilStdinEnds,
    gatewayWorkers: config.gatewayWorkers,
    stopTimeoutMs: config.stopTimeoutMs,
    start: async () => {
      const broker = await Broker.start(config, logger, {
        config$: watchConfig(config, sources, logger),
        logLines: () => tail.lines,
        auditLogger: auditLoggerOf(logger),
      });
      const { listen, peerListen, adminListen, amqpListen, stompListen, dataDir } = config;
      const ports = {
        listen,
        peerListen,
        adminListen,
        mqttListen: config.mqtt?.listen,
        amqpListen,
        stompListen,
      };
      logger.info({ ...ports, dataDir, pid: process.pid }, 'broker started');
      return {
        failed: broker.failed,
        drain: () => broker.drain(config.drainTimeoutMs),
        close: () => broker.close(),
      };
    },
  });
}
