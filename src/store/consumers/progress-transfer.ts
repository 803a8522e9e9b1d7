import { Reader, Writer } from '../../bytes/bytes.ts';
import { QueueProgress } from './progress.ts';
import { shiftRows } from './retry-table.ts';
import { writeRef, type QueueRef } from '../commands/leases.ts';

/** Precedes a progress with parked leases. Any other starts with the length of its consumer group's name, which is never 0. */
const parkedMark = 0;

/**
 * Encodes a progress together with its parked leases, for another broker group.
 * @param shiftMs how far the recipient's clock is ahead
 */
export function exportProgress(progress: QueueProgress, shiftMs = 0): Buffer {
  const active = exportActive(progress, shiftMs);
  if (progress.leases.parked.size === 0) return active;
  const head = new Writer().u8(parkedMark).bytes(active).finish();
  const encoded = Buffer.concat([head, ...progress.leases.parked.capture()]);
  if (shiftMs !== 0) shiftRows(encoded.subarray(head.length), 0, (ms) => shift(ms, shiftMs));
  return encoded;
}

export function importProgress(encoded: Buffer): QueueProgress {
  if (encoded[0] !== parkedMark) return QueueProgress.decode(encoded);
  const reader = new Reader(encoded, 1);
  const progress = QueueProgress.decode(reader.bytes());
  progress.restoreParked(reader.raw(reader.remaining));
  return progress;
}

/** Encodes a progress without its parked leases. */
export function exportActive(progress: QueueProgress, shiftMs: number): Buffer {
  if (shiftMs === 0) return progress.encode(true);
  const copy = QueueProgress.decode(progress.encode(true));
  for (const [offset, lease] of progress.leases.active)
    copy.restoreLease(offset, {
      ...lease,
      deadlineMs: shift(lease.deadlineMs, shiftMs),
      leasedAtMs: shift(lease.leasedAtMs, shiftMs),
    });
  return copy.encode(true);
}

/** Encodes one captured block of a queue's parked leases. */
export function exportBlock(ref: QueueRef, block: Buffer, shiftMs = 0): Buffer {
  const writer = new Writer({ capacity: block.length + 256 });
  writeRef(writer, ref);
  const encoded = writer.raw(block).finish();
  if (shiftMs !== 0) shiftRows(encoded.subarray(-block.length), 0, (ms) => shift(ms, shiftMs));
  return encoded;
}

function shift(ms: number, byMs: number): number {
  return ms === 0 ? 0 : Math.max(1, ms + byMs);
}
