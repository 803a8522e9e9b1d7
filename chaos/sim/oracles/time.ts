import { dataFormats } from '../../../src/model/data-formats.ts';
import { correctionMsMin } from '../../../src/store/timeline.ts';
import { wallMsAt } from '../platform/sim-clock.ts';
import type { SimCluster } from '../world/cluster.ts';

/** Whether the leader delivers delayed messages by the true time and, from data format 7 on, dates messages by it (S50). */
export function keepsTrueTime({ leader, loop }: SimCluster): boolean {
  const replica = leader?.replica;
  if (replica?.leader === undefined) return false;
  const { time } = replica.leader;
  const trueMs = wallMsAt(loop.now);
  if (time.wallMs() !== trueMs) return false;
  if (replica.node.format < dataFormats.groupTime) return true;
  const newestMs = Math.max(time.appliedMs(), replica.store.state.lastTimestampMs);
  return Math.abs(newestMs - trueMs) <= correctionMsMin;
}
