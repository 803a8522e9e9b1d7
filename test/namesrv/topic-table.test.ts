import test from 'ava';
import { applyTopicChanges, copyTopics, diffTopics, sameTopics } from '../../src/gateway/view/topic-table.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { SeededRandom } from '../raft/core/random.ts';
import { topic } from './support.ts';
import { seed } from '../support/seed.ts';

test('a topic table behaves like a map under any changes', (t) => {
  t.log(`seed ${seed}`);
  const random = new SeededRandom(seed);
  const live = new Map<string, TopicConfig>();
  let table = copyTopics(live);
  for (let round = 0; round < 60; round += 1) {
    const before = table;
    const was = new Map(live);
    for (let change = random.below(200); change >= 0; change -= 1) {
      const name = `topic-${random.below(3000)}`;
      if (random.below(4) === 0) live.delete(name);
      else live.set(name, topic(name, 1 + random.below(3)));
    }
    table = copyTopics(live, before);
    t.is(table.size, live.size);
    t.deepEqual(new Map(table), new Map([...table.keys()].map((name) => [name, live.get(name)])));
    t.true(sameTopics(table, live) && sameTopics(live, table));
    t.true(sameTopics(was, before), 'the table before stays as it was');
    t.true(sameTopics(applyTopicChanges(table, diffTopics(table, before)), before));
    t.is(copyTopics(live, table), table);
  }
  t.true(live.size > 1000, 'it had several pages');
});

test('neither a change nor a diff scans all topics', (t) => {
  let lookups = 0;
  const counted = (name: string): TopicConfig => ({
    ...topic(name),
    get name() {
      lookups += 1;
      return name;
    },
  });
  const names = Array.from({ length: 10_000 }, (_, at) => `topic-${at}`);
  const before = copyTopics(new Map(names.map((name) => [name, counted(name)])));
  lookups = 0;
  const after = applyTopicChanges(before, { topics: [topic('topic-7', 99)], removedTopics: ['topic-8'] });
  t.deepEqual(diffTopics(before, after), { topics: [topic('topic-7', 99)], removedTopics: ['topic-8'] });
  t.false(sameTopics(before, after));
  t.true(lookups < 1000, `${lookups} lookups`);
  const rebuilt = copyTopics(new Map(before));
  t.true(sameTopics(before, rebuilt));
  lookups = 0;
  t.true(sameTopics(before, rebuilt));
  t.is(lookups, 0, 'equal tables are compared only once');
  t.false(
    sameTopics(before, applyTopicChanges(rebuilt, { topics: [topic('topic-7', 99)], removedTopics: [] })),
  );
});
