import { earlyEndPositionMax } from '../../../commitlog/format/geometry.ts';
import type { RetentionSettings } from '../../../config/types.ts';
import { dataFormats } from '../../../model/data-formats.ts';

/** The number of segments that share the available space, so that deleting or copying one is a small step. */
const segmentsPerVolume = 24;
/** With fewer segments than this, cleanup may not have room to copy a backlog while new messages arrive. */
const segmentsPerVolumeMin = 8;
const segmentsPerMaxAge = 12;
/** Each segment has a snapshot of the replicated state. The limits aim at this many log bytes for each snapshot byte. */
const bytesPerSnapshotByte = 8;
/** A segment lasts at least this long before it ends by age, which keeps the rate of deletions below retention's limit (S10). */
export const segmentAgeMinMs = 10_000;

export interface SegmentConditions {
  readonly segmentBytes: number;
  readonly retention: RetentionSettings;
  /** The disk space that is available to the broker's data, including the space that the data already uses. */
  readonly roomBytes: number;
  /** The size of the newest snapshot at a segment boundary. */
  readonly snapshotBytes: number;
}

export interface SegmentLimits {
  readonly bytes: number;
  /** The size limit while the disk needs cleanup and the active segment is the only one. */
  readonly bytesUnderPressure: number;
  readonly ageMs: number;
}

/** Every segment uses up `segmentBytes` positions, so this minimum limits how fast a small volume exhausts them. */
function smallestSegment(segmentBytes: number): number {
  return Math.max(1 << 20, segmentBytes / 256);
}

/** Returns the size and the age at which the leader ends the active segment. */
export function segmentLimits(conditions: SegmentConditions): SegmentLimits {
  const { segmentBytes, retention, roomBytes, snapshotBytes } = conditions;
  const budget = Math.min(roomBytes, retention.maxBytes);
  const bytesMin = Math.max(smallestSegment(segmentBytes), snapshotBytes);
  const amortized = bytesPerSnapshotByte * snapshotBytes;
  const bytes = Math.max(
    bytesMin,
    budget / segmentsPerVolume,
    Math.min(amortized, budget / segmentsPerVolumeMin),
  );
  const affordableSnapshots = Math.max(1, Math.floor(budget / Math.max(1, amortized)));
  return {
    bytes,
    bytesUnderPressure: Math.max(bytesMin, bytes / 4),
    ageMs: Math.max(segmentAgeMinMs, retention.maxAgeMs / Math.min(segmentsPerMaxAge, affordableSnapshots)),
  };
}

/**
 * Explains why the segments do not suit the volume. Returns undefined if they do.
 * @param log the data format, which a new broker does not know yet, and the start of the active segment
 */
export function volumeWarning(
  { segmentBytes, retention, roomBytes, snapshotBytes }: SegmentConditions,
  log: { readonly format: number | undefined; readonly position: number },
): string | undefined {
  if (log.position >= earlyEndPositionMax / 2)
    return 'the log has used over half of the positions at which segments can end early; move its topics to a broker group with a smaller commitLog.segmentBytes';
  const isOldFormat = log.format !== undefined && log.format < dataFormats.earlySegmentEnds;
  if (isOldFormat && roomBytes < (retention.minSegments + 2) * segmentBytes)
    return 'the volume is too small for full segments of commitLog.segmentBytes and may fill up; enlarge it, or run `flotilla cluster finalize-upgrade` so that segments can end early';
  if (roomBytes < segmentsPerVolumeMin * Math.min(segmentBytes, smallestSegment(segmentBytes)))
    return 'the volume is too small for commitLog.segmentBytes, so sends may be refused even without a backlog; enlarge the volume or free space on it';
  if (roomBytes < bytesPerSnapshotByte * snapshotBytes)
    return 'the volume is too small for the snapshots of the replicated state, so sends may be refused even without a backlog; enlarge the volume';
  return undefined;
}
