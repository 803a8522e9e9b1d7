import { batchHeader } from './layout.ts';

/** The size in bytes of the footer, which ends the file of a sealed segment. */
export const footerBytes = 64;
/** The smallest supported segment size. */
export const segmentBytesMin = 64 * 1024;
/**
 * Segments end early only below this position. An early end skips the rest of the segment's positions, and positions must remain
 * safe integers, so the upper half of them is reserved for full segments.
 */
export const earlyEndPositionMax: number = 2 ** 52;
const growthBytesMin = 16 * 1024;
const smallFileGrowthBytes = 1024 * 1024;

/** Returns the base (start position) of the segment that contains `position`. */
export function segmentBase(position: number, segmentBytes: number): number {
  return position - (position % segmentBytes);
}

/**
 * Returns the CommitLog position at which to write a new batch of size `bytes`. Normally that is `end`, the current end of the
 * log. If the batch would leave no room for the segment's footer, the result is the start of the next segment.
 */
export function placeBatch(end: number, bytes: number, segmentBytes: number): number {
  const base = segmentBase(end, segmentBytes);
  return end + bytes + footerBytes <= base + segmentBytes ? end : base + segmentBytes;
}

/**
 * Returns the size of a segment file whose first `usedBytes` are in use. The file grows in steps of at most 1/64 of a segment, so
 * that recovery has little unused space to check. A small file takes smaller steps, because a truncation fills the unused space
 * with zeros, and the volume may be much smaller than a segment.
 *
 * The size depends only on the log, so the files of all replicas are identical.
 */
export function segmentFileBytes(usedBytes: number, segmentBytes: number): number {
  let proportional = smallFileGrowthBytes;
  while (16 * proportional <= usedBytes) proportional *= 2;
  const step = Math.max(growthBytesMin, Math.min(proportional, Math.ceil(segmentBytes / 64)));
  return Math.min(segmentBytes, usedBytes - (usedBytes % step) + step);
}

/** Returns the size of the largest batch that fits into a segment. */
export function batchBytesMax(segmentBytes: number): number {
  return Math.min(segmentBytes - footerBytes, 0x7fff_ffff);
}

/**
 * Returns the position of the footer that seals a segment whose entries end at `end`. `nextBytes` is the size of the next segment's
 * first batch. If that batch would have fitted, the segment ended early, and the footer follows a zeroed batch header, at which
 * readers stop.
 */
export function sealPosition(end: number, nextBytes: number, segmentBytes: number): number {
  const endedEarly = placeBatch(end, nextBytes, segmentBytes) === end;
  return endedEarly ? end + batchHeader.bytes : footerPosition(segmentBase(end, segmentBytes), segmentBytes);
}

/** Returns the position of the footer in a full segment that starts at `base`. No batch extends beyond this position. */
export function footerPosition(base: number, segmentBytes: number): number {
  return base + segmentBytes - footerBytes;
}
