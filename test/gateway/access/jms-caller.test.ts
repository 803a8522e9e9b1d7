import test from 'ava';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import { JmsCaller } from '../../../src/gateway/sessions/jms-caller.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { FakeBackend } from '../../support/fake-backend.ts';

function callerWith(right: string): JmsCaller {
  return new JmsCaller(new FakeBackend([]), {
    user: 'guest',
    administrator: false,
    may: (...needed) => needed.join(' ') === right,
  });
}

test('the gateway authorizes what a JMS destination creates, even if the front does not', async (t) => {
  const limits = detachedLimits(systemClock, 60_000);
  for (const right of ['pub topic jobs', 'sub topic jobs', 'sub group queue-jobs']) {
    const jms = callerWith(right);
    t.like(await jms.beginGroup('jobs', 'queue-jobs', limits), { code: 'FORBIDDEN' }, right);
    t.like(await jms.createDeadLetterTopic('%DLQ%queue-jobs', 'jobs', limits), { code: 'FORBIDDEN' }, right);
  }
});
