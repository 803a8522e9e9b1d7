import test from 'ava';
import type { Flotilla } from '../../../src/client/index.ts';
import { OpenTransaction } from '../../../src/fronts/destinations/transaction.ts';
import { within } from '../../support/wait.ts';
import { root } from '../broker.ts';
import { codeOf, Front, named, numbered, sharedGateway, valueOf, waitMs } from './support.ts';
import { FilterLoad } from '../../../src/model/filter/filter-load.ts';

const setUp = sharedGateway();

async function groupsOf({ admin }: Flotilla, subscription: string): Promise<number> {
  return (await admin.groups()).filter(({ group }) => group.startsWith(`jms-${subscription}-`)).length;
}

test.serial(
  'a subscriber gets the messages after its attach that pass its selector and noLocal',
  async (t) => {
    const { app, front, flotilla } = await setUp(t);
    await app.send('/topic/news', 'old');
    const receivers = await Promise.all(
      [{}, { selector: "text LIKE 'ow%'" }, { noLocal: true }].map((options) =>
        app.open('/topic/news', options),
      ),
    );
    await app.send('/topic/news', 'own', { expiresAtMs: 1 });
    await (await front.connect()).send('/topic/news', 'other');
    t.deepEqual(await Promise.all(receivers.map((receiver) => receiver.drain())), [
      ['own', 'other'],
      ['own'],
      ['other'],
    ]);
    t.false((await flotilla.admin.groups()).some(({ group }) => group === 'queue-news'));
    await flotilla.admin.updateTopic({ name: 'news', queues: 3 });
    for (const text of numbered(6)) await app.send('/topic/news', text);
    t.deepEqual((await receivers[0]?.take(6))?.sort(), numbered(6));
  },
);

test.serial(
  'an expensive selector of a subscriber or a temporary queue yields, and keeps the order',
  async (t) => {
    const filterLoad = new FilterLoad();
    const app = await new Front(t, (await setUp(t)).gateway, { filterLoad }).connect();
    const selector = numbered(120)
      .map((word) => `text LIKE '%w${word}.%'`)
      .join(' OR ');
    const drafts = ['w119.', 'none', 'w0.', 'w60.'].map((word) => ({
      body: Buffer.from(word),
      properties: { text: 'x'.repeat(12_000) + word },
    }));
    for (const address of ['/topic/reviews', valueOf(await app.client.createTemporary('queue')).name]) {
      const { deferred } = filterLoad;
      const receiver = await app.open(address, { selector });
      await app.send(address, ...drafts);
      t.deepEqual(await receiver.drain(), ['w119.', 'w0.', 'w60.']);
      t.true(filterLoad.deferred > deferred);
    }
  },
);

test.serial('a subscriber that does not settle pauses, and then catches up without a gap', async (t) => {
  const { app } = await setUp(t);
  const slow = await app.open('/topic/flood');
  const texts = numbered(22_000);
  await app.send('/topic/flood', ...texts);
  const first = await slow.drain(30_000);
  t.true(first.length < texts.length);
  slow.settle(first.length, 'accepted');
  t.is([...first, ...(await slow.drain())].join(), texts.join());
});

test.serial('a subscriber gets rolled-back messages again, in order and at most 17 times', async (t) => {
  const front = new Front(t, (await setUp(t)).gateway, { immediateRedeliveries: 1000 });
  const app = await front.connect();
  const receiver = await app.open('/topic/again');
  await app.send('/topic/again', 'a', 'b');
  for (let attempt = 1; attempt <= 17; attempt += 1) {
    t.deepEqual(await receiver.drain(1), [attempt === 1 ? 'a' : `a#${attempt}`]);
    const transaction = valueOf(app.client.begin());
    receiver.settle(1, 'accepted', transaction);
    await transaction.rollBack();
  }
  t.deepEqual(await receiver.drain(), ['b']);
  t.is(front.destinations.dropped.undeliverable, 1);
  t.like(front.discards.totals, [{ topic: 'again', reason: 'undeliverable', count: 1 }]);
});

