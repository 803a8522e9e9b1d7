/** Records the history of 10,000 topics and consumer groups, and prints its size and three rates as JSON. Needs `--expose-gc`. */
import { runInNewContext } from 'node:vm';
import { seriesOf } from '../../../src/model/history.ts';
import { plain, World } from '../../store/support.ts';
import { SteppedRecorder } from '../../../bench/support/stepped-recorder.ts';

function usedBytes(): number {
  runInNewContext('gc(); gc()');
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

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
const mebibytes = (usedBytes() - before) / 2 ** 20;
const sent = (topic?: string): number | undefined =>
  seriesOf(broker.history({ topic }), 'sent')?.values.at(-1);
process.stdout.write(
  JSON.stringify({ mebibytes, busy: sent(names[5500]), leftOut: sent(names[9999]), total: sent() }),
);
