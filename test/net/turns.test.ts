import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { inLaterTurn } from '../../src/net/memory/turns.ts';
import { within } from '../support/wait.ts';

test('slow tasks run in order, with other events between them', async (t) => {
  const events: string[] = [];
  for (const name of ['first', 'second'])
    inLaterTurn(() => {
      events.push(name);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    });
  await setImmediate();
  events.push('other');
  await within(10_000, () => events.length === 3, 'both tasks have run');
  t.deepEqual(events, ['first', 'other', 'second']);
});
