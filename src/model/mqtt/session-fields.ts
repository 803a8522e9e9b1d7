/** The meaning of each of a session's `fields`. */
export const sessionField = {
  subscriptions: 0,
  /** The deliveries in flight. */
  outgoing: 1,
  /** The packet ids of the client's QoS 2 messages that await PUBREL. */
  incoming: 2,
} as const;
