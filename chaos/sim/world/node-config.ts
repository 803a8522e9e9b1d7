import type { JournalLimits } from '../../../src/commitlog/queues/index-journal.ts';
import type { Replica } from '../../../src/broker/replica/replica.ts';
import type { ArchiveSettings } from '../../../src/config/archive-config.ts';
import type { RaftSettings, RetentionSettings, Sabotage } from '../../../src/config/types.ts';
import type { Term } from '../../../src/raft/core/types.ts';
import type { ObjectStore } from '../../../src/runtime/object-store.ts';
import type { Store } from '../../../src/store/store.ts';
import type { Incarnation } from '../event-loop.ts';

export const clusterName = 'sim';
export const dataDir = '/data';
const diskLimits = { softLimitPercent: 90, hardLimitPercent: 95, ballastBytes: 64 * 1024 };

/** A machine's connection to the archive of a run. */
export interface NodeArchive {
  readonly settings: Omit<ArchiveSettings, 'access'>;
  /** @param term returns the process's current term, from which the oracles derive its history */
  connect(incarnation: Incarnation, term: () => Term): ObjectStore;
  /** Reports every entry that the store applies to the oracles. */
  watch(store: Store): void;
}

export interface NodeOptions {
  readonly id: string;
  readonly cluster: string;
  /** The name of the node's broker group. */
  readonly group: string;
  readonly members: readonly string[];
  /** Returns the current peer addresses of all brokers, as configuration files and NameServers would list them. */
  readonly addresses: () => ReadonlyMap<string, string>;
  /** Whether the broker starts on an empty disk and waits until a leader adds it to the group (R59). */
  readonly join: boolean;
  readonly preferredLeader: string | undefined;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly readMode: RaftSettings['readMode'];
  readonly segmentBytes: number;
  readonly cacheBytes: number;
  readonly retention: RetentionSettings;
  readonly checkpointMs: number;
  /** Guarantees that are disabled on purpose, to test that the checks detect it. */
  readonly sabotage: readonly Sabotage[];
  /** The duration of one sync on a healthy disk, in µs. */
  readonly syncUs: number;
  /** Whether the process has a gateway for its clients. */
  readonly forwarding: boolean;
  /** If set, the broker reports a disk of data format 6 to its peers, so their leader does not raise the format by itself. */
  readonly upgradeAtMs?: number | undefined;
  readonly dedupWindow?: number;
  readonly blockedPerQueue?: number | undefined;
  readonly site?: string | undefined;
  readonly archive?: NodeArchive | undefined;
}

/** These limits make every run cross the index journal's boundaries. */
export const smallJournal: JournalLimits = {
  queueBytes: 160,
  totalBytes: 320,
  frameBytes: 128,
  growthBytes: 1024,
  verifiedAtStart: 1,
};

/** A machine has at most one process, so its data directory needs no lock. */
export async function noLock(): Promise<AsyncDisposable> {
  return { [Symbol.asyncDispose]: async () => undefined };
}

/** A few delayed messages are enough to fill pages in several time buckets. */
const delayPaging = { tableMessages: 4, nearMessages: 2, pageMessages: 2, lookaheadMs: 400 };

export function replicaConfig(options: NodeOptions): Parameters<typeof Replica.open>[0] {
  const { id, group, site, members, addresses, electionTimeoutMs, heartbeatIntervalMs, readMode } = options;
  const { join, preferredLeader, segmentBytes, cacheBytes, retention, dedupWindow } = options;
  return {
    clusterName: options.cluster,
    group,
    name: id,
    ...(site !== undefined && { site }),
    dataDir,
    journalLimits: smallJournal,
    checkpointMs: options.checkpointMs,
    filterExpiryMs: 3000,
    raft: { electionTimeoutMs, heartbeatIntervalMs, readMode, join, preferredLeader },
    commitLog: {
      segmentBytes,
      cacheBytes,
      durability: 'fsync',
      retention,
      disk: diskLimits,
      scrubBytesPerSecond: 2 << 20,
    },
    archive: options.archive?.settings,
    limits: {
      delayPaging,
      sweepSliceItems: 2,
      filterTurnUnits: 1000,
      parkingThreshold: 1,
      ...(options.blockedPerQueue !== undefined && { maxWaitingPerQueue: options.blockedPerQueue }),
      ...(dedupWindow !== undefined && { dedupWindow }),
    },
    sabotage: options.sabotage,
    members: [...addresses()]
      .filter(([name]) => name === id || members.includes(name))
      .map(([name, peerAddress]) => ({ name, peerAddress })),
  };
}
