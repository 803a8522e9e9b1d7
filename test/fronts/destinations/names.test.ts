import test from 'ava';
import { within } from '../../support/wait.ts';
import { Front, named, numbered, sharedGateway, valueOf, waitMs } from './support.ts';

const setUp = sharedGateway();

test.serial('queues with ordinary names keep their own messages and dead letters', async (t) => {
  const { app } = await setUp(t);
  const names = ['orders/eu', 'orders:eu', 'ann@shop #1', '订单'.repeat(40), `${'订单'.repeat(40)}2`];
  names.push('50%off', '100%', '%x', 'a%b%c');
  for (const name of names) await app.send(`queue://${name}`, name);
  for (const name of names) {
    const [receiver, dead] = [await app.open(`/amq/queue/${name}`), await app.open(`%DLQ%queue-${name}`)];
    t.deepEqual(await receiver.drain(), [name]);
    receiver.settle(1, 'rejected');
    t.deepEqual(await dead.take(1), [name]);
  }
});

test.serial('a queue and a topic with the same name share only the messages without a kind', async (t) => {
  const { app, gateway, flotilla } = await setUp(t);
  const subscribers = [
    await app.open('topic://alerts'),
    await app.open('topic://alerts', named('all', 'durable')),
    await app.open('topic://alerts', { selector: "text <> ''", ...named('some', 'shared') }),
  ];
  await Promise.all([
    app.send('queue://alerts', 'queue'),
    app.send('topic://alerts', 'topic'),
    app.send('alerts', 'bare'),
  ]);
  await (
    await new Front(t, gateway, { separateQueuesAndTopics: false }).connect()
  ).send('topic://alerts', 'shared');
  for (const subscriber of subscribers) t.deepEqual(await subscriber.drain(), ['topic', 'bare', 'shared']);
  t.deepEqual(await app.browse('alerts'), ['queue', 'topic', 'bare', 'shared']);
  t.deepEqual(await app.browse('queue://alerts'), ['queue', 'bare', 'shared']);
  const queue = await app.open('queue://alerts');
  t.deepEqual(await queue.drain(), ['queue', 'bare', 'shared']);
  queue.settle(3, 'accepted');
  await within(
    waitMs,
    async () => (await flotilla.admin.group('queue-alerts')).queues[0]?.lag === 0,
    'the queue is empty',
  );
});

test.serial(
  "a queue consumer finds its message behind more of the topic's messages than a selector searches",
  async (t) => {
    const { app } = await setUp(t);
    for (const [name, selector] of [
      ['busy', ''],
      ['selected', "text = 'wanted'"],
    ]) {
      await app.send(`topic://${name}`, ...numbered(10_500));
      await app.send(`queue://${name}`, 'wanted');
      t.deepEqual(await (await app.open(`queue://${name}`, { selector })).drain(1), ['wanted']);
    }
  },
);

test.serial("a subscription's dead letter can be read as a queue", async (t) => {
  const { app, flotilla } = await setUp(t);
  const subscriber = await app.open('topic://failing', named('failing', 'durable'));
  await app.send('topic://failing', 'm');
  await subscriber.take(1);
  subscriber.settle(1, 'rejected');
  valueOf(await subscriber.consumer.flush());
  const found = (await flotilla.admin.groups()).find(({ group }) => group.startsWith('jms-failing-'));
  t.deepEqual(await (await app.open(`queue://%DLQ%${found?.group}`)).take(1), ['m']);
});

test.serial(
  'noLocal omits what any connection with the client id sent, and changing it replaces the subscription',
  async (t) => {
    const { app, front } = await setUp(t);
    const [address, durable] = ['topic://chat/room 1', named('chat', 'durable')];
    const first = await front.connect('ann');
    await first.open(address, { noLocal: true, ...durable });
    await first.send(address, 'own');
    await first.client.close('released');
    await app.send(address, 'other');
    const second = await front.connect('ann');
    await second.send(address, 'own again');
    t.like(valueOf(await second.client.findSubscription({ name: 'chat', isGlobal: false })), {
      destination: { name: 'chat/room 1' },
      noLocal: true,
    });
    const resumed = await second.open(address, { noLocal: true, ...durable });
    t.deepEqual(await resumed.drain(), ['other']);
    await resumed.consumer.close('released');
    const replaced = await second.open(address, durable);
    await second.send(address, 'new');
    t.deepEqual(await replaced.drain(), ['new']);
  },
);

test.serial("a virtual topic's queue is refused, unless it exists as an ordinary queue", async (t) => {
  const { app, flotilla } = await setUp(t);
  const address = 'queue://Consumer.A.VirtualTopic.o';
  await app.send('topic://VirtualTopic.o', 'published');
  t.like(await app.tryOpen(address), { code: 'UNSUPPORTED' });
  t.deepEqual(await app.trySend(address, ['refused']), ['UNSUPPORTED']);
  await flotilla.admin.createTopic({ name: 'Consumer|A|VirtualTopic|o', type: 'MIXED', queues: 1 });
  await app.send(address, 'direct');
  t.deepEqual(await (await app.open(address)).take(1), ['direct']);
});