test.serial('a transaction times out 24 hours after its first operation', async (t) => {
  const { app } = await setUp(t);
  const transaction = valueOf(app.client.begin());
  const pass = (...hours: number[]): void =>
    hours.forEach((hour) => OpenTransaction.of(transaction)?.tick(performance.now() + hour * 3_600_000));
  pass(0, 60);
  t.deepEqual(await app.trySend('timeout', ['output'], transaction), ['done']);
  await app.send('timeout', 'input');
  const receiver = await app.open('timeout');
  await receiver.take(1);
  receiver.settle(1, 'accepted', transaction);
  pass(0, 23);
  t.deepEqual(await receiver.drain(), []);
  pass(24);
  t.deepEqual(await receiver.drain(), ['input#2']);
  t.is(codeOf(await transaction.commit()), 'TRANSACTION_INVALID');
});

test.serial('a durable subscription keeps its backlog until it is changed or unsubscribed', async (t) => {
  const { app, front, flotilla } = await setUp(t);
  const options = { ...named('audit', 'durable'), selector: "text <> 'skipped'" };
  const name = { name: 'audit', isGlobal: false };
  await app.send('/topic/a.b', 'old');
  const first = await front.connect('auditor');
  await first.open('/topic/a.b', options);
  const duplicates = [
    first.tryOpen('/topic/a.b', options),
    first.client.unsubscribe(name),
    front.tryConnect('auditor'),
  ];
  for (const outcome of await Promise.all(duplicates)) t.is(codeOf(outcome), 'RESOURCE_LOCKED');
  valueOf(await first.client.close('released'));
  await app.send('/topic/a.b', 'skipped', 'kept');
  t.is(codeOf(await app.client.unsubscribe(name)), 'GROUP_NOT_FOUND', 'the name belongs to the client id');
  const second = await front.connect('auditor');
  t.deepEqual(valueOf(await second.client.findSubscription(name)), {
    destination: { kind: 'topic', name: 'a.b' },
    ...options,
  });
  t.is(
    codeOf(await second.tryOpen('/topic/a.b', { ...named('other', 'both'), noLocal: true })),
    'UNSUPPORTED',
  );
  t.is(
    codeOf(
      await second.tryOpen('/topic/a.b', { subscription: { ...name, isDurable: true, isShared: true } }),
    ),
    'RESOURCE_LOCKED',
  );
  const resumed = await second.open('/topic/a.b', options);
  t.deepEqual(await resumed.drain(), ['kept']);
  await resumed.consumer.close('released');
  const changed = await second.open('/topic/a.b', named('audit', 'durable'));
  t.deepEqual(await changed.drain(), []);
  t.is(await groupsOf(flotilla, 'audit'), 1);
  await changed.consumer.close('released');
  valueOf(await second.client.unsubscribe(name));
  t.is(await groupsOf(flotilla, 'audit'), 0);
  t.is(valueOf(await second.client.findSubscription(name)), undefined);
});

test.serial('a redrive reaches only the subscription that rejected the message', async (t) => {
  const { front, flotilla } = await setUp(t);
  const app = await front.connect('shop');
  const mail = await app.open('/topic/sales', named('mail', 'durable'));
  const others = [
    await app.open('/topic/sales'),
    await app.open('/topic/sales', named('billing', 'durable')),
  ];
  await app.send('/topic/sales', 'a');
  await mail.take(1);
  mail.settle(1, 'rejected');
  const pending = async () =>
    (await flotilla.admin.deadLetters()).find(({ group, left }) => group.startsWith('jms-mail-') && left > 0);
  await within(waitMs, async () => (await pending()) !== undefined, 'a dead letter');
  await flotilla.admin.redrive({ group: (await pending())?.group ?? '' });
  t.deepEqual(await mail.take(1), ['a']);
  for (const other of others) t.deepEqual(await other.drain(), ['a']);
});

for (const kind of ['shared', 'both'] as const)
  test.serial(
    `a shared subscription divides its messages, and ${kind === 'both' ? 'outlives' : 'ends with'} its consumers`,
    async (t) => {
      const { app, gateway, flotilla } = await setUp(t);
      const remote = await new Front(t, gateway).connect();
      const options = named(kind, kind);
      const [one, two] = await Promise.all([
        app.open('/topic/jobs', options),
        remote.open('/topic/jobs', options),
      ]);
      await app.send('/topic/jobs', 'a', 'b');
      t.deepEqual([await one.take(1), await two.drain()], [['a'], ['b']]);
      await one.consumer.close('released');
      t.is(codeOf(await app.tryOpen('/topic/jobs', { ...options, selector: 'a = 1' })), 'RESOURCE_LOCKED');
      t.deepEqual(await two.drain(), ['a']);
      await two.consumer.close('released');
      t.is(await groupsOf(flotilla, kind), kind === 'both' ? 1 : 0);
      t.deepEqual(await (await app.open('/topic/jobs', options)).drain(), kind === 'both' ? ['a', 'b'] : []);
    },
  );

