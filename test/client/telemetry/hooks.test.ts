import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { guarded } from '../../../src/client/telemetry/hooks.ts';
import { warningsOf } from '../support.ts';

test('each event goes to its hook and to its channel', (t) => {
  const hookEvents: unknown[] = [];
  const record = (event: unknown): void => void hookEvents.push(event);
  const hooks = guarded({
    connected: record,
    disconnected: record,
    repeated: record,
    failed: record,
    lost: record,
  });
  const events = {
    connected: { address: 'a:1' },
    disconnected: { address: 'a:1', reason: 'gone' },
    repeated: { call: 'send', code: 'NO_LEADER', reason: 'election', attempt: 1 },
    failed: { topic: 'orders', messageId: 'm', attempt: 1, error: new Error('no') },
    lost: { call: 'post', messageId: 'm', error: new FlotillaError('CLOSED', 'closed') },
  } as const;
  const published: unknown[] = [];
  for (const name of Object.keys(events)) {
    const listen = (event: unknown, from: string | symbol): void => void published.push([from, event]);
    subscribe(`flotilla:${name}`, listen);
    t.teardown(() => unsubscribe(`flotilla:${name}`, listen));
  }
  hooks.connected?.(events.connected);
  hooks.disconnected?.(events.disconnected);
  hooks.repeated?.(events.repeated);
  hooks.failed?.(events.failed);
  hooks.lost?.(events.lost);
  t.deepEqual(hookEvents, Object.values(events));
  t.deepEqual(
    published,
    Object.entries(events).map(([name, event]) => [`flotilla:${name}`, event]),
  );
});

test.serial('a hook that throws causes a warning, and does not stop the client', async (t) => {
  const hooks = guarded({
    connected: () => {
      throw new Error('no');
    },
  });
  const call = (): Promise<void> => Promise.resolve(hooks.connected?.({ address: 'a:1' }));
  t.is((await warningsOf(/the hook "connected" threw/, call)).length, 1);
});

test('without a hook, only the first loss of each kind and code warns, and redeliveries never do', async (t) => {
  const warnings: Error[] = [];
  const record = (warning: Error): void => void warnings.push(warning);
  process.on('warning', record);
  t.teardown(() => process.off('warning', record));
  const { lost } = guarded();
  const missing = new FlotillaError('TOPIC_NOT_FOUND', 'no topic t');
  const late = new FlotillaError('OUTCOME_UNKNOWN', 'no answer in time');
  for (const error of [missing, missing, late])
    for (const call of ['post', 'ack'] as const) lost?.({ call, messageId: 'm', error });
  lost?.({
    call: 'check',
    messageId: 'm',
    error: new FlotillaError('INVALID_ARGUMENT', '`check` threw: no'),
  });
  await setImmediate();
  t.deepEqual(
    warnings.map(({ message }) => message),
    [
      'message m, sent with post(), was not stored: no topic t',
      'message m, sent with post(), may not have been stored: no answer in time',
      'transaction of message m: `check` threw: no',
    ],
  );
  t.like(warnings[0], { name: 'FlotillaWarning', code: 'TOPIC_NOT_FOUND' });
  t.regex(
    String(Reflect.get(warnings[0] ?? {}, 'detail')),
    /^Next: check the name.*create it.*\n.*"lost" hook/,
  );
});
