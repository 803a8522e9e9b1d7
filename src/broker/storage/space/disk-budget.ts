import type { DiskSettings } from '../../../config/types.ts';
import type { DiskBudget } from '../../../model/disk-usage.ts';

/** By default, cleanup keeps this much of the room free for bursts and copies, within the two shares below. */
const reserveBytes = 4 * 2 ** 30;
const reserveShareMin = 0.15;
const reserveShareMax = 0.4;

interface Volume {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The size of the broker's log and queue files. */
  readonly dataBytes: number;
}

/** Converts the limits of a volume, which may hold other data too, into limits for the log and the queue files. */
export function budgetOf({ totalBytes, freeBytes, dataBytes }: Volume, settings: DiskSettings): DiskBudget {
  const otherBytes = totalBytes - freeBytes - dataBytes;
  const below = (percent: number): number =>
    Math.max(0, Math.floor((totalBytes * percent) / 100 - otherBytes));
  const roomBytes = below(settings.softLimitPercent);
  const reserve = Math.max(roomBytes * reserveShareMin, Math.min(reserveBytes, roomBytes * reserveShareMax));
  const { cleanupLimitPercent } = settings;
  const cleanupBytes =
    cleanupLimitPercent === undefined ? Math.floor(roomBytes - reserve) : below(cleanupLimitPercent);
  return { roomBytes, cleanupBytes };
}
