/** A user with two secret keys, on every front. */
import test from 'ava';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { connect } from '../../src/client/index.ts';
import { freePort } from '../support/free-port.ts';
import { within } from '../support/wait.ts';
import { root, sharedBroker } from './broker.ts';
import { waitMs } from './matrix/drivers/driver.ts';
import { Fixture } from './matrix/fixture.ts';
import { drivers } from './matrix/rows.ts';

const adminListen = `127.0.0.1:${await freePort()}`;
const broker = sharedBroker({
  hasSlowDeadlines: true,
  hasUsers: true,
  mqtt: true,
  amqp: true,
  stomp: true,
  sets: [`adminListen=${adminListen}`],
});
const [oldSecret, newSecret] = [root.secretKey, 'another-secret-of-enough-characters'];
const keepOldMs = 3_600_000;
const body = Buffer.from('x');
/** Matches every error except the timeout of a wait. */
const refusal = { message: /^(?!not within)/u };

async function oldSecretUses(user: string): Promise<number> {
  const metrics = await (await fetch(`http://${adminListen}/metrics`)).text();
  return Number(
    new RegExp(`^flotilla_old_secret_authentications_total{user="${user}"} (\\d+)$`, 'm').exec(metrics)?.[1],
  );
}

for (const [name, driver] of Object.entries(drivers))
  test(`${name}: the old secret works and marks its clients until it is dropped`, async (t) => {
    const fixture = await Fixture.create(t, await broker(), { name, driver });
    const { admin, alice } = fixture;
    const marked = async (): Promise<number> =>
      (await admin.clients({ usesOldSecret: true })).clients.filter(({ user }) => user === alice).length;
    const early = await fixture.activeSubscriber(alice, 'private');
    t.is(await marked(), 0);

    await admin.users.set({ name: alice, secretKey: newSecret, keepOldMs });
    t.true((await oldSecretUses(alice)) >= 0, 'the metric lists the user at once');
    const renewed = await fixture.subscribe(alice, 'private', { secretKey: newSecret });
    await renewed.send(Buffer.from('second'));
    await early.receives('second');
    t.is(await marked(), 1, 'a connection from before the rotation is marked');

    await admin.users.evict(alice);
    const late = await fixture.activeSubscriber(alice, 'private');
    t.is(await marked(), 2);
    t.true((await oldSecretUses(alice)) > 0);
    await early.send(body);

    await admin.users.set({ name: alice, dropOld: true });
    await t.throwsAsync(async () => (await fixture.connect(alice)).send(body), refusal);
    await admin.users.evict(alice);
    await within(waitMs, () => early.hasEnded() && late.hasEnded(), 'the old connections end');
    await renewed.send(body);
    t.false(renewed.hasEnded());
  });

test('no SDK or classic send fails during a rotation', async (t) => {
  const { clientAddress, flotilla } = await broker();
  const { admin } = flotilla;
  const [name, topic] = ['billing', 'invoices'];
  await admin.createTopic({ name: topic, type: 'MIXED', queues: 1 });
  await admin.users.set({ name, secretKey: oldSecret, administrator: true });
  const credentials: { accessKey: string; secretKey: string } = { accessKey: name, secretKey: oldSecret };
  await using sdk = await connect({ addresses: clientAddress, credentials: () => ({ ...credentials }) });
  // Like a Java client with a hook, this client signs each request with the current content of `credentials`.
  const classic = new ClassicClient({ credentials, timeoutMs: waitMs });
  t.teardown(() => classic.close());
  const request = sendMessage({ topic, queueId: 0, producerGroup: 'producers' }, { body });
  const senders = [
    { sent: 0, send: () => sdk.send(topic, body, { timeoutMs: waitMs }) },
    { sent: 0, send: () => classic.call(clientAddress, request) },
  ];
  const stop = new AbortController();
  const failures: unknown[] = [];
  const loops = [...senders, ...senders].map(async (sender) => {
    while (!stop.signal.aborted && failures.length === 0)
      await sender.send().then(
        () => (sender.sent += 1),
        (error: unknown) => failures.push(error),
      );
  });
  const marked = async (): Promise<readonly string[]> =>
    (await admin.clients({ usesOldSecret: true })).clients.flatMap((client) =>
      client.user === name ? client.protocol : [],
    );
  const steps: (() => unknown)[] = [
    () => admin.users.set({ name, secretKey: newSecret, keepOldMs }),
    async () => t.deepEqual((await marked()).toSorted(), ['classic', 'flotilla']),
    () => (credentials.secretKey = newSecret),
    async () => t.deepEqual(await marked(), ['flotilla'], 'only the open stream still has the old secret'),
    () => admin.users.set({ name, dropOld: true }),
    () => admin.users.evict(name),
    () => within(waitMs, async () => (await marked()).length === 0, 'the SDK reopens its stream'),
  ];
  const progress = (): Promise<void> => {
    const goals = senders.map(({ sent }) => sent + 10);
    const isReached = (): boolean => senders.every(({ sent }, at) => sent >= (goals[at] ?? 0));
    return within(waitMs, () => failures.length > 0 || isReached(), 'both clients send');
  };
  try {
    for (const step of steps) await progress().then(step);
    await progress();
  } finally {
    stop.abort();
    await Promise.all(loops);
  }
  t.deepEqual(failures, []);
  const sent = senders.reduce((sum, sender) => sum + sender.sent, 0);
  t.log(`${sent} sends`);
  t.is((await admin.topic(topic)).queues[0]?.maxOffset, sent);
});
