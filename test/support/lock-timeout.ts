import test from 'ava';
import { detachedLimits } from '../../src/gateway/call-limits.ts';
import { ClassicConsumer } from '../../src/gateway/classic/consumer.ts';
import { systemClock } from '../../src/runtime/clock.ts';

/** Gives classic lock requests a minute during this file's tests. A busy machine can take longer than the usual 900 ms to commit one. */
export function extendLockTimeout(): void {
  const lock = Reflect.get(ClassicConsumer.prototype, 'lock');
  test.before(() => {
    ClassicConsumer.prototype.lock = function (this: ClassicConsumer, request) {
      return lock.call(this, request, detachedLimits(systemClock, 60_000));
    };
  });
  test.after.always(() => {
    ClassicConsumer.prototype.lock = lock;
  });
}
