import test from 'ava';
import { DecodeError, Writer } from '../../../src/bytes/bytes.ts';
import { Views } from '../../../src/bytes/views.ts';
import type { Message } from '../../../src/client/index.ts';
import { PlainMessage } from '../../../src/client/messages/plain-message.ts';
import { MessageRun } from '../../../src/client/wire/message-run.ts';
import { MessageFields } from '../../../src/model/message/decode-message.ts';
import { messageTag } from '../../../src/model/message/fields.ts';
import { PackWriter, type PackedMessage } from '../../../src/model/message/pack/pack-writer.ts';

const bornMs = 1_790_000_000_123;

/** Packs the messages, and decodes them from the middle of a larger buffer, as if the pack were part of a response. */
function roundTrip(messages: readonly PackedMessage[]): readonly Message[] {
  const writer = new PackWriter({ producer: Buffer.alloc(12), firstNumber: 0, bornMs, topic: 'orders' });
  for (const message of messages) writer.append(message);
  const pack = Buffer.concat([Buffer.alloc(3), writer.finish()]).subarray(3);
  const lease = { handle: '', attempt: 1, maxAttempts: 1, retryDelayMs: 0 };
  const deliveryBatch = new MessageRun({ ...lease, queueId: 0, queueOffset: 0, pack, singles: [] });
  return messages.map((_, index) => {
    const fields = deliveryBatch.fields(index);
    return new PlainMessage('orders', { deliveryBatch, index, fields }, fields.body(), fields.body());
  });
}

test('packed messages keep their fields at every size of a length prefix', (t) => {
  const sent = [0, 1, 120, 127, 128, 16_383, 16_384].flatMap((length) => {
    const [body, text] = [Buffer.alloc(length, length), 'k'.repeat(length)];
    return [
      { body, tag: undefined, keys: [], properties: {} },
      { body, tag: `tag-${length % 2}`, keys: [text, 'ü'], properties: { name: text } },
    ];
  });
  t.deepEqual(
    roundTrip(sent).map(({ body, tag, keys, properties }) => ({ body, tag, keys, properties })),
    sent,
  );
});

test('the messages of a pack are plain data and share no mutable object', (t) => {
  const [first, second] = roundTrip([{ body: 'one' }, { body: 'two' }]);
  t.deepEqual(Object.assign({}, second), {
    topic: 'orders',
    id: `01${'1'.padStart(32, '0')}`,
    value: Buffer.from('two'),
    tag: undefined,
    keys: [],
    properties: {},
    messageGroup: undefined,
    priority: undefined,
    traceContext: undefined,
    bornAt: new Date(bornMs),
    queueId: 0,
    offset: 1,
    body: Buffer.from('two'),
  });
  t.is(Object.getPrototypeOf(second?.body), Buffer.prototype);
  for (const name of ['keys', 'properties', 'bornAt'] as const) t.not(first?.[name], second?.[name]);
});

test('a message that starts with its body is still parsed to its end', (t) => {
  for (const length of [5, 200]) {
    const body = Buffer.alloc(length, 1);
    const writer = new Writer().u8(messageTag.body).bytes(body);
    const bodyEnd = writer.length;
    const bytes = writer.varint(messageTag.classic).string('more').finish();
    const parse = (end: number): MessageFields => new MessageFields(bytes, 0, end, new Views(bytes));
    t.like(parse(bytes.length), { rawBody: body, classic: Buffer.from('more') });
    t.throws(() => parse(bodyEnd - 1), { instanceOf: DecodeError });
  }
});
