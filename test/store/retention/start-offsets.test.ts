import test from 'ava';
import { StartOffsets } from '../../../src/store/topics/start-offsets.ts';

test('the deletion of unrelated topics does not use up the offsets of mqtt and amqp', (t) => {
  const starts = new StartOffsets();
  for (let at = 0; at < 400_000; at++) starts.raise(`replies-${at}`, 5);
  t.deepEqual(
    ['orders', 'mqtt', 'amqp'].map((name) => starts.of(name)),
    [5, 0, 0],
  );
});
