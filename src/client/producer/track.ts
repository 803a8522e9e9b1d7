import { fnv1a, ownerOf, slicesIn } from '../../model/placement.ts';

/**
 * A track identifies the message groups of a FIFO topic that are stored in one broker group, according to the latest server
 * response. The producer sends each track in separate produce requests, so that a broker group without a leader does not block
 * sends to the other broker groups. Message order is preserved even if a track is out of date. A request that has no track may
 * contain any message group.
 */
export interface Track {
  /**
   * Which broker group owns each of the topic's queues, encoded like `Placement.owners`. The same array object is reused until a
   * server reports different owners, so tracks can compare it by identity.
   */
  readonly owners: readonly number[];
  readonly part: number;
}

export function trackOf(
  messageGroup: string | undefined,
  owners: readonly number[] | undefined,
): Track | undefined {
  if (messageGroup === undefined || owners === undefined) return undefined;
  const name = Buffer.from(messageGroup);
  return { owners, part: ownerOf({ owners }, fnv1a(name, 0, name.length) % slicesIn(owners)) };
}

export function isSameTrack(a: Track | undefined, b: Track | undefined): boolean {
  return a?.owners === b?.owners && a?.part === b?.part;
}

/** Returns true if two produce requests with these tracks may contain the same message group, and so must be sent in order. */
export function mayCross(a: Track | undefined, b: Track | undefined): boolean {
  return a?.owners !== b?.owners || a?.part === b?.part;
}
