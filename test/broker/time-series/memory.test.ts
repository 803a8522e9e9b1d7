import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { seriesOf } from '../../../src/model/history.ts';
import { plain, World } from '../../store/support.ts';
import { SteppedRecorder } from '../../../bench/support/stepped-recorder.ts';

function usedBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc(); gc()');
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

test('the history of 10,000 active topics and consumer groups takes less than 8 MiB', async (t) => {
  await using world = await World.open();
  const { topics } = world.store.state;
  const names = Array.from({ length: 10_000 }, (_, at) => `topic-${at}-`.padEnd(100, 'x'));
  for (const name of names) {
    topics.create({ ...plain, name, queues: 1 });
    topics.progressFor({ topic: name, group: `group-of-${name}`, queueId: 0 }, 0);
  }
  const queues = Object.assign(world.queues, { minOffset: () => 0 });
  const before = usedBytes();
  using broker = new SteppedRecorder({ groupName: 'g0', log: world.log, queues, state: world.store.state });
  for (let round = 0; round < 12; round++) {
    // In each round, other topics are far busier than any before, so that they displace rows.
    for (const [at, topic] of [...topics.all()].entries()) {
      topic.recentlyStored = Math.floor(at / 500) === round ? 3 ** (round + 1) : 1;
      topic.advance(0, topic.maxOffset(0) + topic.recentlyStored);
    }
    await broker.sample();
  }
  // The fake index keeps an entry for each queue that was read, which is not part of the history.
  queues.drop(() => true);
  const mebibytes = (usedBytes() - before) / 2 ** 20;
  t.log(`${mebibytes.toFixed(1)} MiB`);
  t.true(mebibytes > 5 && mebibytes < 8, `${mebibytes} MiB`);
  const sent = (topic: string | undefined): number | undefined =>
    seriesOf(broker.history({ topic }), 'sent')?.values.at(-1);
  t.is(Math.round(sent(names[5500]) ?? 0), Math.round(3 ** 12 / 10), 'a busy topic is kept');
  t.is(sent(names[9999]), undefined, 'a topic that is left out is unknown, not zero');
  t.true(
    Math.abs((sent(undefined) ?? 0) - (500 * 3 ** 12 + 9500) / 10) < 2,
    'the total includes every topic',
  );
});
