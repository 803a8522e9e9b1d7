import test from 'ava';
import type { Code__Output } from '../../src/proto/gen/apache/rocketmq/v2/Code.ts';
import { places, sharedCluster } from '../support/raw/cluster.ts';
import { message } from '../support/messages.ts';
import { sendAll } from './cases.ts';
import { bodiesOf, sharedOfficial } from '../support/official/client.ts';

const raw = sharedCluster();
const official = sharedOfficial();
const body = Buffer.from('m');
/** Nobody listens there. */
const nowhere = '127.0.0.1:1';

for (const place of places)
  test(`client/producer init: a producer with a topic starts and sends at the ${place}`, async (t) => {
    const topic = await raw().topic(`producer-${place}`);
    const producer = await official().producer(await raw().address(place), [topic]);
    t.is((await official().send(producer, { topic, body })).offset, 0);
    await official().call('shutdown', { client: producer });
    await t.throwsAsync(official().send(producer, { topic, body }), { message: /not running/ });
  });

test('client/producer init: an unknown topic makes the start fail', async (t) => {
  await t.throwsAsync(official().producer(await raw().address('follower'), ['no-such-topic']), {
    message: /NotFoundException.*no-such-topic/s,
  });
});

// This client starts if one topic has a route. Others, such as the Java client, require all routes.
test('client/producer init: the error names the unknown one of several topics', async (t) => {
  const topic = await raw().topic('known');
  await t.throwsAsync(official().producer(await raw().address('leader'), ['no-such-topic', topic]), {
    message: /NotFoundException/,
  });
  const client = await raw().client(t, 'namesrv');
  const codes: (Code__Output | undefined)[] = [];
  for (const name of [topic, 'no-such-topic'])
    codes.push((await client.call('QueryRoute', { topic: { name } })).status?.code);
  t.deepEqual(codes, ['OK', 'TOPIC_NOT_FOUND']);
  // The server still responds to this producer's settings, because some clients send them first.
  const telemetry = client.telemetry();
  telemetry.send({
    settings: {
      clientType: 'PRODUCER',
      publishing: { topics: [{ name: topic }, { name: 'no-such-topic' }] },
    },
  });
  t.is((await telemetry.next()).status?.code, 'OK');
  telemetry.end();
});

test('client/producer init: a producer without topics starts, and sends to a topic of its choice', async (t) => {
  const topic = await raw().topic('undeclared');
  const producer = await official().producer(await raw().address('follower'), []);
  t.is((await official().send(producer, { topic, body })).offset, 0);
  await t.throwsAsync(official().send(producer, { topic: 'no-such-topic', body }), {
    message: /NotFoundException/,
  });
});

// Declare no topics, because with several this client can miss settings that arrive before it starts waiting.
test('client/producer init: one producer sends to topics of several kinds', async (t) => {
  const [normal, fifo, delay] = [
    await raw().topic('kind-normal'),
    await raw().topic('kind-fifo', { type: 'FIFO' }),
    await raw().topic('kind-delay', { type: 'DELAY' }),
  ];
  const producer = await official().producer(await raw().address('namesrv'), []);
  const at = new Date(Date.now() + 60_000);
  t.is((await official().send(producer, { topic: normal, body })).recallHandle, '');
  t.is((await official().send(producer, { topic: fifo, messageGroup: 'g', body })).recallHandle, '');
  t.not((await official().send(producer, { topic: delay, deliveryTimestamp: at, body })).recallHandle, '');
  // The route contains the type of a topic, so the client itself refuses other messages.
  await t.throwsAsync(official().send(producer, { topic: normal, messageGroup: 'g', body }), {
    message: /message type not match/,
  });
});

test('client/producer init: an unresponsive address makes the start fail', async (t) => {
  await t.throwsAsync(official().producer(nowhere, ['orders']), {
    message: /Startup the rocketmq client failed/,
  });
});

test('client/producer init: an empty address fails in the client', async (t) => {
  await t.throwsAsync(official().producer('', ['orders']), { message: /endpoints is required/ });
});

test('client/producer init: illegal topic names make the start fail', async (t) => {
  const endpoints = await raw().address('leader');
  const start = (topic: string): Promise<unknown> =>
    t.throwsAsync(official().producer(endpoints, [topic]), { message: /BadRequestException.*topic name/s });
  await Promise.all(['or ders', 't'.repeat(128), 'TBW102'].map(start));
});

test('client/producer init: with 1 attempt a refused send is tried once', async (t) => {
  const topic = await raw().topic('one-attempt', { permission: 'READ' });
  const producer = await official().producer(await raw().address('leader'), [topic], 1);
  await t.throwsAsync(official().send(producer, { topic, body }));
});

