import type { BrokerConfig } from '../config/types.ts';
import { ResourceStack } from '../lifecycle/resource-stack.ts';
import { observeProtocols, ProtocolMetrics } from '../metrics/protocols.ts';
import { several } from '../model/util/figures.ts';
import { serveMqtt, type FrontDeps } from './mqtt.ts';

const destinationFronts = [
  { protocol: 'amqp', load: async () => (await import('../fronts/amqp/amqp-front.ts')).startAmqp },
  { protocol: 'stomp', load: async () => (await import('../fronts/stomp/stomp-front.ts')).startStomp },
] as const;

/**
 * Starts the fronts whose `listen` key is set. The code of the other fronts is not loaded. Disposing the result saves sessions and
 * releases messages, so it needs a working gateway. It may be disposed more than once.
 */
export async function serveOptionalFronts(config: BrokerConfig, deps: FrontDeps): Promise<AsyncDisposable> {
  await using stack = new ResourceStack();
  if (config.mqtt !== undefined) stack.use(await serveMqtt(config, config.mqtt, deps));
  await serveDestinations(config, deps, stack);
  return stack.move();
}

/** Starts AMQP and STOMP, which share one set of destinations. */
async function serveDestinations(config: BrokerConfig, deps: FrontDeps, stack: ResourceStack): Promise<void> {
  const enabled = destinationFronts.flatMap((front) => {
    const address = config[`${front.protocol}Listen`];
    return address === undefined ? [] : [{ address, metrics: new ProtocolMetrics(), ...front }];
  });
  if (enabled.length === 0) return;
  const { name: brokerName, ackTimeoutMs, createTopicsOnUse, separateQueuesAndTopics } = config;
  const { gateway, tls, logger, openPort } = deps;
  const { createDestinations } = await import('../fronts/destinations/destinations.ts');
  const destinations = stack.use(
    createDestinations(gateway, {
      brokerName,
      ackTimeoutMs,
      immediateRedeliveries: config.immediateRedeliveries,
      maxLeasesPerQueue: config.limits?.maxLeasesPerQueue,
      createTopicsOnUse,
      separateQueuesAndTopics,
      discards: deps.discards,
      filterLoad: deps.filterLoad,
      logger,
    }),
  );
  deps.metrics.observe('flotilla_protocol_messages_dropped_total', () =>
    Object.entries(destinations.dropped).map(([reason, count]) => [{ reason }, count]),
  );
  deps.metrics.observe('flotilla_protocol_paused_subscribers', () => destinations.countPaused());
  deps.frontNotices.push(() => pausedNotices(destinations.countPaused()));
  observeProtocols(deps.metrics, new Map(enabled.map(({ protocol, metrics }) => [protocol, metrics])));
  for (const { address, metrics, load } of enabled) {
    const start = await load();
    stack.use(
      await start({
        gateway,
        destinations,
        listen: { clock: gateway.clock, address, tls, logger, openPort },
        brokerName,
        logger,
        metrics,
      }),
    );
  }
}

function pausedNotices(count: number): string[] {
  if (count === 0) return [];
  return [
    `limits.leasesPerQueue pauses delivery to ${several(count, 'subscriber')} of topics or temporary queues; make these AMQP or STOMP clients acknowledge sooner, or raise that key`,
  ];
}
