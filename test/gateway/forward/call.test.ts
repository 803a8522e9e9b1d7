import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { CancelSignal } from '../../../src/gateway/cancel-signal.ts';
import { Call, type CallHost } from '../../../src/gateway/forward/call.ts';
import { listTopics } from '../../../src/gateway/operations/topics.ts';

const ignore = (): void => undefined;
const host: CallHost = { nowMs: () => 0, onWaiting: ignore, onSettled: ignore, giveBack: ignore };

/** Returns a call that has settled, and a weak reference to the promise of its outcome. */
function settledCall(): { readonly call: Call; readonly outcome: WeakRef<object> } {
  let settle: (outcome: unknown) => void = ignore;
  const outcome = new WeakRef(new Promise((resolve) => (settle = resolve)));
  const limits = { deadlineMs: 1000, signal: new CancelSignal() };
  const call = new Call({ operation: listTopics, request: null, group: 'g0' }, limits, host, settle);
  call.cancel();
  return { call, outcome };
}

test('a settled call does not keep its outcome in memory', async (t) => {
  const { call, outcome } = settledCall();
  await setImmediate();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  t.is(outcome.deref(), undefined);
  t.false(call.due(0));
});
