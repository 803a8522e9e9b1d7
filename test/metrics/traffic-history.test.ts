import test from 'ava';
import { TrafficHistory } from '../../src/metrics/traffic-history.ts';
import { Traffic } from '../../src/metrics/traffic.ts';
import { FakeClock } from '../support/fake-clock.ts';

const records = Buffer.alloc(1);

test('each window counts only its own traffic', (t) => {
  const [traffic, clock] = [new Traffic(), new FakeClock()];
  using history = new TrafficHistory(traffic, clock);
  clock.advance(600_000);
  for (let second = 0; second < 120; second += 1) {
    traffic.stored({ topic: 'orders', count: 5, records }, 1);
    clock.advance(1000);
  }
  const counts = traffic.topics.of('orders');
  t.deepEqual(history.growth(counts, 'messages', 'tenSeconds'), { sum: 50, perSecond: 5 });
  t.deepEqual(history.growth(counts, 'messages', 'minute'), { sum: 300, perSecond: 5 });
  t.deepEqual(history.growth(counts, 'messages', 'tenMinutes'), { sum: 600, perSecond: 1 });
  clock.advance(2 * 3_600_000);
  t.is(history.growth(counts, 'messages', 'hour').sum, 0);
  t.is(history.growth(traffic.total, 'stored', 'day').sum, 600);
});

test('the totals are recorded when the date changes', (t) => {
  const [traffic, clock] = [new Traffic(), new FakeClock()];
  using history = new TrafficHistory(traffic, clock);
  for (const count of [3, 4]) {
    traffic.stored({ topic: 'orders', count, records }, 1);
    clock.set(86_400_000);
    clock.advance(10_000);
  }
  traffic.stored({ topic: 'orders', count: 1, records }, 1);
  clock.advance(10_000);
  t.like(history.midnights, { yesterday: { stored: 3 }, today: { stored: 7 } });
});

test('a counter has the right growth while a long sample is in progress', (t) => {
  const [traffic, clock] = [new Traffic(), new FakeClock()];
  for (let i = 0; i < 2000; i++) traffic.stored({ topic: `t${i}`, count: 5, records }, 1);
  using history = new TrafficHistory(traffic, clock);
  t.is(history.growth(traffic.topics.of('t1999'), 'messages', 'minute').sum, 0);
  clock.advance(1000);
  traffic.stored({ topic: 't1998', count: 2, records }, 1);
  t.is(history.growth(traffic.topics.of('t1998'), 'messages', 'minute').sum, 2);
});
