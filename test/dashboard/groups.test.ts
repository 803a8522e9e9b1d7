import test from 'ava';
import { ownNameOf } from '../../src/dashboard/pages/names.ts';
import { isFallingBehind } from '../../src/dashboard/read/lagging-groups.ts';
import { subscriptionGroup } from '../../src/model/generated-groups.ts';
import { sharedGroupName } from '../../src/model/mqtt/shared-groups.ts';

test('only generated consumer groups are shown under another name', (t) => {
  const topics = ['%DLQ%queue-workers', 'shop|orders', 'mqtt'];
  const nameOf = (group: string) => ownNameOf(group, topics)?.name;
  t.is(nameOf('queue-shop|orders'), 'shop.orders');
  t.is(nameOf(subscriptionGroup('shop|orders', 'price-alerts', '0a1b')), 'price-alerts');
  t.is(nameOf(sharedGroupName('mqtt', '$share/meters/site/#')), 'meters');
  for (const group of ['queue-workers', 'jms-bridge-1', 'share-prices-1']) t.is(nameOf(group), undefined);
});

test('a consumer group falls behind if its lag keeps growing or stays old', (t) => {
  const isReported = (values: readonly number[], lagMs: number): boolean =>
    isFallingBehind(
      { group: 'g', configured: false, topics: 1, leased: 0, lag: values.at(-1) ?? 1, lagMs },
      { timesMs: [], coverage: [], events: [], missing: [], series: [{ measure: 'lag', name: 'g', values }] },
    );
  t.true(isReported([10, 20, 30, 25, 50], 15_000));
  t.true(isReported([9, 9, 9, 9, 9], 600_000));
  t.true(isReported([], 600_000), 'without a history');
  t.false(isReported([1, 2, 3, 4, 5], 50), 'messages in flight');
  t.false(isReported([0, 0, 900, 800, 700], 25_000), 'one burst');
  t.false(isReported([90, 80, 70, 60, 50], 600_000), 'catching up');
});
