import test from 'ava';
import type { Message } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { sharedCluster } from '../support/raw/cluster.ts';
import { message } from '../support/messages.ts';
import { sendAll } from './cases.ts';
import { bodiesOf, sharedOfficial } from '../support/official/client.ts';

const raw = sharedCluster();
const official = sharedOfficial();

/** A message to send. Its index is its body. */
interface Sent {
  readonly tag?: string;
  readonly properties?: Readonly<Record<string, string>>;
}
/** Each case has a title, messages, a filter and the indexes that pass. */
type Case = readonly [title: string, sent: readonly Sent[], expression: string, wanted: readonly number[]];

const tags = (...all: readonly string[]): Sent[] => all.map((tag) => ({ tag }));
const long = 'x'.repeat(10 * 1024);
const tagCases: readonly Case[] = [
  ['two tags, a||b', tags('a', 'b', 'c'), 'a||b', [0, 1]],
  ['one of two subscribed tags is sent', tags('a', 'a', 'c'), 'a||b', [0, 1]],
  ['every message, *', [...tags('a', 'b'), {}], '*', [0, 1, 2]],
  ['one tag', tags('a', 'b', 'a'), 'a', [0, 2]],
  ['another tag, nothing comes', tags('a', 'a'), 'b', []],
  ['a tag of 10 KiB', tags(long, 'x'), long, [0]],
  ['blanks around the tags', tags('a', 'b', 'c'), ' a ||  b ', [0, 1]],
  ['the tag * with the subscription *', tags('*', 'a'), '*', [0, 1]],
  ['separators without tags, a||||b', tags('a', 'b', 'c'), 'a||||b', [0, 1]],
  ['tags of one hash, BB and Aa', tags('Aa', 'BB', 'Aa'), 'BB', [1]],
  ['case of letters', tags('TAG', 'tag', 'Tag'), 'tag', [1]],
];

const products: readonly Sent[] = [
  { properties: { price: '5', regionId: 'hz' } },
  { properties: { price: '10', regionId: 'hz' } },
  { properties: { price: '21' } },
  { tag: 'sale', properties: { price: '100', regionId: 'sh', product: 'MQ' } },
  { properties: { price: '101', regionId: 'sh' } },
  {},
];
const all = [0, 1, 2, 3, 4, 5];
const sqlCases: readonly Case[] = [
  ['TRUE', products, 'TRUE', all],
  ['price>20', products, 'price>20', [2, 3, 4]],
  ['BETWEEN and IS NOT NUll', products, '(price BETWEEN 10 AND 100) AND regionId IS NOT NUll', [1, 3]],
  ['an attribute that no message has', products, "color = 'red'", []],
];
const orderedSqlCases: readonly Case[] = [
  ['TRUE', products, 'TRUE', all],
  ['price>20', products, 'price>20', [2, 3, 4]],
  ["product = 'MQ'", products, "product = 'MQ'", [3]],
];

const messageOf = (topic: string, { tag, properties = {} }: Sent, body: string): Message =>
  message(topic, {
    body: Buffer.from(body),
    userProperties: { ...properties },
    systemProperties: {
      ...(tag === undefined ? {} : { tag }),
      ...(topic.startsWith('fifo') ? { messageType: 'FIFO', messageGroup: 'g' } : {}),
    },
  });

/** Subscribes with the official client, and checks that it receives the expected messages and no others. */
function filters(area: string, kind: 'tag' | 'sql', isFifo: boolean, cases: readonly Case[]): void {
  for (const [at, [title, sent, expression, wanted]] of cases.entries())
    test(`filter/${area}: ${title}`, async (t) => {
      const topic = await raw().topic(`${isFifo ? 'fifo-' : ''}${kind}-${at}`, {
        type: isFifo ? 'FIFO' : 'NORMAL',
        queues: 2,
      });
      const endpoints = await raw().address('follower');
      const subscription = { topic, expression, kind };
      const consumer = await official().simple(endpoints, `${topic}-readers`, 1500, subscription);
      await sendAll(
        await raw().client(t, 'follower'),
        sent.map((each, place) => messageOf(topic, each, String(place))),
      );
      const got: string[] = [];
      for (let some = null; some === null || some.length > 0;) {
        some = await official().receive(consumer, 32, 30_000);
        for (const seen of some) await official().ack(consumer, seen);
        got.push(...bodiesOf(some));
      }
      t.deepEqual(isFifo ? got : got.sort(), wanted.map(String));
    });
}
filters('tag', 'tag', false, tagCases);
filters('sql', 'sql', false, sqlCases);
filters('sql with message groups', 'sql', true, orderedSqlCases);

test('filter/tag: a tag with | is refused on send', async (t) => {
  const topic = await raw().topic('bar');
  const producer = await official().producer(await raw().address('follower'), [topic]);
  await t.throwsAsync(official().send(producer, { topic, tag: 'a|b', body: Buffer.from('m') }), {
    message: /BadRequestException.*tag/,
  });
});

test('filter/tag: a blank tag is refused on send', async (t) => {
  const topic = await raw().topic('blank');
  const producer = await official().producer(await raw().address('follower'), [topic]);
  await t.throwsAsync(official().send(producer, { topic, tag: '  ', body: Buffer.from('m') }), {
    message: /BadRequestException.*tag/,
  });
});
