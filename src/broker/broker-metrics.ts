import { distinctUntilChanged, filter, map } from 'rxjs';
import { observeClients, type QueueDepths } from '../gateway/observe.ts';
import type { GatewayStats } from '../gateway/gateway.ts';
import type { Metrics, Sample } from '../metrics/metrics.ts';
import type { GrpcTransport } from '../raft/driver/transport/grpc-transport.ts';
import type { Clock } from '../runtime/clock.ts';
import { deadLetterQueues } from '../store/queues/backlog.ts';
import { ConsumerLag } from './consumer-lag.ts';
import { brokerGroupModes } from '../model/cluster.ts';
import type { GroupMember } from '../model/members.ts';
import { membersWithLag } from './members/member-lag.ts';
import type { Replica } from './replica/replica.ts';
import { observeArchive } from './archive/archive-metrics.ts';
import { observeUsage } from './storage/usage/usage-metrics.ts';
import { BackgroundValue } from '../runtime/background-value.ts';

interface BrokerParts {
  readonly replica: Replica<GrpcTransport>;
  readonly clients: () => GatewayStats;
  readonly clock: Clock;
  /** The maximum number of topics that get their own metric time series. The same limit applies to (topic, consumer group) pairs. */
  readonly maxSeries: number;
}

/** Registers the broker-specific metrics. Their values are read at scrape time. */
export function observeBroker(metrics: Metrics, parts: BrokerParts): void {
  observeRaft(metrics, parts);
  observeStandbys(metrics, parts);
  observeStorage(metrics, parts);
  observeUsage(metrics, parts);
  observeArchive(metrics, parts.replica.archiver);
  observeTraffic(metrics, parts);
  observeMessages(metrics, parts);
}

function observeRaft(metrics: Metrics, { replica, clock }: BrokerParts): void {
  const { node } = replica;
  let leaderChanges = 0;
  const leaders = node.soft$.pipe(
    filter(({ leader }) => leader !== undefined),
    map(({ leader, term }) => `${leader} ${term}`),
    distinctUntilChanged(),
  );
  // No unsubscribe is needed, because the observable completes when the Raft node closes.
  leaders.subscribe(() => {
    leaderChanges += 1;
  });
  metrics.observe('flotilla_raft_has_leader', () => (node.soft.leader === undefined ? 0 : 1));
  metrics.observe('flotilla_raft_is_leader', () => (node.soft.role === 'leader' ? 1 : 0));
  metrics.observe('flotilla_raft_leader_changes_total', () => leaderChanges);
  metrics.observe('flotilla_raft_term', () => node.soft.term);
  metrics.observe('flotilla_raft_commit_index', () => node.status().commit);
  metrics.observe('flotilla_raft_applied_index', () => node.applied);
  metrics.observe('flotilla_raft_commit_duration_seconds', () => replica.commitTimes);
  metrics.observe('flotilla_raft_peer_lag_entries', () => {
    const { last, peers } = node.status();
    return peers.map(({ id, match }): Sample => [{ peer: id }, last - match]);
  });
  metrics.observe('flotilla_raft_peer_silence_seconds', () => {
    const nowMs = clock.monotonicMs();
    return node
      .status()
      .peers.map(({ id, lastAckAt }): Sample => [{ peer: id }, Math.max(0, nowMs - lastAckAt) / 1000]);
  });
  metrics.observe('flotilla_raft_lane_peers', () => replica.transport.peersOnLanes().length);
  metrics.observe('flotilla_raft_unstable_bytes', () => node.status().unstableBytes);
  metrics.observe('flotilla_raft_dropped_frames_total', () => node.droppedFrames);
}

function observeStandbys(metrics: Metrics, { replica, clock }: BrokerParts): void {
  const { node, transport, log, self, time } = replica;
  let standbys: readonly GroupMember[] = [];
  const sources = { node, transport, log, self, time, clock };
  const members = new BackgroundValue(clock, () => membersWithLag(log.identity.groupId, sources));
  metrics.beforeScrape(async () => {
    const group = node.soft.role === 'leader' ? await members.read() : undefined;
    standbys = group?.members.filter(({ isStandby }) => isStandby) ?? [];
  });
  const samples = (valueOf: (standby: GroupMember) => number): Sample[] =>
    standbys.map((standby) => [{ broker: standby.name, site: standby.site }, valueOf(standby)]);
  metrics.observe('flotilla_standby_lag_seconds', () => samples(({ lagMs }) => lagMs / 1000));
  metrics.observe('flotilla_standby_lag_bytes', () => samples(({ lagBytes }) => lagBytes));
}

