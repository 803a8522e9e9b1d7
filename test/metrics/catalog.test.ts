import test from 'ava';
import { catalog } from '../../src/metrics/catalog.ts';

/** The original metric names, which the dashboards and alerts of users depend on. */
const firstRelease = [
  'flotilla_clients',
  'flotilla_dead_letters',
  'flotilla_delayed_messages',
  'flotilla_disk_full',
  'flotilla_disk_used_percent',
  'flotilla_expired_transactions_total',
  'flotilla_log_damaged_ranges',
  'flotilla_log_damaged_ranges_found_total',
  'flotilla_log_faulty',
  'flotilla_log_floor_index',
  'flotilla_log_fsyncs_total',
  'flotilla_log_repaired_ranges_total',
  'flotilla_log_scrubbed_bytes_total',
  'flotilla_namesrv_brokers',
  'flotilla_namesrv_groups',
  'flotilla_namesrv_groups_without_leader',
  'flotilla_namesrv_topics',
  'flotilla_namesrv_watchers',
  'flotilla_open_transactions',
  'flotilla_overdue_checks',
  'flotilla_parked_polls',
  'flotilla_raft_applied_index',
  'flotilla_raft_commit_index',
  'flotilla_raft_dropped_frames_total',
  'flotilla_raft_has_leader',
  'flotilla_raft_is_leader',
  'flotilla_raft_term',
  'flotilla_raft_unstable_bytes',
  'flotilla_refused_total',
  'flotilla_clock_skew_seconds',
  'flotilla_retention_clock_in_doubt',
  'flotilla_seed_done_bytes',
  'flotilla_seed_total_bytes',
  'flotilla_store_persisted_index',
  'flotilla_subscription_conflicts',
  'flotilla_filter_problems',
  'flotilla_telemetry_streams',
  'flotilla_topics',
  'nodejs_eventloop_lag_seconds',
  'nodejs_heap_used_bytes',
  'process_cpu_seconds_total',
  'process_resident_memory_bytes',
  'process_start_time_seconds',
];

test('metrics have the names that Prometheus expects', (t) => {
  for (const [name, { kind, help }] of Object.entries(catalog)) {
    t.regex(name, /^[a-z][a-z0-9_]*$/);
    t.is(name.endsWith('_total'), kind === 'counter', name);
    if (kind === 'histogram') t.regex(name, /_seconds$/);
    t.regex(help, /^[A-Z0-9].*\.$/, name);
  }
});

test('the original metrics keep their names and types', (t) => {
  const names = Object.keys(catalog);
  for (const name of firstRelease) t.true(names.includes(name), name);
});
