import { setTimeout } from 'node:timers/promises';
import type { AdminClient } from '../../client/admin/admin-client.ts';
import { perSecond, type TopicRates } from '../../client/admin/lag-causes.ts';
import type { GroupStatus } from '../../model/groups.ts';
import { countsAsLag } from '../../model/resource-key.ts';
import { afterAllNames } from '../../model/util/list-page.ts';
import { print } from '../shared/format.ts';
import { span } from '../shared/table.ts';

const sampleMs = 2000;

type Queues = GroupStatus['queues'];
export type RatesByTopic = ReadonlyMap<string, TopicRates>;

/** Returns the age of a consumer group's oldest unacknowledged message, or undefined if it is unknown. */
export async function lagTimeOf(admin: AdminClient, group: string): Promise<number | undefined> {
  // Only listings report lag times, so request the page that starts with this consumer group.
  const last = group.length - 1;
  const after = group.slice(0, last) + String.fromCharCode(group.charCodeAt(last) - 1) + afterAllNames;
  const page = await admin.call('ListGroups', { page: { after }, partial: true }).catch(() => undefined);
  return page?.groups.find((summary) => summary.group === group)?.lagMs;
}

/**
 * Measures the rates by describing the consumer group again after a pause. Returns no rates, without waiting, unless consumers
 * are working on a backlog.
 */
export async function measureRates(admin: AdminClient, status: GroupStatus): Promise<RatesByTopic> {
  const { group, settings, subscriptions } = status;
  const consumed = status.queues.filter(({ topic }) => countsAsLag(topic, group));
  const isBusy = consumed.some(({ lag, leased }) => lag > 0 && subscriptions.length + leased > 0);
  if (!isBusy || settings.paused === true) return new Map();
  const startMs = performance.now();
  await setTimeout(sampleMs);
  const later = await admin.describeGroup(group).catch(() => undefined);
  return ratesBetween(consumed, later?.queues ?? [], (performance.now() - startMs) / 1000);
}

/** Compares the queues that both samples have. */
function ratesBetween(before: Queues, after: Queues, seconds: number): RatesByTopic {
  const earlier = new Map(before.map((queue) => [`${queue.topic}/${queue.queueId}`, queue]));
  const rates = new Map<string, TopicRates>();
  for (const { topic, queueId, maxOffset, lag } of after) {
    const old = earlier.get(`${topic}/${queueId}`);
    if (old === undefined) continue;
    const sent = Math.max(0, maxOffset - old.maxOffset);
    const acknowledged = Math.max(0, sent + old.lag - lag);
    const { inRate, outRate } = rates.get(topic) ?? { inRate: 0, outRate: 0 };
    rates.set(topic, { inRate: inRate + sent / seconds, outRate: outRate + acknowledged / seconds });
  }
  return rates;
}

export function printRates(rates: RatesByTopic): void {
  for (const [topic, { inRate, outRate }] of rates)
    print(
      `rate on ${topic} over ${span(sampleMs)}: ${perSecond(inRate)} sent and ${perSecond(outRate)} acknowledged per second`,
    );
}
