import test from 'ava';
import { scrubConsumeQueues } from '../../../src/broker/storage/scrub/consume-queues.ts';
import { ConsumeQueues } from '../../../src/commitlog/queues/consume-queues.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import { Machine } from './machine.ts';

test('I25 the scrubber does not recreate the ConsumeQueues that a seed drops during its pass', async (t) => {
  const machine = await Machine.start();
  for (const topic of ['orders', 'busy']) machine.send(10, { topic });
  await machine.run();
  const { store, driver, disk, clock } = machine.process;
  const { state, queues, appliedIndex } = store;
  assert(queues instanceof ConsumeQueues, 'the store has no ConsumeQueues');
  await machine.wait(store.checkpoint(appliedIndex));
  const seed = (): Promise<void> => {
    store.prepare(Buffer.concat(encodeImage(state)), appliedIndex);
    store.install(appliedIndex);
    return Promise.resolve();
  };
  const reported: string[] = [];
  const report = (path: string): void => void reported.push(path);
  const { signal } = new AbortController();
  const context = { disk, dir: '', clock, log: driver.log, store, signal };
  await machine.wait(
    scrubConsumeQueues({ ...context, pace: seed, onDamaged: report, onRepaired: report }, queues),
  );
  t.false(store.state === state, 'the seed ran');
  t.deepEqual(reported, []);
});
