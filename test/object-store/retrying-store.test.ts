import test, { type ExecutionContext } from 'ava';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { objectStores } from '../../src/object-store/open.ts';
import { retryForMs, RetryingStore } from '../../src/object-store/retrying-store.ts';
import { systemClock, type Clock } from '../../src/runtime/clock.ts';
import { tempDir } from '../support/temp-dir.ts';

const { signal } = new AbortController();

/** A store whose reads fail until `world.untilMs`, on a clock that skips every wait. */
function failing(t: ExecutionContext, code: 'STORAGE_FAILED' | 'CONFIG_INVALID' = 'STORAGE_FAILED') {
  const world = { nowMs: 0, untilMs: Infinity, reports: new Array<string>() };
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => world.nowMs,
    after(ms, run) {
      world.nowMs += ms;
      return systemClock.after(0, run);
    },
  };
  const inner = objectStores({})(`file://${tempDir(t)}`);
  inner.get = (key) =>
    world.nowMs < world.untilMs
      ? Promise.reject(new FlotillaError(code, 'SlowDown'))
      : Promise.resolve(Buffer.from(key));
  const store = new RetryingStore(inner, clock, (text) => world.reports.push(text));
  t.teardown(() => store[Symbol.asyncDispose]());
  return { world, store };
}

test('a read survives an outage of minutes, reports it, and fails at the limit', async (t) => {
  const { world, store } = failing(t);
  await store.list({ prefix: '', limit: 1 }, signal);
  world.untilMs = 5 * 60_000;
  t.is(String(await store.get('a', signal)), 'a');
  t.is(world.reports[0], 'SlowDown; retrying for up to 600 s');
  const startMs = world.nowMs;
  world.untilMs = Infinity;
  await t.throwsAsync(store.get('a', signal), { code: 'STORAGE_FAILED' });
  t.is(world.nowMs - startMs, retryForMs.later);
});

test('a store that has never responded is retried only briefly', async (t) => {
  const { world, store } = failing(t);
  await t.throwsAsync(store.get('a', signal), { code: 'STORAGE_FAILED' });
  t.is(world.nowMs, retryForMs.first);
});

test('a wrong configuration and an aborted read are not retried', async (t) => {
  const [wrong, aborted] = [failing(t, 'CONFIG_INVALID'), failing(t)];
  await t.throwsAsync(wrong.store.get('a', signal), { code: 'CONFIG_INVALID' });
  await t.throwsAsync(aborted.store.get('a', AbortSignal.abort()));
  t.deepEqual([wrong.world.nowMs, aborted.world.nowMs], [0, 0]);
});