function observeStorage(metrics: Metrics, { replica }: BrokerParts): void {
  const { node, store, log } = replica;
  metrics.observe('flotilla_log_bytes', () => log.bytesBetween(log.floor.end, log.stats.endPosition));
  metrics.observe('flotilla_log_written_bytes_total', () => log.stats.writtenBytes);
  metrics.observe('flotilla_log_fsyncs_total', () => log.stats.syncs);
  metrics.observe('flotilla_log_fsync_duration_seconds', () => log.stats.syncTimes);
  metrics.observe('flotilla_log_floor_index', () => log.floor.index);
  metrics.observe('flotilla_log_faulty', () => (node.status().faulty ? 1 : 0));
  const total = (name: 'found' | 'repaired' | 'scrubbedBytes') => (): number =>
    log.repair.stats[name] + replica.queueRepair.counters[name] + (replica.scrubber?.counters[name] ?? 0);
  metrics.observe(
    'flotilla_log_damaged_ranges',
    () =>
      log.repair.stats.damaged + replica.queueRepair.gaps.length + (replica.scrubber?.problems.length ?? 0),
  );
  metrics.observe('flotilla_log_unreadable_ranges', () => log.repair.stats.unreadable);
  metrics.observe('flotilla_log_damaged_ranges_found_total', total('found'));
  metrics.observe('flotilla_log_repaired_ranges_total', total('repaired'));
  metrics.observe('flotilla_log_scrubbed_bytes_total', total('scrubbedBytes'));
  metrics.observe('flotilla_store_persisted_index', () => store.persistedIndex);
  const compared = (valueOf: (result: { isEqual: boolean; index: number }) => number) => (): Sample[] =>
    [...(replica.comparison?.results ?? [])].map(([peer, result]) => [{ peer }, valueOf(result)]);
  metrics.observe(
    'flotilla_store_mismatch',
    compared(({ isEqual }) => (isEqual ? 0 : 1)),
  );
  metrics.observe(
    'flotilla_store_compared_index',
    compared(({ index }) => index),
  );
  metrics.observe('flotilla_disk_used_percent', () => replica.diskUsedPercent);
  metrics.observe('flotilla_disk_full', () => ['none', 'soft', 'hard'].indexOf(node.status().diskFull));
  metrics.observe('flotilla_clock_skew_seconds', () => Math.round(replica.time.skewMs / 1000));
  metrics.observe('flotilla_retention_clock_in_doubt', () => (replica.clockDoubt === undefined ? 0 : 1));
  metrics.observe('flotilla_seed_done_bytes', () => replica.seeding?.doneBytes ?? 0);
  metrics.observe('flotilla_seed_total_bytes', () => replica.seeding?.totalBytes ?? 0);
}

function observeTraffic(metrics: Metrics, { replica, clock, maxSeries }: BrokerParts): void {
  const { traffic } = replica.store;
  const { topics, consumers } = traffic;
  const lag = new ConsumerLag({ clock, ownMax: maxSeries });
  metrics.beforeScrape(() => topics.settle(maxSeries));
  metrics.beforeScrape(() => consumers.settle(maxSeries));
  metrics.beforeScrape(() => lag.refresh(replica.store, replica.leader));
  metrics.observe('flotilla_messages_in_total', () => topics.samples('messages'));
  metrics.observe('flotilla_bytes_in_total', () => topics.samples('bytes'));
  metrics.observe('flotilla_sends_elsewhere_total', () =>
    Object.entries(traffic.elsewhere).map(([reason, count]): Sample => [{ reason }, count]),
  );
  metrics.observe('flotilla_messages_out_total', () => consumers.samples('messages'));
  metrics.observe('flotilla_bytes_out_total', () => consumers.samples('bytes'));
  metrics.observe('flotilla_messages_redelivered_total', () => consumers.samples('redelivered'));
  metrics.observe('flotilla_messages_dead_lettered_total', () => consumers.samples('deadLettered'));
  metrics.observe('flotilla_consumer_lag_messages', () => lag.samples('messages'));
  metrics.observe('flotilla_consumer_lag_seconds', () => lag.samples('seconds'));
  metrics.observe('flotilla_consumer_paused', () => lag.paused());
  metrics.observe('flotilla_consumer_inflight_messages', () => lag.samples('inFlight'));
  metrics.observe('flotilla_metrics_left_out', () => [
    [{ of: 'topics' }, topics.leftOut],
    [{ of: 'consumers' }, consumers.leftOut],
    [{ of: 'lag' }, lag.leftOut],
  ]);
}

function observeMessages(metrics: Metrics, { replica, clients }: BrokerParts): void {
  const { store } = replica;
  metrics.observe('flotilla_memory_needed_ratio', () => replica.memory?.use().ratio ?? []);
  metrics.observe('flotilla_topics', () => store.topics.size);
  metrics.observe('flotilla_delayed_messages', () => store.state.delayed.size);
  metrics.observe('flotilla_dead_letters', () =>
    deadLetterQueues(store).reduce((sum, { left }) => sum + left, 0),
  );
  metrics.observe('flotilla_open_transactions', () => store.state.transactions.messages.size);
  metrics.observe('flotilla_overdue_checks', () => replica.leader?.overdueChecks ?? 0);
  metrics.observe('flotilla_expired_transactions_total', () => replica.expiredTransactions);
  metrics.observe('flotilla_subscription_conflicts', () => replica.leader?.conflicts ?? 0);
  metrics.observe('flotilla_filter_problems', () => replica.leader?.filterProblems.all().length ?? 0);
  metrics.observe('flotilla_drained', () => (replica.mode === 'open' ? 0 : 1));
  metrics.observe('flotilla_group_mode', () =>
    brokerGroupModes.indexOf(replica.store.state.brokerGroups.modeOf(replica.log.identity.groupId)),
  );
  metrics.observe('flotilla_drain_left_topics', () => replica.leader?.remains.toLeave.topics ?? []);
  metrics.observe('flotilla_drain_left_messages', () => {
    const messages = replica.leader?.remains.toLeave.messages;
    return messages === undefined
      ? []
      : Object.entries(messages).map(([kind, left]): Sample => [{ kind }, left]);
  });
  metrics.observe('flotilla_gated_messages', () => replica.leader?.barriers.held ?? []);
  observeClients(metrics, clients);
}

/** Returns how many requests and how many unwritten bytes are waiting on the leader. All values are 0 on a follower. */
export function leaderQueues({ leader }: Replica): QueueDepths {
  const { polls, reads } = leader?.queued ?? { polls: 0, reads: 0 };
  return { requests: { polls, reads }, bytes: { log: leader?.pendingBytes ?? 0 } };
}
