import { fnv1a, ownerOf, slicesIn } from '../../model/placement.ts';

/**
 * Identifies the broker group to which a FIFO message is expected to go, according to the latest server response. The producer
 * never mixes tracks in one produce request, so a broker group without a leader does not block sends to the other broker groups.
 *
 * Message order is preserved even if a track is out of date. A produce request without a track may contain any message group.
 */
export interface Track {
  /**
   * The mapping from the topic's queues to broker groups, run-length encoded like `Placement.owners`. The client reuses the same
   * array until a server reports a different mapping, so `===` is enough to compare two mappings.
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

/** Returns true if produce requests on tracks `a` and `b` may share a message group. Such requests must be sent in order. */
export function mayCross(a: Track | undefined, b: Track | undefined): boolean {
  return a?.owners !== b?.owners || a?.part === b?.part;
}
