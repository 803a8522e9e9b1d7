import { historyStepMs } from '../../src/model/history.ts';
import type { QueueIndex } from '../../src/store/sources.ts';
import { ReplicatedState } from '../../src/store/state.ts';
import type { BenchCase } from '../support/case.ts';
import { target, type CaseResult } from '../support/result.ts';
import { SteppedRecorder } from '../support/stepped-recorder.ts';

const rounds = 30;
const percentMax = 2;

const nothing = (): undefined => undefined;
/** ConsumeQueues and a log that hold no data, so that the case measures no disk reads. */
const queues: QueueIndex = {
  append: nothing,
  skipTo: nothing,
  advanceFloor: nothing,
  distrust: nothing,
  abandon: nothing,
  drop: nothing,
  lacks: () => false,
  evictedTo: (_topic, _queueId, from) => from,
  flush: () => Promise.resolve(),
  minOffset: () => 0,
  maxOffset: () => 0,
  read: (_topic, _queueId, from) => ({
    from,
    count: 0,
    recordOffset: () => 0,
    recordBytes: () => 0,
    tagHash: () => Buffer.alloc(8),
  }),
};
const log = {
  readRecord: nothing,
  entryNear: nothing,
  recent: nothing,
  loadRecord: () => Promise.resolve(undefined),
  read: () => Promise.resolve([]),
};

/** Measures the CPU time of history samples, which does not depend on the message rate. */
export const history: BenchCase = {
  name: 'history',
  title: 'the CPU time of the always-on history, when every topic is active and has a backlog',
  onDemand: true,
  run: async () => [await measure(1), await measure(10_000)],
};

async function measure(count: number): Promise<CaseResult> {
  const state = new ReplicatedState(queues, 1024);
  const { topics } = state;
  for (let at = 0; at < count; at++) {
    const name = `topic-${at}`;
    topics.create({ name, type: 'NORMAL', queues: 8, permission: 'READ_WRITE' });
    for (let queueId = 0; queueId < 8; queueId++)
      topics.progressFor({ topic: name, group: `group-${at}`, queueId }, 0);
  }
  using broker = new SteppedRecorder({ groupName: 'g0', state, queues, log });
  let micros = 0;
  for (let round = 1; round <= rounds; round++) {
    for (const topic of topics.all()) {
      topic.recentlyStored = 8;
      for (const queueId of topic.queueIds) topic.advance(queueId, round);
    }
    const before = process.cpuUsage();
    await broker.sample();
    const { user, system } = process.cpuUsage(before);
    micros += user + system;
  }
  const sampleMs = micros / 1000 / rounds;
  const percent = (100 * sampleMs) / historyStepMs;
  return {
    name: `history-${count}`,
    title: `history samples of ${count} topics with 8 queues and one consumer group each`,
    numbers: { 'CPU ms per sample': sampleMs, '% of a core': percent },
    targets: [target('history', `at most ${percentMax} % of a core`, percent <= percentMax)],
  };
}
