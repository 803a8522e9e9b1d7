/** The limits of leases, with times in ms. They are documented in docs/reference/limits.md. */
export const leaseLimits = {
  /**
   * How long a client counts as connected after its last request, and after a new leader starts. Clients send a heartbeat every
   * 10 to 30 s. Auto-renewed leases last at least this long.
   */
  clientAliveMs: 60_000,
  /** The maximum duration of an auto-renewed lease, even if its client stays connected. */
  autoRenewMaxMs: 3 * 3_600_000,
  /**
   * When a leader or gateway fails, receive responses from this long before the failure may have been lost. (A silent gateway is
   * detected within 25 s.) Leases granted in this period are not renewed, because their messages could otherwise stay hidden for
   * hours.
   */
  lostResponsesMs: 30_000,
  /**
   * When a RocketMQ client's Telemetry stream breaks, receive responses from this long before the break may have been lost. A
   * silent connection is detected within 80 s.
   */
  lostResponsesAfterConnectionMs: 90_000,
  /** How soon a client's auto-renewed leases expire after it signs off. */
  afterGoodbyeMs: 1000,
  /**
   * How long delivery pauses after a consumer group reset, so that SDK consumers can detect the reset and drop their prefetched
   * messages first (see the SDK's `verifiedForMs`).
   */
  afterResetMs: 1200,
  /** The maximum invisible time that a client may request. */
  invisibleMaxMs: 12 * 3_600_000,
  /** The maximum number of clients for which a broker group's leader renews leases. */
  clients: 200_000,
} as const;
