import { CommitLog } from '../../commitlog/commit-log.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import type { CommitLogOptions } from '../../commitlog/open/open-log.ts';
import type { BrokerConfig, MemberAddress } from '../../config/types.ts';
import type { GroupConfig } from '../../raft/core/types.ts';
import type { OnPhase } from '../startup.ts';

export interface LogConfig extends Pick<
  BrokerConfig,
  'clusterName' | 'group' | 'name' | 'dataDir' | 'raft' | 'commitLog' | 'sabotage'
> {
  readonly members: readonly (Pick<MemberAddress, 'name'> & Partial<Pick<MemberAddress, 'peerAddress'>>)[];
}

interface LogDeps {
  readonly platform: Pick<CommitLogOptions, 'disk' | 'clock' | 'random' | 'lock' | 'writer'>;
  readonly logger: LogSink;
  readonly onPhase?: OnPhase;
}

/** Returns the initial member list for a new disk. If `raft.join` is set, the list is empty, so no election starts (R59). */
function initialConfig({ members, raft }: LogConfig): GroupConfig {
  if (raft.join) return { version: 0, members: [] };
  return {
    version: 1,
    members: members.map(({ name, peerAddress }) => ({
      id: name,
      role: 'voter',
      diskId: undefined,
      address: peerAddress,
    })),
  };
}

export async function openReplicaLog(
  config: LogConfig,
  { platform, logger, onPhase }: LogDeps,
): Promise<CommitLog> {
  const { segmentBytes, cacheBytes, durability } = config.commitLog;
  return CommitLog.open({
    dir: config.dataDir,
    clusterId: config.clusterName,
    groupId: config.group,
    nodeId: config.name,
    initialConfig: initialConfig(config),
    segmentBytes,
    cacheBytes,
    durability,
    skipFsync: config.sabotage.includes('no-fsync'),
    logger,
    onRecovering: (percent) => onPhase?.('preparing the log', percent),
    ...platform,
  });
}
