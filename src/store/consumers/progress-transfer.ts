import { Reader, Writer } from '../../bytes/bytes.ts';
import { QueueProgress } from './progress.ts';
import { shiftRows } from './retry-table.ts';

/** Precedes a progress with parked leases. Any other starts with the length of its consumer group's name, which is never 0. */
const parkedMark = 0;

/**
 * Encodes a progress together with its parked leases, for another broker group or a copy.
 * @param shiftMs how far the recipient's clock is ahead
 */
export function exportProgress(progress: QueueProgress, shiftMs = 0): Buffer {
  const shift = (ms: number): number => (ms === 0 ? 0 : Math.max(1, ms + shiftMs));
  const active = (shiftMs === 0 ? progress : shifted(progress, shift)).encode(true);
  if (progress.leases.parked.size === 0) return active;
  const head = new Writer().u8(parkedMark).bytes(active).finish();
  const encoded = Buffer.concat([head, ...progress.leases.parked.capture()]);
  if (shiftMs !== 0) shiftRows(encoded.subarray(head.length), 0, shift);
  return encoded;
}

export function importProgress(encoded: Buffer): QueueProgress {
  if (encoded[0] !== parkedMark) return QueueProgress.decode(encoded);
  const reader = new Reader(encoded, 1);
  const progress = QueueProgress.decode(reader.bytes());
  progress.restoreParked(reader.raw(reader.remaining));
  return progress;
}

function shifted(progress: QueueProgress, shift: (ms: number) => number): QueueProgress {
  const copy = QueueProgress.decode(progress.encode(true));
  for (const [offset, lease] of progress.leases.active)
    copy.restoreLease(offset, {
      ...lease,
      deadlineMs: shift(lease.deadlineMs),
      leasedAtMs: shift(lease.leasedAtMs),
    });
  return copy;
}
