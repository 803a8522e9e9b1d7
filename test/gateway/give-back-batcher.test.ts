import test from 'ava';
import { done, refused, unknown, type Outcome } from '../../src/errors/outcome.ts';
import { detachedLimits } from '../../src/gateway/call-limits.ts';
import { GiveBackBatcher } from '../../src/gateway/receive/give-back-batcher.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatHandle } from '../../src/store/consumers/handle.ts';

/** Gives back three runs of one queue and one run of another, and returns the operations called and the outcomes. */
async function giveBack(batch: Outcome<unknown>): Promise<{ calls: string[]; outcomes: unknown[] }> {
  const calls: string[] = [];
  const batcher = new GiveBackBatcher({
    clock: systemClock,
    call({ name }) {
      calls.push(name);
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the result's type depends on the operation
      return Promise.resolve((name === 'giveBackBatch' ? batch : done([1, 1])) as Outcome<never>);
    },
  });
  const outcomes = [0, 0, 0, 1].map((queueId, i) => {
    const handle = formatHandle({ brokerGroup: 'g0', queueId, offset: 2 * i, generation: 1, deadlineMs: 1 });
    return batcher.giveBack(
      { group: 'g', topic: 't', handle, count: 2, invisibleMs: 0 },
      detachedLimits(systemClock, 1000),
    );
  });
  return { calls, outcomes: await Promise.all(outcomes) };
}

const alone = done([1, 1]);

test('the give-backs of one queue share a request, except those that the leader leaves out', async (t) => {
  t.deepEqual(await giveBack(done([[], undefined, [0, 2]])), {
    calls: ['giveBackBatch', 'giveBackLeases', 'giveBackLeases'],
    outcomes: [done([]), alone, done([0, 2]), alone],
  });
});

test('a refused batch is sent run by run, but one with an unknown outcome is not', async (t) => {
  const lost = unknown('no response');
  t.like(await giveBack(refused('UNSUPPORTED', 'older leader')), { outcomes: [alone, alone, alone, alone] });
  t.like(await giveBack(lost), { outcomes: [lost, lost, lost, alone] });
});
