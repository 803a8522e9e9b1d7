import type { Logger } from 'pino';
import type { MqttSettings } from '../config/mqtt-config.ts';
import type { BrokerConfig } from '../config/types.ts';
import type { Gateway } from '../gateway/gateway.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { MqttMetrics } from '../metrics/mqtt.ts';
import type { DiscardSink } from '../model/discards.ts';
import type { FilterLoad } from '../model/filter/filter-load.ts';
import type { PortTls } from '../net/sniffing-port.ts';
import type { OpenPort } from '../net/tcp-port.ts';
import { oldestSession } from '../store/sessions/oldest-session.ts';
import type { Store } from '../store/store.ts';

export interface FrontDeps {
  readonly gateway: Gateway;
  readonly tls: PortTls | undefined;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly discards: DiscardSink;
  readonly filterLoad: FilterLoad;
  /** @default this process listens, and serves every connection */
  readonly openPort?: OpenPort | undefined;
  /** A front adds a function that returns its current notices for the health check. */
  readonly frontNotices: (() => readonly string[])[];
}

/** Loads and starts the MQTT front, and registers its metrics. */
export async function serveMqtt(
  { name, sabotage }: BrokerConfig,
  mqtt: MqttSettings,
  { gateway, tls, logger, metrics, discards, openPort }: FrontDeps,
): Promise<AsyncDisposable> {
  const { startMqtt } = await import('../fronts/mqtt/mqtt-front.ts');
  const counters = new MqttMetrics();
  counters.observe(metrics);
  return startMqtt(gateway, {
    ...mqtt,
    listen: { clock: gateway.clock, address: mqtt.listen, tls, logger, openPort },
    brokerName: name,
    sabotage,
    logger,
    metrics: counters,
    discards,
  });
}

/** Reports the sessions and retained messages in this broker's replica. */
export function observeMqttTables(metrics: Metrics, store: Store, topicName: string): void {
  metrics.observe('flotilla_mqtt_sessions', () => store.state.sessions.size);
  metrics.observe('flotilla_mqtt_retained_messages', () => store.state.retained.size);
  metrics.observe('flotilla_mqtt_table_bytes', () => [
    [{ table: 'sessions' }, store.state.sessions.bytes],
    [{ table: 'retained' }, store.state.retained.bytes],
    [{ table: 'saved' }, store.state.sessions.saved.bytes],
  ]);
  metrics.observe('flotilla_mqtt_session_lag_messages', () => {
    const topic = store.state.topics.get(topicName);
    if (topic === undefined) return [];
    const oldest = oldestSession(store, topic);
    return oldest === undefined ? 0 : topic.maxOffset(topic.firstQueue) - oldest.position;
  });
}
