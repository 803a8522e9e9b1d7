import { buggify } from '../../marks/buggify.ts';
import type { BrokerConfig } from '../../config/types.ts';
import type { RaftNodeOptions } from '../../raft/driver/node-setup.ts';

const mebibyte = 1 << 20;
/** Bounds of the driver's clock: fine enough for heartbeats, coarse enough to cost an idle broker little. */
const tickMsMin = 5;
const tickMsMax = 100;

/** Limits of one Raft group; each fits into the next larger one. */
export function raftNodeOptions(
  config: Pick<BrokerConfig, 'name' | 'raft'>,
  { diskId, recordBytesMax }: { diskId: string; recordBytesMax: number },
): RaftNodeOptions {
  const { electionTimeoutMs, heartbeatIntervalMs, readMode, preferredLeader } = config.raft;
  const tickMs = Math.max(tickMsMin, Math.min(tickMsMax, heartbeatIntervalMs));
  return {
    id: config.name,
    diskId,
    electionTimeoutMs,
    // The clock ticks a little early or late: a heartbeat must not wait for one more tick.
    heartbeatIntervalMs: heartbeatIntervalMs - tickMs / 2,
    diskStallMs: 2 * electionTimeoutMs,
    appendBytesMax: mebibyte,
    windowMessagesMax: buggify('narrowWindow') ? 2 : 64,
    windowBytesMax: buggify('narrowByteWindow') ? 4096 : 8 * mebibyte,
    unstableBytesMax: 64 * mebibyte,
    uncommittedBytesMax: 64 * mebibyte,
    leaseReads: readMode === 'lease',
    preferredLeader,
    tickMs,
    uncommittedBatchesMax: 2,
    // Batches are filled by estimates: half a segment leaves room for what these miss.
    batchBytesMax: Math.min(mebibyte, Math.floor(recordBytesMax / 2)),
    mailboxMax: 8192,
  };
}
