import type { CommitLog } from '../../commitlog/commit-log.ts';
import type { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import type { QueueFiles } from '../../commitlog/queue-files/queue-files.ts';
import type { ConsumeQueues } from '../../commitlog/queues/consume-queues.ts';
import type { BrokerConfig } from '../../config/types.ts';
import type { ResourceStack } from '../../lifecycle/resource-stack.ts';
import { toIndex } from '../../raft/core/types.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Disk } from '../../runtime/disk.ts';
import type { Random } from '../../runtime/random.ts';
import type { Leader } from '../../store/leader/leader.ts';
import type { Store } from '../../store/store.ts';
import type { Archiver } from '../archive/archiver.ts';
import type { DiskView } from '../archive/eviction-policy.ts';
import { FileCleaner } from '../storage/queue-files/file-cleaner.ts';
import { SegmentCopier } from '../storage/queue-files/segment-copier.ts';
import type { QueueRepair } from '../storage/queue-repair/queue-repair.ts';
import { FloorApplier } from '../storage/retention/floor-applier.ts';
import { Retention } from '../storage/retention/retention.ts';
import { SegmentRoller } from '../storage/segments/segment-roller.ts';
import { Checkpointer } from './checkpointer.ts';
import { DamageBypass } from './damage-bypass.ts';
import type { Seeder } from './seeder.ts';
import { DiskSpace } from '../storage/space/disk-space.ts';
import { GroupSpace } from '../storage/space/group-space.ts';
import { snapshotLoad, type SnapshotLoad } from '../storage/space/snapshot-load.ts';
import { DiscardLog } from '../storage/usage/discard-log.ts';
import { UsageMonitor } from '../storage/usage/usage-monitor.ts';
import type { MessageIndex } from '../../store/search/message-index.ts';
import { repairPeers } from '../storage/queue-repair/repaired-replica.ts';
import { Scrubber } from '../storage/scrub/scrubber.ts';
import { StateComparison } from '../storage/scrub/state-comparison.ts';
import { Tasks } from '../../runtime/tasks.ts';
import { logExpensiveFilters } from '../expensive-filter-log.ts';

const stallCheckMs = 1000;

interface ServedReplica {
  readonly time: { readonly clock: Clock };
  readonly log: CommitLog;
  readonly store: Store;
  readonly queueFiles: QueueFiles;
  readonly queueRepair: QueueRepair;
  readonly node: RaftNode;
  readonly transport: Transport;
  readonly leader: Leader | undefined;
}

interface StorageDeps {
  readonly config: Pick<BrokerConfig, 'dataDir' | 'commitLog' | 'sabotage'> & {
    readonly checkpointMs: number;
  };
  readonly queues: ConsumeQueues;
  readonly boundaries: BoundaryStates;
  readonly messageIndex: MessageIndex;
  readonly seeder: Seeder;
  readonly archiver: Archiver;
  readonly platform: { readonly disk: Disk; readonly random: Random };
  readonly logger: LogSink;
  readonly onFatal: (error: Error) => void;
}

export interface StorageServices {
  readonly space: GroupSpace;
  readonly usage: UsageMonitor;
  readonly retention: Retention;
  readonly scrubber: Scrubber;
  readonly comparison: StateComparison;
}

/** Starts the background services that maintain a replica's disk. Disposing `stack` stops them. */
export function startStorageServices(
  replica: ServedReplica,
  deps: StorageDeps,
  stack: ResourceStack,
): StorageServices {
  const { node, log, store } = replica;
  const { clock } = replica.time;
  const { config, queues, boundaries, platform, logger, onFatal } = deps;
  const taskDeps = { clock, logger, onFatal };
  const bypass = new DamageBypass(replica, { clock, ...deps });
  const checkpointer = stack.use(
    new Checkpointer(config.checkpointMs, {
      ...taskDeps,
      store,
      durable: () => toIndex(bypass.isInstalling ? 0 : Math.min(node.status().durable, log.syncedIndex)),
    }),
  );
  const dataBytes = (): number => log.bytesBetween(0, Infinity) + replica.queueFiles.totalBytes;
  const local = stack.use(watchDisk(replica, deps, dataBytes));
  const onUrgent = (): void => {
    const oldest = replica.leader?.trims.isEnabled === true ? log.boundaries()[0] : undefined;
    if (oldest === undefined) return;
    if (store.persistedIndex < oldest.index) checkpointer.hurry();
    else retention.hurry();
  };
  const snapshots = (): SnapshotLoad => snapshotLoad(segmentBases(log), boundaries);
  const logRoomBytes = (): number =>
    config.commitLog.retention.maxBytes - log.bytesBetween(log.floor.end, log.stats.endPosition);
  const space = stack.use(
    new GroupSpace({ clock, node, local, dataBytes, logRoomBytes, snapshots, onUrgent }),
  );
  const usage = stack.use(new UsageMonitor({ ...taskDeps, replica, budget: () => space.load }));
  stack.use(new DiscardLog(store.discards, { clock, logger }));
  logExpensiveFilters(store.filterLoad, { clock, logger });
  const persist = checkpointer.persist.bind(checkpointer);
  const files = { disk: platform.disk, dir: config.dataDir, queueFiles: replica.queueFiles, clock, logger };
  const isSeeding = (): boolean => node.status().seeding !== undefined || deps.seeder.progress !== undefined;
  const disk = (): DiskView => diskView(replica, { space, local }, dataBytes());
  const copies = stack.use(deps.archiver.keepCopies({ disk, persist, isSeeding }));
  const copier = new SegmentCopier({
    log,
    entries: store.log,
    queues,
    boundaries,
    archive: copies,
    ...files,
  });
  stack.use(new Tasks(taskDeps)).every(stallCheckMs, {
    name: 'the check for damaged segments',
    run: () => {
      replica.queueRepair.setUncopied(copier.stalled);
      bypass.check();
    },
  });
  stack.use(new FileCleaner({ store, persist, isSeeding, onFatal, ...files }));
  stack.use(
    new FloorApplier({
      ...taskDeps,
      copier,
      persist,
      log,
      store,
      queues,
      boundaries,
      onAdvanced: (floor) => node.notify({ kind: 'floorAdvanced', floor }),
    }),
  );
  stack.use(
    new SegmentRoller({
      ...taskDeps,
      log,
      store,
      boundaries,
      space,
      retention: config.commitLog.retention,
      format: () => node.config.format,
      leader: () => replica.leader,
    }),
  );
  const retention = stack.use(
    new Retention({
      ...taskDeps,
      log,
      store,
      segmentBytes: config.commitLog.segmentBytes,
      snapshots: boundaries,
      settings: config.commitLog.retention,
      leader: () => replica.leader,
      space,
      hasLeader: () => node.soft.leader !== undefined,
      spaceShort: () => space.level !== 'none',
      archivedTo: (isUrgent) => deps.archiver.deletableTo(isUrgent),
      neededFrom: () => node.status().seedFloor,
    }),
  );
  const scrubber = stack.use(startScrubber(replica, deps));
  return { space, usage, retention, scrubber, comparison: stack.use(startComparison(replica, deps)) };
}

function watchDisk({ time, node }: ServedReplica, deps: StorageDeps, dataBytes: () => number): DiskSpace {
  return new DiskSpace({
    random: deps.platform.random,
    disk: deps.platform.disk,
    clock: time.clock,
    dir: deps.config.dataDir,
    settings: deps.config.commitLog.disk,
    logger: deps.logger,
    dataBytes,
    onLevel: (level) => node.notify({ kind: 'diskFull', level }),
  });
}

function segmentBases(log: CommitLog): number[] {
  return [log.floor.end, ...log.boundaries().map(({ position }) => position)];
}

function diskView(
  { queueFiles, store: { state } }: ServedReplica,
  { space, local }: { readonly space: GroupSpace; readonly local: DiskSpace },
  dataBytes: number,
): DiskView {
  return {
    cleanupBytes: space.cleanupBytes,
    dataBytes,
    retainedBytes: queueFiles.totalBytes + state.delays.bytes + state.transactions.messages.bytes,
    isFull: local.level !== 'none',
  };
}

function startComparison(
  { time, log, store, node, transport }: ServedReplica,
  deps: StorageDeps,
): StateComparison {
  const home = { disk: deps.platform.disk, dir: deps.config.dataDir };
  return new StateComparison({ ...deps, ...home, clock: time.clock, log, store, node, transport });
}

function startScrubber({ time, log, store, node, transport }: ServedReplica, deps: StorageDeps): Scrubber {
  return new Scrubber({
    ...deps,
    disk: deps.platform.disk,
    dir: deps.config.dataDir,
    clock: time.clock,
    log,
    store,
    transport,
    peers: () => repairPeers(node).filter((peer) => transport.reachable(peer)),
    bytesPerSecond: deps.config.commitLog.scrubBytesPerSecond,
  });
}
