// Runs every front through the same cases. docs/internals/adding-a-front.md explains how to add a row.
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { collectStartGarbage } from '../../../src/net/memory/heap.ts';
import { within } from '../../support/wait.ts';
import { sharedByFronts } from '../../tidy/layers.ts';
import { root } from '../../tidy/sources.ts';
import { sharedBroker, type TestBroker } from '../broker.ts';
import { waitMs, type Driver } from './drivers/driver.ts';
import { Fixture } from './fixture.ts';
import { drivers, rows } from './rows.ts';

type Case = (t: ExecutionContext, fixture: Fixture, driver: Driver) => Promise<void>;

const options = { hasSlowDeadlines: true, hasUsers: true, mqtt: true, amqp: true, stomp: true };
const slowDeadlines = new URL('../../support/slow-deadlines.js', import.meta.url);
// The workers inherit this variable.
process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${slowDeadlines.href}`;

/** The brokers on which a case runs, by the suffix of its titles. */
type Brokers = Readonly<Record<string, () => Promise<TestBroker>>>;

const inThisProcess: Brokers = { '': sharedBroker(options) };
const allBrokers: Brokers = {
  ...inThisProcess,
  ...(process.platform !== 'win32' && {
    ', with workers': sharedBroker({ ...options, sets: ['gateway.workers=2'] }),
  }),
};
const newSecret = 'another-secret-of-enough-characters';
const forbidden = Buffer.from('forbidden');
/** Matches every error except the timeout of a wait. */
const refusal = { message: /^(?!not within)/u };

/** The latest test of each lane. Only one test per lane runs at a time, because the SDK times out if all tests share the thread at once. */
const lanes: Promise<unknown>[] = Array.from({ length: 2 * rows.length }, () => Promise.resolve());

function inNextLane(run: () => Promise<void>): Promise<void> {
  const result = Promise.resolve(lanes.shift()).then(run);
  lanes.push(Promise.allSettled([result]));
  return result;
}

function testEachFront(
  title: string,
  run: Case,
  declare: typeof test | typeof test.serial = test,
  brokers = allBrokers,
): void {
  for (const [suffix, broker] of Object.entries(brokers))
    for (const row of rows)
      declare(`${row.name}${suffix}: ${title}`, (t) =>
        inNextLane(async () => run(t, await Fixture.create(t, await broker(), row), row.driver)),
      );
}

test('every front has a row', (t) => {
  const fronts = readdirSync(join(root, 'src/fronts'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !sharedByFronts.has(entry.name))
    .map(({ name }) => name);
  t.deepEqual(Object.keys(drivers).sort(), fronts.sort(), 'add a driver to test/fronts/matrix/rows.ts');
});

const revocations: Readonly<Record<string, (fixture: Fixture) => Promise<unknown>>> = {
  deleted: ({ admin, alice }) => admin.users.delete(alice),
  disabled: ({ admin, alice }) => admin.users.set({ name: alice, enabled: false }),
  async 'deleted and created again'(fixture) {
    await fixture.admin.users.delete(fixture.alice);
    await fixture.addUser(fixture.alice, newSecret);
  },
  async 're-keyed and evicted'({ admin, alice }) {
    await admin.users.set({ name: alice, secretKey: newSecret });
    await admin.users.evict(alice);
  },
};

for (const [change, revoke] of Object.entries(revocations)) {
  testEachFront(`a user that is ${change} is disconnected and releases its messages`, async (t, fixture) => {
    const revoked = await fixture.activeSubscriber(fixture.alice, 'shared');
    const successor = await fixture.subscribe(fixture.bob, 'shared');
    await revoke(fixture);
    await fixture.publish('second', 'third');
    await within(waitMs, () => revoked.hasEnded(), 'the broker disconnects the client');
    await t.throwsAsync(revoked.send(forbidden), refusal);
    await t.throwsAsync(async () => (await fixture.connect(fixture.alice)).send(forbidden), refusal);
    await successor.receives('first', 'second', 'third');
    t.deepEqual(revoked.texts(), ['first']);
    t.false(successor.hasEnded());
  });
}

testEachFront(
  'a new secret keeps existing logins, and an eviction keeps those with the new secret',
  async (t, fixture, driver) => {
    const { admin, alice } = fixture;
    const old = await fixture.activeSubscriber(alice, 'private');
    await admin.users.set({ name: alice, secretKey: newSecret });
    await t.throwsAsync(async () => (await fixture.connect(alice)).send(forbidden), refusal);
    if (driver.authenticates === 'request') await t.throwsAsync(old.send(forbidden), refusal);
    else {
      await old.send(Buffer.from('second'));
      await old.receives('second');
    }
    const renewed = await fixture.subscribe(alice, 'private', { secretKey: newSecret });
    await admin.users.evict(alice);
    await within(waitMs, () => old.hasEnded(), 'the broker disconnects the idle client');
    await renewed.send(Buffer.from('third'));
    await renewed.receives('third');
  },
);

for (const sharing of ['shared', 'private'] as const) {
  testEachFront(
    `a ${sharing} subscriber that loses its right receives nothing more and uses up no attempt`,
    async (t, fixture) => {
      const denied = await fixture.activeSubscriber(fixture.alice, sharing);
      const other = await fixture.subscribe(fixture.bob, sharing);
      await fixture.setRights(fixture.alice, 'deny', 'sub');
      await fixture.publish('second', 'third');
      await other.receives('second', 'third');
      t.deepEqual(denied.texts(), ['first']);
      t.false(other.messages.some(({ body, isRedelivery }) => isRedelivery && body.toString() !== 'first'));
    },
  );
}

testEachFront('a sender that loses its right stores nothing more', async (t, fixture) => {
  const witness = await fixture.subscribe(fixture.bob, 'private');
  const denied = await fixture.connect(fixture.alice);
  await denied.send(Buffer.from('first'));
  await fixture.setRights(fixture.alice, 'deny', 'pub');
  await t.throwsAsync(denied.send(forbidden), refusal);
  await fixture.publish('second');
  await witness.receives('first', 'second');
  t.deepEqual(witness.texts().toSorted(), ['first', 'second']);
});

testEachFront(
  'another user with the same client id does not disturb a client',
  async (t, fixture, driver) => {
    const owner = await fixture.activeSubscriber(fixture.alice, 'shared');
    const joining = fixture.subscribe(fixture.bob, 'shared', { clientId: owner.clientId });
    if (driver.hasGlobalClientIds === true) await t.throwsAsync(joining, refusal);
    else {
      const other = await joining;
      await other.leave();
      t.deepEqual(other.texts(), []);
    }
    // The first of these messages may complete a request that was already waiting.
    for (const text of ['second', 'third']) {
      await fixture.publish(text);
      await owner.receives(text);
    }
    t.deepEqual(owner.texts(), ['first', 'second', 'third']);
    t.false(owner.hasEnded());
  },
);

const disconnect: Case = async (t, fixture) => {
  const closed = await fixture.activeSubscriber(fixture.alice, 'private');
  const kept = await fixture.subscribe(fixture.alice, 'private');
  const { clients } = await fixture.admin.clients();
  const listed = clients
    .flatMap(({ connections }) => connections)
    .filter(({ address }) => address === closed.relay.sourceAddress);
  t.is(listed.length, 1);
  for (const connection of listed) await fixture.admin.disconnect(connection);
  await within(waitMs, () => closed.hasEnded(), 'the broker disconnects the client');
  await kept.send(Buffer.from('second'));
  await kept.receives('second');
};

// These admin calls give a broker only 2 seconds to respond, so they must not compete with the other cases.
testEachFront("an administrator closes one of a user's connections", disconnect, test.serial);

/** Collects twice, because V8 frees the buffers of one collection in the background until the next one starts. */
function liveBufferBytes(): number {
  collectStartGarbage();
  collectStartGarbage();
  return process.memoryUsage().arrayBuffers;
}

const largeMessage: Case = async (t, fixture) => {
  const body = randomBytes(4 * 2 ** 20);
  const peers = await Promise.all(
    Array.from({ length: 20 }, () => fixture.subscribe(fixture.alice, 'private')),
  );
  for (const { relay } of peers) relay.pauseAfter(16 * 1024);
  const before = liveBufferBytes();
  await fixture.publish(body);
  await within(waitMs, () => peers.every(({ relay }) => relay.isPaused), 'every delivery has started');
  const copies = (liveBufferBytes() - before) / body.length;
  t.true(copies < peers.length / 2, `the process holds ${copies.toFixed(1)} copies of the message`);
  for (const { relay } of peers) relay.resume();
  await within(
    waitMs,
    () => peers.every(({ messages }) => messages.length > 0),
    'every client has the message',
  );
  t.true(peers.every(({ messages }) => messages.length === 1 && messages[0]?.body.equals(body) === true));
};

testEachFront(
  'slow clients share the bytes of a large message, and all receive it',
  largeMessage,
  test.serial,
  // The case can measure only this process's memory.
  inThisProcess,
);
