import test from 'ava';
import { groupKey, topicKey, writtenName } from '../../src/gateway/validate/names.ts';
import { destinationName, topicOfDestination } from '../../src/model/destination-names.ts';
import { queueGroup } from '../../src/model/jms.ts';
import { destinationHash } from '../../src/model/message/jms-envelope.ts';
import * as fc from '../support/fast-check.ts';

test('the stored form of a destination is stable', (t) => {
  for (const [name, topic] of [
    ['shop.orders', 'shop|orders'],
    ['tenant%orders', 'tenant%orders'],
    ['orders/eu', 'orders_x2F_eu'],
    ['café 😀', 'caf_xE9__x20__x1F600_'],
    ['a_x41_', 'a_x41_'],
    ['%DLQ%queue-a:b', '%DLQ%queue-a_x3A_b'],
    ['x'.repeat(114), 'x'.repeat(114)],
  ] as const)
    t.deepEqual([topicOfDestination('queue', name), destinationName(topic)], [topic, name]);
  t.is(topicOfDestination('topic', 'x'.repeat(127)), 'x'.repeat(127));
  t.is(topicOfDestination('queue', 'x'.repeat(115)), `${'x'.repeat(96)}-f323e6db01bbf73b`);
  t.deepEqual([destinationHash('queue', 'a'), destinationHash('topic', 'a')], [976_088_977, 976_088_978]);
});

test('different names have different valid topics, which clients can address', (t) => {
  const unit = fc.constantFrom('a', '.', '.'.repeat(30), '/', '%', ' ', '订', 'b'.repeat(40));
  const names = new Set(fc.sample(fc.string({ unit, minLength: 1 }), { seed: 7, numRuns: 2000 }));
  for (const kind of ['queue', 'topic'] as const) {
    const topics = new Set([...names].map((name) => topicOfDestination(kind, name)));
    t.is(topics.size, names.size);
    for (const topic of topics) {
      t.is(topicKey(writtenName(topic), ''), topic);
      t.is(topicOfDestination(kind, destinationName(topic)), topic);
      if (kind === 'queue') t.notThrows(() => groupKey(writtenName(queueGroup(topic)), ''));
    }
  }
});
