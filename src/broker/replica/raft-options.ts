import { buggify } from '../../marks/buggify.ts';
import type { BrokerConfig } from '../../config/types.ts';
import type { RaftNodeOptions } from '../../raft/driver/node-setup.ts';

const mebibyte = 1 << 20;
/**
 * The bounds of the Raft node's tick interval. Ticks must be frequent enough to send heartbeats on time, but rare enough that an
 * idle broker uses little CPU.
 */
const tickMsMin = 5;
const tickMsMax = 100;

/**
 * Returns the Raft node's timeouts and size limits. The size limits nest: a batch fits in an append message, which fits in a
 * follower's replication window, which fits in the limit on uncommitted bytes.
 */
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
    // Ticks fire slightly early or late, so subtract half a tick to keep a heartbeat from slipping to the next tick.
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
    // Batch sizes are estimated, so a limit of half a segment leaves room for estimation errors.
    batchBytesMax: Math.min(mebibyte, Math.floor(recordBytesMax / 2)),
    mailboxMax: 8192,
  };
}
