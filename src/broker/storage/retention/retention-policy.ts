import type { Boundary } from '../../../commitlog/read/log-facts.ts';
import type { RetentionSettings } from '../../../config/types.ts';

/** One move of the floor rewrites pending messages up to this fraction of the room, or else those of one segment. */
const rewriteShare = 1 / 32;
/** Cleanup rewrites at most this many bytes of pending messages for each byte that it frees, so it ends on an idle broker. */
const amplificationMax = 64;

/** The disk space of the log and the queue files. */
export interface DiskRoom {
  /** The size that they can reach before a replica is at the soft limit. */
  readonly roomBytes: number;
  /** The part of `roomBytes` that they do not use. */
  readonly unusedBytes: number;
  /** The free space of the local volume, including the space above its limits. */
  readonly freeBytes: number;
}

/** The facts from which the leader decides which log segments to delete. All positions are byte positions in the CommitLog. */
export interface RetentionView {
  /**
   * The segment boundaries that could become the new floor, in ascending order. The last boundary is the start of the active
   * segment.
   */
  readonly boundaries: readonly Boundary[];
  readonly segmentBytes: number;
  /** The byte position at which the CommitLog ends. */
  readonly end: number;
  /** All data below this CommitLog position is older than the retention age limit. The value is 0 if no data may be deleted by age. */
  readonly oldTo: number;
  /** Whether the disk is nearly full, in which case the oldest segment is deleted regardless of its age. */
  readonly spaceShort: boolean;
  /** The maximum number of segments to delete now, so that a wrong clock cannot empty the log within minutes (S10). */
  readonly segmentsMax: number;
  /**
   * The highest log index that may be deleted. Entries up to this index are committed, covered by a durable checkpoint, and no
   * longer needed by any replica.
   */
  readonly indexMax: number;
  /** The CommitLog position of the oldest message that a consumer group still needs. Retention may delete only data below it. */
  readonly unconsumedFrom: number;
  /**
   * The total size of all delayed messages and open transactions. Retention must copy them to the end of the log before it
   * deletes their segments.
   */
  readonly pendingBytes: number;
  /** The size of the delayed messages and open transactions in the oldest segment. Required only if `spaceShort` is true. */
  readonly oldestPendingBytes?: number;
}

/** The facts from which the leader moves the floor in data format 7, where readers do not hold it and segments vary in size. */
export interface MoveView extends Pick<
  RetentionView,
  'boundaries' | 'end' | 'oldTo' | 'indexMax' | 'pendingBytes'
> {
  /** The current floor's position. */
  readonly start: number;
  bytesBetween(from: number, to: number): number;
  pendingBytesBelow(position: number): number;
  /** Returns the size of the state snapshot at a segment's start, if it is known. Snapshots count toward `maxBytes`. */
  snapshotBytesAt?(position: number): number | undefined;
  /** How many bytes may be deleted by age now (S10). */
  readonly oldBytesMax: number;
  /** How many bytes should be freed because the disk is filling up. */
  readonly wantedBytes: number;
  readonly space: DiskRoom;
}

/** Returns the segment boundary to which the floor should move, if any. `minSegments` limits only the deletion by `maxBytes`. */
export function nextMove({ maxBytes, minSegments }: RetentionSettings, view: MoveView): Boundary | undefined {
  const { boundaries, start, end } = view;
  const gains = 2 * view.pendingBytes <= view.bytesBetween(start, end);
  const oversizeTo = firstWithin(maxBytes, view);
  const cleansUp = view.wantedBytes > 0 && (gains || isWorthRewriting(view));
  const due = boundaries.findLastIndex(({ index, position }, i) => {
    if (index > view.indexMax) return false;
    const base = boundaries[i - 1]?.position ?? start;
    const bytes = view.bytesBetween(start, position);
    if (position <= view.oldTo && bytes <= view.oldBytesMax) return true;
    if (gains && i < boundaries.length - minSegments && base < oversizeTo) return true;
    return cleansUp && view.bytesBetween(start, base) < view.wantedBytes;
  });
  return withinRewriteLimit(view, due);
}

/**
 * Whether to clean up a log that consists mostly of pending messages. If they fill the oldest segment, cleanup may have to rewrite
 * all of them before it frees anything. It therefore lets other data accumulate first, but leaves most of the remaining room for the
 * sends that arrive during the rewrite.
 */
function isWorthRewriting(view: MoveView): boolean {
  const { boundaries, start, end, pendingBytes, space } = view;
  const oldestEnd = boundaries[0]?.position ?? start;
  const oldestPendingBytes = view.pendingBytesBelow(oldestEnd);
  if (2 * oldestPendingBytes <= view.bytesBetween(start, oldestEnd)) return true;
  if (2 * oldestPendingBytes > space.freeBytes) return false;
  const otherBytes = view.bytesBetween(start, end) - pendingBytes;
  return otherBytes >= Math.max(space.unusedBytes / 3, pendingBytes / amplificationMax);
}

/** Returns the i-th boundary or an earlier one, because rewritten messages take twice their space until the floor has moved. */
function withinRewriteLimit(view: MoveView, i: number): Boundary | undefined {
  const boundary = view.boundaries[i];
  const bytesMax = view.space.roomBytes * rewriteShare;
  if (boundary === undefined || i === 0 || view.pendingBytes <= bytesMax) return boundary;
  const fits = view.pendingBytesBelow(boundary.position) <= bytesMax;
  return fits ? boundary : withinRewriteLimit(view, Math.floor(i / 2));
}

/** Returns the start of the oldest segment from which the log and its snapshots fit into `maxBytes`, or else the log's end. */
function firstWithin(maxBytes: number, view: MoveView): number {
  let first = view.end;
  let bytes = 0;
  for (const base of [view.start, ...view.boundaries.map(({ position }) => position)].reverse()) {
    bytes += view.bytesBetween(base, first) + (view.snapshotBytesAt?.(base) ?? 0);
    if (bytes > maxBytes) break;
    first = base;
  }
  return first;
}

/**
 * Returns how many bytes the topics without a consumer may keep together. They keep a small part of the volume even if other files
 * leave no room, because deleting that part would lose unread messages and free almost nothing.
 */
export function noConsumerBudget(
  { roomBytes, volumeBytes }: { readonly roomBytes: number; readonly volumeBytes: number },
  maxBytes: number,
): number {
  return Math.min(Math.max(roomBytes / 10, volumeBytes / 200), maxBytes / 10);
}
