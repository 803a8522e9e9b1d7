import type { Metrics, Sample } from '../../../metrics/metrics.ts';
import { others } from '../../../metrics/tallies.ts';
import type { DiskUsage, TopicHolding } from '../../../model/disk-usage.ts';
import { limitFlag } from '../../../model/prefix-quota-refusals.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { discardReasons } from '../../../model/discards.ts';
import type { Leader } from '../../../store/leader/leader.ts';
import type { Store } from '../../../store/store.ts';
import { ExpiringDeadLetters } from './expiring-dead-letters.ts';
import type { UsageMonitor } from './usage-monitor.ts';
import { blockingKeys } from '../../../store/leader/leases/blocked-queues.ts';
import { quotaNames } from '../../../config/quotas.ts';
import { BackgroundValue } from '../../../runtime/background-value.ts';

interface UsageParts {
  readonly replica: {
    readonly store: Store;
    readonly leader: Leader | undefined;
    readonly usage: UsageMonitor | undefined;
  };
  readonly clock: Clock;
  readonly maxSeries: number;
}

export function observeUsage(metrics: Metrics, { replica, clock, maxSeries }: UsageParts): void {
  const letters = new ExpiringDeadLetters(replica.store, clock);
  let usage: DiskUsage | undefined;
  const count = new BackgroundValue(clock, () => letters.count(clock.wallMs()));
  let expiring: number | undefined;
  metrics.beforeScrape(async () => {
    usage = replica.usage?.report(Infinity);
    expiring = replica.leader === undefined ? 0 : await count.read();
  });
  metrics.observe('flotilla_disk_held_bytes', () => heldSamples(usage?.topics ?? [], maxSeries));
  metrics.observe('flotilla_disk_cleanup_bytes', () => usage?.cleanupBytes ?? []);
  metrics.observe('flotilla_disk_full_in_seconds', () =>
    usage?.fullInMs === undefined ? [] : usage.fullInMs / 1000,
  );
  metrics.observe(
    'flotilla_disk_refused_topics',
    () => usage?.topics.filter(({ isRefused }) => isRefused).length ?? 0,
  );
  metrics.observe('flotilla_messages_discarded_total', () =>
    discardReasons.map((reason): Sample => [{ reason }, replica.store.discards.countOf(reason)]),
  );
  metrics.observe('flotilla_filter_evaluations_expensive_total', () => replica.store.filterLoad.expensive);
  metrics.observe('flotilla_filter_evaluations_deferred_total', () => replica.store.filterLoad.deferred);
  metrics.observe('flotilla_dead_letters_expiring', () => expiring ?? []);
  metrics.observe('flotilla_blocked_queues', () =>
    blockingKeys.map((limit): Sample => [{ limit }, replica.leader?.quotas.blocked.count(limit) ?? 0]),
  );
  metrics.observe('flotilla_quota_used_ratio', () =>
    quotaNames.flatMap(
      (table) =>
        replica.leader?.quotas.ratios(table).map(([user, ratio]): Sample => [{ table, user }, ratio]) ?? [],
    ),
  );
  metrics.observe('flotilla_prefix_quota_used_ratio', () =>
    (replica.leader?.prefixQuotas.uses() ?? [])
      .slice(0, maxSeries)
      .map(({ quota: { prefix }, limit, ratio }): Sample => [{ prefix, limit: limitFlag(limit) }, ratio]),
  );
  metrics.observe('flotilla_quota_refusals_total', () =>
    quotaNames.map((table): Sample => [{ table }, replica.leader?.quotas.refusals(table) ?? 0]),
  );
}

function* heldSamples(topics: readonly TopicHolding[], maxSeries: number): Generator<Sample> {
  // Sessions are not named, because a fleet would create a series for each device.
  for (const { topic, kind, name, bytes } of topics.slice(0, maxSeries))
    yield [{ topic, kind, holder: kind === 'session' ? '' : name }, bytes];
  const rest = topics.slice(maxSeries).reduce((sum, { bytes }) => sum + bytes, 0);
  if (rest > 0) yield [{ topic: others, kind: others, holder: others }, rest];
}