for (const kind of ['push', 'simple'] as const) {
  const start = async (
    endpoints: string,
    group: string,
    topic: string,
    filter: { expression?: string; kind?: 'tag' | 'sql' } = {},
  ): Promise<number> =>
    kind === 'push'
      ? official().push(endpoints, group, { topic, ...filter })
      : official().simple(endpoints, group, 1000, { topic, ...filter });

  for (const place of places)
    test(`client/${kind} consumer init: it starts and gets a message at the ${place}`, async (t) => {
      const topic = await raw().topic(`${kind}-${place}`);
      const consumer = await start(await raw().address(place), `starts-${kind}-${place}`, topic);
      await sendAll(await raw().client(t, 'leader'), [message(topic, { body })]);
      const seen =
        kind === 'push'
          ? await official().untilConsumed(consumer, 1)
          : await official().receive(consumer, 1, 10_000);
      t.deepEqual(bodiesOf(seen), ['m']);
    });

  test(`client/${kind} consumer init: the group DEFAULT_CONSUMER makes the start fail`, async (t) => {
    const topic = await raw().topic(`default-${kind}`);
    await t.throwsAsync(start(await raw().address('follower'), 'DEFAULT_CONSUMER', topic), {
      message: /BadRequestException.*reserved for the system/s,
    });
  });

  test(`client/${kind} consumer init: an SQL filter that does not parse makes the start fail`, async (t) => {
    const topic = await raw().topic(`filter-${kind}`);
    const filter = { expression: 'price >', kind: 'sql' } as const;
    await t.throwsAsync(start(await raw().address('leader'), `filter-${kind}`, topic, filter), {
      message: /BadRequestException.*illegal sql filter/s,
    });
  });

  test(`client/${kind} consumer init: an unknown topic makes the start fail`, async (t) => {
    const endpoints = await raw().address('follower');
    await t.throwsAsync(start(endpoints, 'some-group', 'no-such-topic'), {
      message: /NotFoundException.*no-such-topic/s,
    });
  });

  test(`client/${kind} consumer init: an unresponsive address makes the start fail`, async (t) => {
    await t.throwsAsync(start(nowhere, 'some-group', 'orders'), {
      message: /Startup the rocketmq client failed/,
    });
  });

  test(`client/${kind} consumer init: an empty address fails in the client`, async (t) => {
    await t.throwsAsync(start('', 'some-group', 'orders'), { message: /endpoints is required/ });
  });
}

interface ConsumerSettings {
  readonly group?: string;
  readonly type?: 'TAG' | 'SQL';
  readonly expression?: string;
}
/** Invalid consumer settings and the codes with which they are refused. */
const badSettings: Readonly<Record<string, readonly [Code__Output, ConsumerSettings]>> = {
  'the group DEFAULT_CONSUMER': ['ILLEGAL_CONSUMER_GROUP', { group: 'DEFAULT_CONSUMER' }],
  'no group': ['ILLEGAL_CONSUMER_GROUP', { group: '' }],
  'a group of 121 characters': ['ILLEGAL_CONSUMER_GROUP', { group: 'g'.repeat(121) }],
  'a group with a blank': ['ILLEGAL_CONSUMER_GROUP', { group: 'some group' }],
  'an SQL filter that does not parse': ['ILLEGAL_FILTER_EXPRESSION', { type: 'SQL', expression: 'a >' }],
  'an empty SQL filter': ['ILLEGAL_FILTER_EXPRESSION', { type: 'SQL', expression: '' }],
};
for (const clientType of ['PUSH_CONSUMER', 'SIMPLE_CONSUMER'] as const)
  for (const [title, [code, { group = 'g', type = 'TAG', expression = '*' }]] of Object.entries(badSettings))
    test(`client/${clientType.split('_')[0]?.toLowerCase()} consumer init: ${title} is refused`, async (t) => {
      const client = await raw().client(t, 'follower');
      const telemetry = client.telemetry();
      const subscriptions = [{ topic: { name: 'orders' }, expression: { type, expression } }];
      telemetry.send({ settings: { clientType, subscription: { group: { name: group }, subscriptions } } });
      t.is((await telemetry.next()).status?.code, code);
      await telemetry.ended;
      const filterExpression = { type, expression };
      const receive = await client
        .receive({
          group: { name: group },
          messageQueue: { topic: { name: 'orders' } },
          batchSize: 1,
          invisibleDuration: { seconds: 10 },
          filterExpression,
        })
        .done();
      t.is(receive.code, code);
    });
