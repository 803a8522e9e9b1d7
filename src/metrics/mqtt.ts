import type { Metrics, Sample } from './metrics.ts';

/** What a broker refused: a CONNECT, a published message, one filter of a SUBSCRIBE, or a packet that violates the protocol. */
export type MqttRefusal = 'connect' | 'publish' | 'subscribe' | 'packet';

/** Counts the MQTT traffic of one broker. The front updates plain fields, so counting a message allocates nothing. */
export class MqttMetrics {
  /** The connections that have been accepted with a CONNACK and are still open. */
  connections = 0;
  /** The clients that left while they waited for CONNACK. */
  abandoned = 0;
  /** The messages that clients published and the broker group stored, indexed by QoS. */
  readonly received: [number, number, number] = [0, 0, 0];
  /** The PUBLISH packets sent to subscribers, indexed by QoS. */
  readonly sent: [number, number, number] = [0, 0, 0];
  readonly refused: Record<MqttRefusal, number> = { connect: 0, publish: 0, subscribe: 0, packet: 0 };
  /** The matching messages that were not sent to a subscriber, and the publishes and wills that `mqtt.onDenied` discarded. */
  readonly dropped = { expired: 0, tooLarge: 0, notAuthorized: 0, deniedPublish: 0, deniedWill: 0 };

  observe(metrics: Metrics): void {
    metrics.observe('flotilla_mqtt_connections', () => this.connections);
    metrics.observe('flotilla_mqtt_connects_abandoned_total', () => this.abandoned);
    metrics.observe('flotilla_mqtt_messages_received_total', () => byQos(this.received));
    metrics.observe('flotilla_mqtt_messages_sent_total', () => byQos(this.sent));
    metrics.observe('flotilla_mqtt_messages_dropped_total', () =>
      Object.entries(this.dropped).map(([reason, count]): Sample => [{ reason }, count]),
    );
    metrics.observe('flotilla_mqtt_refused_total', () =>
      Object.entries(this.refused).map(([kind, count]): Sample => [{ kind }, count]),
    );
  }
}

function byQos(counts: readonly number[]): readonly Sample[] {
  return counts.map((count, qos) => [{ qos: String(qos) }, count]);
}
