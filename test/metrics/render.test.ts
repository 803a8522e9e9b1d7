import test from 'ava';
import { Metrics, type Sample } from '../../src/metrics/metrics.ts';

test('a scrape yields to the event loop after a large metric, and escapes label values', async (t) => {
  const metrics = new Metrics();
  let turns = 0;
  metrics.observe('flotilla_messages_in_total', () => {
    setImmediate(() => (turns += 1));
    return Array.from({ length: 1000 }, (_, at): Sample => [{ topic: `t${at}` }, 1]);
  });
  metrics.observe('flotilla_bytes_in_total', () =>
    ['\\', '\n', '"'].map((topic): Sample => [{ topic }, turns]),
  );
  t.deepEqual(
    (await metrics.render()).split('\n').slice(-4, -1),
    ['\\\\', '\\n', '\\"'].map((topic) => `flotilla_bytes_in_total{topic="${topic}"} 1`),
  );
});
