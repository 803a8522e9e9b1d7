import test, { type ExecutionContext } from 'ava';
import { refused, type Failure } from '../../../src/errors/outcome.ts';
import { Shares } from '../../../src/fronts/mqtt/shared/shares.ts';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { MqttRecords } from '../../../src/model/mqtt/records.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { within } from '../../support/wait.ts';
import { countConfirmed, startFront, startGroups } from '../destinations/cluster.ts';
import { valueOf, waitMs } from '../destinations/support.ts';
import { stored } from './wire/memory-link.ts';

/** Starts a shared subscription with one member and two messages. The operations in `failures` fail until they are deleted from it. */
async function startShare(t: ExecutionContext, failures: ReadonlyMap<string, Failure>) {
  const groups = await startGroups(t, 'g0');
  const { backend, gateway } = startFront(t, groups);
  const calls: string[] = [];
  const call = backend.call.bind(backend);
  backend.call = async (operation, request, limits) => {
    const outcome = failures.get(operation.name) ?? (await call(operation, request, limits));
    calls.push(`${operation.name} ${outcome.kind}`);
    return outcome;
  };
  const trusted = gateway.trusted('mqtt');
  valueOf(await trusted.sessions.ensureTopic(detachedLimits(systemClock, waitMs)));
  const warnings: string[] = [];
  const shares = new Shares(
    systemClock,
    (filter, host) => trusted.sharedConsumer(filter, host),
    (text) => warnings.push(text),
  );
  t.teardown(() => shares[Symbol.asyncDispose]());
  const offers: ((isConsumed: boolean) => void)[] = [];
  const membership = await shares.join('$share/workers/jobs', {
    hasRoom: true,
    offer: (_, settle) => offers.push(settle) > 0,
  });
  if ('code' in membership) throw new Error(membership.text);
  membership.ready();
  const records = new MqttRecords('mqtt');
  records.add(stored({ name: 'jobs', qos: 1 }));
  records.add(stored({ name: 'jobs', qos: 1 }));
  for (const encoded of records.take())
    valueOf(
      await call(send, valueOf(trusted.sessions.prepare(encoded)), detachedLimits(systemClock, waitMs)),
    );
  return {
    groups,
    shares,
    calls,
    warnings,
    offers,
    offered: (count: number) => within(waitMs, () => offers.length === count, `${count} offers`),
    called: (entry: string) => within(waitMs, () => calls.includes(entry), entry),
  };
}

test('a share retries a failed give-back without blocking later acknowledgements', async (t) => {
  const failures = new Map([['giveBackLeases', refused('OVERLOADED', 'busy')]]);
  const { offers, offered, called, warnings } = await startShare(t, failures);
  await offered(2);
  offers[0]?.(false);
  await called('giveBackLeases refused');
  offers[1]?.(true);
  await called('ack done');
  failures.clear();
  await offered(3);
  t.deepEqual(warnings, []);
});

test('a share skips a settlement that is refused permanently, and stores later ones', async (t) => {
  const failures = new Map([['ack', refused('GROUP_NOT_FOUND', 'deleted')]]);
  const { offers, offered, called, calls } = await startShare(t, failures);
  await offered(2);
  offers[0]?.(true);
  await called('ack refused');
  offers[1]?.(false);
  await offered(3);
  t.deepEqual(
    calls.filter((entry) => entry.startsWith('ack')),
    ['ack refused'],
  );
});

test('a closing share tries its failed settlements once more, and then leaves', async (t) => {
  const { offers, offered, called, calls, shares } = await startShare(
    t,
    new Map([['ack', refused('NO_LEADER', 'election')]]),
  );
  await offered(2);
  offers[0]?.(true);
  await called('ack refused');
  calls.length = 0;
  await shares[Symbol.asyncDispose]();
  t.deepEqual(
    calls.filter((entry) => entry.startsWith('ack')),
    ['ack refused'],
  );
  t.is(calls.at(-1), 'changeShare done');
});

test('a share pauses after a failed receive, and its next periodic join resumes it', async (t) => {
  const failures = new Map([['receive', refused('TOPIC_FORBIDDEN', 'write-only')]]);
  const { offered, calls, warnings } = await startShare(t, failures);
  failures.clear();
  await offered(2);
  t.true(
    calls
      .slice(calls.lastIndexOf('receive refused'), calls.indexOf('receive done'))
      .includes('changeShare done'),
  );
  t.is(warnings[0], 'cannot receive messages for $share/workers/jobs; retrying: write-only');
});

test('a share confirms its unacknowledged messages to a new leader (S64)', async (t) => {
  const { groups, offers, offered } = await startShare(t, new Map());
  await offered(2);
  offers[0]?.(true);
  groups.world('g0').elect();
  t.is(await countConfirmed(groups), 1);
});
