import test from 'ava';
import { rawRequest } from '../../../src/classic-client/request.ts';
import { getConsumerConnections, getConsumeStats } from '../../../src/classic-client/requests/admin.ts';
import { pullMessages } from '../../../src/classic-client/requests/consume.ts';
import { heartbeat, listConsumers } from '../../../src/classic-client/requests/membership.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../../src/classic-client/requests/routes.ts';
import { TagFilter } from '../../../src/model/filter/tag-filter.ts';
import { tagHash } from '../../../src/model/message/message-record.ts';
import { propertiesOf, startBroker } from './support.ts';

const { flotilla, peer } = await startBroker();
const { call } = peer();
const queue = { topic: 'ready', queueId: 0 };

test.serial(
  'tools rebalance with their system groups and query them, which creates no consumer group',
  async (t) => {
    for (const groupName of ['TOOLS_CONSUMER', '__MONITOR_CONSUMER']) {
      await call(heartbeat('tool', { consumers: [{ groupName, subscriptions: [{ topic: queue.topic }] }] }));
      t.deepEqual(await call(listConsumers(groupName)), ['tool']);
      await call(pullMessages(groupName, queue, { offset: 0, commitOffset: 0 }));
    }
    for (const group of ['TOOLS_CONSUMER', 'CID_RMQ_SYS_TRANS']) {
      t.truthy(await call(getRoute(`%RETRY%${group}`)));
      t.deepEqual(await call(getConsumeStats(group)), []);
      t.is(await call(getConsumerConnections(group)), undefined);
    }
    t.deepEqual(await flotilla.admin.groups(), []);
  },
);

test.serial('a refused mqadmin command names the Flotilla command to use', async (t) => {
  t.regex((await call(rawRequest(3001, {}))).remark, /use flotilla user set/);
  t.regex((await call(rawRequest(9999, {}))).remark, /compatibility\.md/);
});

test.serial('a tag filter ignores the whitespace around a tag', async (t) => {
  const tags = ['paid ', '\u3000paid  ', 'paid\r\n', 'pa id'];
  for (const tag of tags)
    await call(
      sendMessage({ producerGroup: 'p', ...queue }, { body: Buffer.from('x'), properties: [['TAGS', tag]] }),
    );
  const pulled = async (expression: string): Promise<unknown[]> =>
    (await call(pullMessages('g', queue, { offset: 0, expression }))).messages.map(
      (one) => propertiesOf(one)['TAGS'],
    );
  t.deepEqual(await pulled('paid'), ['paid', 'paid', 'paid']);
  t.deepEqual(await pulled('*'), tags);
  for (const [filter, count] of [
    ['paid ', 3],
    [{ sql: "TAGS = 'paid '" }, 1],
  ] as const) {
    const read: unknown[] = [];
    for await (const { tag } of flotilla.reader(queue.topic, { filter })) read.push(tag);
    t.deepEqual(read, tags.slice(0, count));
  }
  t.true(
    new TagFilter(new Set(['paid'])).mayMatch(tagHash('paid ')),
    'older releases hashed the tag as it was sent',
  );
});
