/** The limits of leases, with times in ms. They are documented in docs/reference/limits.md. */
export const leaseLimits = {
  /**
   * How long a client counts as connected after its last request. A new leader also treats all clients as connected for this
   * long. Clients send a heartbeat every 10 to 30 s. Auto-renewed leases last at least this long.
   */
  clientAliveMs: 60_000,
  /** Replaces `clientAliveMs` for a client id with `hostedPrefix`, because its broker reports it every second. */
  hostedAliveMs: 10_000,
  /** The maximum duration of an auto-renewed lease, even if its client stays connected, unless a front confirms it. */
  autoRenewMaxMs: 3 * 3_600_000,
  /** How often a hosted consumer confirms the leases that it holds. */
  confirmIntervalMs: 5000,
  /** How long a confirmation is valid, and how long a new leader waits for the first one. */
  confirmedMs: 30_000,
  /**
   * The period before a leader or gateway failure in which responses to receive requests may have been lost. The period exceeds
   * the 25 s that it can take to detect an unresponsive gateway. Leases granted in this period are not renewed, because a message
   * that no client received could otherwise stay hidden for hours.
   */
  lostResponsesMs: 30_000,
  /**
   * The period before a RocketMQ client's Telemetry stream breaks in which responses to receive requests may have been lost. The
   * period exceeds the 80 s that it can take to detect a dead connection.
   */
  lostResponsesAfterConnectionMs: 90_000,
  /** The maximum time for which a client's auto-renewed leases last after the client reports that it is shutting down. */
  afterGoodbyeMs: 1000,
  /**
   * How long delivery pauses after a consumer group reset, so that SDK consumers can detect the reset and drop their prefetched
   * messages first (see the SDK's `verifiedForMs`).
   */
  afterResetMs: 1200,
  /** The maximum invisible time that a client may request. */
  invisibleMaxMs: 12 * 3_600_000,
  /** The maximum number of clients for which a broker group's leader renews leases. */
  clients: 250_000,
  /** The maximum number of messages whose give-backs a gateway combines into one request. */
  giveBackBatch: 1024,
  /** The maximum number of owned message groups per consumer group and queue. Changing it requires a new data format. */
  ownedGroups: 50_000,
} as const;

/** The start of the client id of a hosted consumer that serves an AMQP or STOMP client. Those for MQTT do not use it. */
export const hostedPrefix = '$hosted/';

/** The start of the client id of a hosted consumer that serves an MQTT shared subscription. */
export const mqttConsumerPrefix = 'mqtt-';

/** Whether a new leader should wait for the client to confirm its leases. */
export function confirmsLeases(clientId: string): boolean {
  return isHosted(clientId) || clientId.startsWith(mqttConsumerPrefix);
}

/** Whether the client's auto-renewed leases end as soon as it no longer counts as connected, even before their deadline. */
export function isHosted(clientId: string): boolean {
  return clientId.startsWith(hostedPrefix);
}

/** Returns when a lease that is granted now ends if it is never renewed. */
export function earliestEndMs(
  { clientId, deadlineMs }: { readonly clientId: string; readonly deadlineMs: number },
  nowMs: number,
): number {
  return isHosted(clientId) ? Math.min(deadlineMs, nowMs + leaseLimits.hostedAliveMs) : deadlineMs;
}