test.serial('any consumer can reply to a temporary queue, and only its connection reads it', async (t) => {
  const { app, front, flotilla } = await setUp(t);
  await flotilla.admin.users.set({ name: 'guest', secretKey: root.secretKey });
  const stranger = await front.connect('stranger', 'guest');
  t.is(codeOf(await stranger.client.createTemporary('queue')), 'FORBIDDEN');
  const foreign = valueOf(await app.client.createTemporary('queue'));
  t.deepEqual(await stranger.trySend(foreign.name, ['x']), ['FORBIDDEN']);
  await flotilla.admin.users.setRule('guest', {
    effect: 'allow',
    resource: 'topic',
    match: 'exact',
    name: 'requests',
    actions: ['sub'],
  });
  const [owner, server] = [await front.connect('owner', 'guest'), await front.connect('server', 'guest')];
  const queue = valueOf(await owner.client.createTemporary('queue'));
  const topic = valueOf(await owner.client.createTemporary('topic'));
  const subscribers = [await owner.open(`/topic/${topic.name}`), await owner.open(`/topic/${topic.name}`)];
  await server.send(topic.name, 'event');
  const transaction = valueOf(server.client.begin());
  await server.trySend(queue.name, ['a', 'b'], transaction);
  valueOf(await transaction.commit());
  t.is(codeOf(await app.tryOpen(queue.name)), 'FORBIDDEN');
  t.is(codeOf(await app.client.deleteTemporary(queue)), 'FORBIDDEN');
  t.deepEqual(await owner.browse(queue.name), ['a', 'b']);
  const selective = await owner.open(queue.name, { selector: "text = 'b'" });
  t.deepEqual(await selective.drain(), ['b']);
  await selective.consumer.close('failed');
  t.deepEqual(await (await owner.open(queue.name)).drain(), ['a', 'b#2']);
  for (const subscriber of subscribers) t.deepEqual(await subscriber.drain(), ['event']);
  valueOf(await owner.client.deleteTemporary(topic));
  t.is(codeOf(await server.client.openProducer(topic)), 'TOPIC_NOT_FOUND');
  await flotilla.admin.users.delete('guest');
  t.deepEqual(await server.trySend(queue.name, ['c']), ['UNAUTHORIZED']);
  await owner.client.close('released');
  t.deepEqual(await app.trySend(queue.name, ['d']), ['TOPIC_NOT_FOUND']);
});

test.serial('every use of a destination needs its right, also after a rule changes', async (t) => {
  const { app, front, flotilla } = await setUp(t);
  const { users } = flotilla.admin;
  await users.set({ name: 'eve', secretKey: root.secretKey });
  const rule = {
    effect: 'allow',
    match: 'prefix',
    resource: 'topic',
    name: 'public',
    actions: ['pub', 'sub'],
  } as const;
  await users.setRule('eve', rule);
  await users.setRule('eve', { ...rule, resource: 'group', name: 'jms-kept-', actions: ['sub'] });
  await app.send('public', 'm');
  await (await app.open('/topic/secret', named('kept', 'both'))).consumer.close('released');
  const eve = await front.connect('eve', 'eve');
  const attempts = [
    eve.client.openProducer({ kind: 'topic', name: 'secret' }),
    eve.client.openProducer({ kind: 'topic', name: 'public-missing' }),
    eve.tryOpen('/topic/secret'),
    eve.tryOpen('public'),
    eve.tryOpen('public', { isBrowser: true }),
    eve.tryOpen('/topic/public', named('other', 'both')),
    eve.tryOpen('/topic/public', named('kept', 'both')),
    eve.client.unsubscribe({ name: 'kept', isGlobal: true }),
  ];
  t.deepEqual(
    (await Promise.all(attempts)).map(codeOf),
    attempts.map(() => 'FORBIDDEN'),
  );
  const { consumer, seen } = await eve.open('/topic/public');
  consumer.setCredit(1);
  await users.setRule('eve', { ...rule, effect: 'deny' });
  await app.send('public', 'hidden');
  await within(waitMs, () => seen.failures.length > 0, 'the refusal');
  t.deepEqual([seen.failures.map(codeOf), seen.messages], [['FORBIDDEN'], []]);
});
