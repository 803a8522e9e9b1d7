import test from 'ava';
import { systemClock, withWallTime } from '../../src/runtime/clock.ts';
import { startBroker } from './broker.ts';

test('S50 searches by time skip the future store times of a corrected clock, and health reports a jump', async (t) => {
  let errorMs = 8 * 3_600_000;
  const clock = withWallTime(systemClock, () => Date.now() + errorMs);
  const { flotilla } = await startBroker(t, { parts: { clock } });
  const { admin } = flotilla;
  await admin.createTopic({ name: 'orders', queues: 1 });
  for (let i = 0; i < 5; i++) await flotilla.send('orders', 'ahead');
  errorMs = 0;
  const { messageId } = await flotilla.send('orders', 'corrected');
  const { storedAt: from } = await admin.message(messageId, { topic: 'orders' });
  t.true(from.getTime() < Date.now() + 60_000);
  t.is(await admin.countMessagesBefore('orders', from), 5);
  const { messages } = await admin.messages({ topic: 'orders', from });
  t.is(messages.length, 1);

  errorMs = 24 * 3_600_000;
  const findings = await admin.health();
  t.regex(
    findings.find(({ what }) => /its clock is .* ahead/.test(what))?.next ?? '',
    /synchronize the clocks/,
  );
});
