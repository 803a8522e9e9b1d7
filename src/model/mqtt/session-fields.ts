/** The meaning of each of a session's `fields`. */
export const sessionField = {
  subscriptions: 0,
  /** The deliveries in flight. */
  outgoing: 1,
  /** The packet ids of the client's QoS 2 messages that await PUBREL. */
  incoming: 2,
  /** After a restore, the number of packet ids that the broker must still release before it uses them. */
  staleIds: 3,
} as const;

export const maxPacketId = 0xffff;

export function encodeStaleIds(count: number): Buffer {
  return Buffer.from(count === 0 ? [] : [count >> 8, count & 0xff]);
}
