import test from 'ava';
import { TransitDelay } from '../../src/fronts/transit-delay.ts';

test('the delay is measured against the fastest frame, whatever the two clocks show', (t) => {
  const transit = new TransitDelay();
  t.is(transit.measure(1_000_000, 50), 0);
  t.is(transit.measure(1_000_020, 60), 0);
  t.is(Math.round(transit.measure(1_000_030, 5070)), 4995);
});

test('clock drift on a stream that stays open for a day is not taken for a delay', (t) => {
  const transit = new TransitDelay();
  const dayMs = 86_400_000;
  for (let sentMs = 1; sentMs < dayMs; sentMs += 60_000) t.is(transit.measure(sentMs, sentMs * 1.0009), 0);
});
