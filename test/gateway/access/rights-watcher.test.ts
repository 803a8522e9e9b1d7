import test from 'ava';
import { RightsWatcher } from '../../../src/gateway/access/rights-watcher.ts';
import { allRights, type Rights } from '../../../src/gateway/access/rights.ts';
import { systemClock, type Clock } from '../../../src/runtime/clock.ts';

test('a login is checked once, and then only after one of its dependencies has changed', (t) => {
  let check: (() => void) | undefined;
  const clock: Clock = {
    ...systemClock,
    every(ms, callback) {
      check = callback;
      return Object.assign(
        systemClock.every(ms, () => undefined, { ref: false }),
        { [Symbol.dispose]: () => (check = undefined) },
      );
    },
  };
  const watcher = new RightsWatcher(clock, (error) => t.fail(String(error)));
  const state = { revision: 0, reads: 0, isRevoked: false, onRead: (): unknown => undefined };
  const rules: Rights['rules'] = [];
  const rights: Rights = {
    ...allRights,
    dependencies: () => [state.revision],
    get isRevoked() {
      return state.isRevoked;
    },
    get rules() {
      state.reads += 1;
      const current = state.isRevoked ? undefined : rules;
      state.onRead();
      return current;
    },
  };
  const notified: string[] = [];
  watcher.onChange(rights, () => void notified.push('online'));
  const unwatch = watcher.onChange(rights, () => void notified.push('gone'));
  check?.();
  state.reads = 0;
  check?.();
  t.is(state.reads, 0);
  unwatch();
  Object.assign(state, { revision: 1, isRevoked: true });
  check?.();
  t.deepEqual([notified, check], [['online'], undefined]);

  state.isRevoked = false;
  watcher.onChange(rights, () => void notified.push('raced'));
  state.onRead = () => Object.assign(state, { revision: 2, isRevoked: true });
  check?.();
  check?.();
  t.deepEqual(notified, ['online', 'raced'], 'a change that is applied during a check is not missed');
});
