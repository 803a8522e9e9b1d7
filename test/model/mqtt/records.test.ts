import { isDeepStrictEqual } from 'node:util';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { Writer } from '../../../src/bytes/bytes.ts';
import { checkPack } from '../../../src/gateway/validate/check-pack.ts';
import { prepareEncoded } from '../../../src/gateway/validate/prepare-encoded.ts';
import { MessageFields } from '../../../src/model/message/decode-message.ts';
import { encodeMessage, type OutgoingMessage } from '../../../src/model/message/encode-message.ts';
import { messageTag } from '../../../src/model/message/fields.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import { isPack } from '../../../src/model/message/pack/layout.ts';
import type { PublishedMessage } from '../../../src/model/mqtt/message.ts';
import { MqttRecords, readMqttMessages } from '../../../src/model/mqtt/records.ts';
import { PackedRecords } from '../../../src/store/messages/packed-records.ts';

const none = Buffer.alloc(0);
const text = (value: string): Buffer =>
  Buffer.concat([Buffer.of(value.length >>> 8, value.length & 0xff), Buffer.from(value)]);
const user = (name: string, value: string): Buffer =>
  Buffer.concat([Buffer.of(0x26), text(name), text(value)]);
const contentType = Buffer.concat([Buffer.of(3), text('text/plain')]);
const plain: PublishedMessage = {
  name: 'site/7',
  payload: Buffer.from('on'),
  qos: 1,
  retain: false,
  properties: none,
  expirySeconds: undefined,
  sender: '',
};

function stored(messages: readonly PublishedMessage[], builder = new MqttRecords('mqtt')): Buffer[] {
  for (const message of messages) builder.add(message);
  return builder.take().map((encoded) => prepareEncoded(encoded, 0).records);
}

function singles(records: readonly Buffer[]): Buffer[] {
  return records.flatMap((record) => {
    if (!isPack(record)) return [record];
    const pack = new PackedRecords(record);
    return Array.from({ length: pack.count }, (_, index) => pack.record(index));
  });
}

const read = (records: readonly Buffer[]): PublishedMessage[] =>
  records.flatMap(readMqttMessages).map(({ offset: _offset, storedMs: _storedMs, ...message }) => message);

function produced(fields: Partial<OutgoingMessage>, envelope?: Buffer): PublishedMessage[] {
  const head = encodeMessage({ topic: 'mqtt', id: 'A', body: 'on', bornMs: 1, keys: ['site/7'], ...fields });
  const tail = envelope === undefined ? none : new Writer().varint(messageTag.mqtt).bytes(envelope).finish();
  return read([prepareEncoded({ message: Buffer.concat([head, tail]) }, 0).records]);
}

test('messages are read back unchanged and in order, from packs and from single records', (t) => {
  const properties = Buffer.concat([user('a', '1'), Buffer.of(1, 1, 9, 0, 1, 0), contentType, user('a', '')]);
  const messages: PublishedMessage[] = [
    { ...plain, qos: 0, sender: 'é' },
    { ...plain, qos: 2, retain: true, payload: none, expirySeconds: 0, properties },
    { ...plain, payload: Buffer.alloc(4 << 20, 1), expirySeconds: 0xffff_ffff, properties },
    ...['/a', ' /a', 'a|b/c'].map((name) => ({ ...plain, name })),
    ...[200_000, 520_000, 520_000].map((bytes) => ({ ...plain, payload: Buffer.alloc(bytes, 2) })),
  ];
  const records = stored(messages);
  t.deepEqual(records.map(isPack), [true, false, true, true]);
  t.true(isDeepStrictEqual(read(records), messages));
  t.true(isDeepStrictEqual(read(singles(records)), messages));
});

test('message ids are unique across batches', (t) => {
  const builder = new MqttRecords('mqtt');
  const batch = [plain, { ...plain, payload: Buffer.alloc(1 << 20) }, plain, plain];
  const records = singles([...stored(batch, builder), ...stored(batch, builder)]);
  t.is(new Set(records.map((record) => messageView.messageId(record, 0))).size, 8);
});

test('other consumers see the key, the tag and the properties that Flotilla can hold', (t) => {
  const odd = [
    user('a', '1'),
    user('KEYS', 'x'),
    user('b', '\n'),
    user('c', 'x'.repeat(20_000)),
    user('a', '2'),
  ];
  const many = Array.from({ length: 200 }, (_, index) => user(`p${index}`, 'v'));
  const messages = [[...odd, contentType], many].map((parts) => ({
    ...plain,
    properties: Buffer.concat(parts),
  }));
  const records = singles(stored(messages));
  const [first, second] = records.map((record) => new MessageFields(messageView.message(record, 0)));
  t.like(first, { keys: ['site/7'], tag: 'site' });
  t.deepEqual(first?.properties, { a: '2', contentType: 'text/plain' });
  t.is(Object.keys(second?.properties ?? {}).length, 128);
  t.deepEqual(read(records), messages);
});

test('a producer still cannot send an empty body', (t) => {
  const [pack = none] = stored([{ ...plain, payload: none }]);
  t.throws(() => checkPack(pack, 0), { message: 'the body is empty' });
});

test("a producer's message has QoS 1, its first key as the name, and a decompressed payload", (t) => {
  const properties = { a: '1', contentType: 'text/plain' };
  t.deepEqual(produced({ keys: ['site/7', 'b'], properties, body: gzipSync('on'), isCompressed: true }), [
    { ...plain, properties: Buffer.concat([user('a', '1'), contentType]) },
  ]);
  t.deepEqual(produced({ isCompressed: true }), [plain]);
  for (const keys of [[], ['a/#'], ['$SYS/a']]) t.deepEqual(produced({ keys }), []);
});

test('a malformed envelope is ignored', (t) => {
  t.deepEqual(produced({}, Buffer.of(2, 0, 1, 1)), [{ ...plain, qos: 2, properties: Buffer.of(1, 1) }]);
  const properties = [
    [0x23, 0, 1],
    [0x0b, 1],
    [1, 2],
    [1],
    [1, 0, 1, 0],
    [3, 0, 2, 65],
    [3, 0, 1, 0xff],
    [3, 0, 1, 0],
    [8, 0, 1, 35],
    [0x26, 0, 0],
  ];
  for (const bytes of [[], [3, 0], [16, 0], [8, 0], [2, 5, 65], ...properties.map((each) => [2, 0, ...each])])
    t.deepEqual(produced({}, Buffer.from(bytes)), [plain], bytes.join());
});
