import { z } from 'zod';

/** A delivery in flight, as its session stores it. */
export interface StoredDelivery {
  readonly id: number;
  readonly offset: number;
  readonly qos: 1 | 2;
  /** Whether the message came from the retained table instead of the queue. */
  readonly isReplayed: boolean;
  /** Whether the client has sent PUBREC, so that only PUBREL may be sent again. */
  readonly isReceived: boolean;
}

/** The last topic name whose retained message a subscription has been sent, true after all of them, or '' before the first. */
export type ReplayProgress = string | true;

/** The session field `outgoing`. */
export interface Outgoing {
  /** Every message below this offset is either done or in `deliveries`. */
  readonly next: number;
  /** In the order in which they were first sent. */
  readonly deliveries: readonly StoredDelivery[];
  /** In the order of the first page of subscriptions, or empty if no retained messages are owed. */
  readonly replayed: readonly ReplayProgress[];
  /** The progress of the subscriptions in the other pages (data format 7). */
  readonly moreReplayed: readonly (readonly [filter: string, progress: ReplayProgress])[];
  /**
   * The packet id that was assigned last. The next connection continues after it, because libmosquitto 2.0 keeps a second copy of a
   * retransmitted QoS 2 message, and passes that copy to the application instead of the next message with the same id.
   */
  readonly lastId: number;
}

type Row = readonly [id: number, offset: number, flags: number];

const replayProgress = z.union([z.string(), z.literal(true)]);
const storedForm = z
  .tuple([
    z.number(),
    z.array(z.tuple([z.number(), z.number(), z.number()])),
    z.array(replayProgress),
    z.number(),
  ])
  .rest(z.tuple([z.string(), replayProgress]));

const qos2Flag = 1;
const replayedFlag = 2;
const receivedFlag = 4;

/** Encodes the field as the JSON array `[next, rows, replayed, lastId, ...moreReplayed]`. */
export function encodeOutgoing({ next, deliveries, replayed, lastId, moreReplayed }: Outgoing): Buffer {
  const rows = deliveries.map(({ id, offset, qos, isReplayed, isReceived }): Row => [
    id,
    offset,
    (qos === 2 ? qos2Flag : 0) | (isReplayed ? replayedFlag : 0) | (isReceived ? receivedFlag : 0),
  ]);
  return Buffer.from(JSON.stringify([next, rows, replayed, lastId, ...moreReplayed]));
}

/**
 * Decodes the field, and brings it up to date with the session's position, which marks advance without rewriting the field. A QoS 1
 * delivery below the position has been acknowledged, and a QoS 2 delivery has at least been received.
 */
export function decodeOutgoing(field: Buffer | undefined, position = 0): Outgoing {
  if (field === undefined || field.length === 0)
    return { next: position, deliveries: [], replayed: [], moreReplayed: [], lastId: 0 };
  const [next, rows, replayed, lastId, ...moreReplayed] = storedForm.parse(JSON.parse(field.toString()));
  const deliveries = rows.map(([id, offset, flags]): StoredDelivery => {
    const isReplayed = (flags & replayedFlag) !== 0;
    const isReceived = (flags & receivedFlag) !== 0 || (!isReplayed && offset < position);
    return { id, offset, qos: (flags & qos2Flag) === 0 ? 1 : 2, isReplayed, isReceived };
  });
  return {
    next: Math.max(next, position),
    replayed,
    moreReplayed,
    lastId,
    deliveries: deliveries.filter(({ qos, isReceived }) => qos === 2 || !isReceived),
  };
}
