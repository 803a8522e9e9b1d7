/** The meaning of each of a session's `fields`. */
export const sessionField = {
  /** The first page of subscriptions. */
  subscriptions: 0,
  /** The deliveries in flight. */
  outgoing: 1,
  /** The packet ids of the client's QoS 2 messages that await PUBREL. */
  incoming: 2,
  /** After a restore, the number of packet ids that the broker must still release before it uses them. */
  staleIds: 3,
  /** This field and all later ones are further pages of subscriptions (data format 7). */
  moreSubscriptions: 4,
} as const;

export const maxPacketId = 0xffff;

export function encodeStaleIds(count: number): Buffer {
  return Buffer.from(count === 0 ? [] : [count >> 8, count & 0xff]);
}
