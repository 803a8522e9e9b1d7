import assert from 'node:assert/strict';
import test from 'ava';
import { checkPack } from '../../../src/gateway/validate/check-pack.ts';
import { prepareRequest } from '../../../src/gateway/validate/prepare.ts';
import { Rejected } from '../../../src/gateway/validate/rejected.ts';
import { Writer } from '../../../src/bytes/bytes.ts';
import { packColumn, packCrc, packParts, packRecord } from '../../../src/model/message/pack/layout.ts';
import { PackWriter, type PackedMessage } from '../../../src/model/message/pack/pack-writer.ts';
import { PackedRecords } from '../../../src/store/messages/packed-records.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import * as fc from '../../support/fast-check.ts';

const nowMs = 1_790_000_000_123;
const producer = Buffer.from('0123456789ab');

function packOf(topic: string, messages: readonly PackedMessage[]): Buffer {
  const writer = new PackWriter({ producer, firstNumber: 0xffff_fffe, bornMs: nowMs - 5, topic });
  for (const message of messages) writer.append(message);
  return writer.finish();
}

/** A SendMessageRequest with this message. */
const requestOf = (message: Buffer): Buffer => new Writer().varint(0x0a).bytes(message).finish();

const text = fc.constantFrom('a', 'größe', 'two words', '中🚀');
const messages: fc.Arbitrary<PackedMessage[]> = fc.array(
  fc.record(
    {
      body: fc.uint8Array({ minLength: 1, maxLength: 300 }),
      tag: text,
      keys: fc.array(text, { maxLength: 3 }),
      properties: fc.dictionary(fc.constantFrom('city', 'país', 'x'), fc.string({ unit: text })),
    },
    { requiredKeys: ['body'] },
  ),
  { minLength: 1, maxLength: 40 },
);

test('each message of a pack is the record that it would have if it was sent alone', (t) => {
  fc.assert(
    fc.property(fc.constantFrom('orders', 'tenant%orders', '%odd'), messages, (topic, wanted) => {
      const pack = packOf(topic, wanted);
      t.like(checkPack(pack, nowMs), { topic, count: wanted.length });
      messageView.assign(pack, 0, { queueId: 3, queueOffset: 2 ** 40, storeTimestampMs: nowMs });
      for (const index of wanted.keys()) {
        const record = new PackedRecords(pack).record(index);
        const alone = prepareRequest(requestOf(messageView.message(record, 0)), { namespace: '', nowMs });
        assert(alone.ok);
        messageView.assign(alone.records, 0, {
          queueId: 3,
          queueOffset: 2 ** 40 + index,
          storeTimestampMs: nowMs,
        });
        t.deepEqual(record, alone.records);
      }
    }),
    { numRuns: 200 },
  );
});

test('whatever bytes a producer puts into a pack, it is refused, or all of its messages can be read', (t) => {
  let taken = 0;
  const change = fc.record({ at: fc.nat(), byte: fc.nat(255) });
  fc.assert(
    fc.property(messages, fc.array(change, { minLength: 1, maxLength: 3 }), (wanted, changes) => {
      const pack = packOf('orders', wanted);
      for (const { at, byte } of changes) pack[packRecord.messageType + (at % (pack.length - 5))] = byte;
      pack.writeUInt32LE(packCrc(pack), packRecord.crc);
      try {
        checkPack(pack, nowMs);
      } catch (error) {
        if (!(error instanceof Rejected)) throw error;
        return;
      }
      taken += 1;
      messageView.assign(pack, 0, { queueId: 0, queueOffset: 0, storeTimestampMs: nowMs });
      for (let index = 0; index < pack.readUInt32LE(packRecord.count); index += 1) {
        const record = new PackedRecords(pack).record(index);
        const alone = prepareRequest(requestOf(messageView.message(record, 0)), { namespace: '', nowMs });
        assert(alone.ok);
      }
    }),
    { numRuns: 3000 },
  );
  t.true(taken > 0);
});

test('message ids wrap around with the sequence numbers of their producer', (t) => {
  const pack = packOf('orders', [{ body: producer }, { body: producer }, { body: producer }]);
  const ids = [0, 1, 2].map((index) => messageView.messageId(new PackedRecords(pack).record(index), 0));
  const prefix = `01${producer.toString('hex').toUpperCase()}`;
  t.deepEqual(ids, [`${prefix}FFFFFFFE`, `${prefix}FFFFFFFF`, `${prefix}00000000`]);
});

test('a pack that differs in any byte that the producer wrote is refused, or is another pack', (t) => {
  const pack = packOf('orders', [{ body: Buffer.from('one'), tag: 'a' }, { body: Buffer.from('two') }]);
  const key = (of: Buffer): string => of.toString('hex', packRecord.idHash, packRecord.idHash + 16);
  checkPack(pack, nowMs);
  const written = [4, 5, 6, 7, ...Array.from({ length: pack.length - 56 }, (_, index) => 56 + index)];
  for (const at of written) {
    const damaged = Buffer.from(pack);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    t.throws(() => checkPack(damaged, nowMs), {
      instanceOf: Rejected,
      message: /damaged in transit|not a pack|not supported/,
    });
  }
  const moved = Buffer.from(pack);
  messageView.assign(moved, 0, { queueId: 7, queueOffset: 8, storeTimestampMs: 9 });
  checkPack(moved, nowMs);
  t.is(key(moved), key(pack), 'its place is no part of it');
  const other = packOf('orders', [{ body: Buffer.from('one'), tag: 'a' }, { body: Buffer.from('Two') }]);
  checkPack(other, nowMs);
  t.not(key(other), key(pack));
});

test('each tag hash is that of its message', (t) => {
  const [red, bare] = [{ body: producer, tag: 'red' }, { body: producer }];
  const pack = packOf('orders', [red, bare, red]);
  const { tagHashes } = packParts(pack, 0);
  for (const index of [0, 1, 2]) {
    const wrong = Buffer.from(pack);
    const at = tagHashes + index * packColumn.tagHash;
    wrong.writeUInt8(wrong.readUInt8(at) ^ 1, at);
    wrong.writeUInt32LE(packCrc(wrong), packRecord.crc);
    t.throws(() => checkPack(wrong, nowMs), { message: new RegExp(`tag hash of message ${index} is wrong`) });
  }
});

test('a born timestamp that no client could read is refused', (t) => {
  const writer = (bornMs: number): PackWriter =>
    new PackWriter({ producer, firstNumber: 0, bornMs, topic: 'orders' });
  for (const [bornMs, isValid] of [
    [253_402_300_799_999, true],
    [253_402_300_800_000, false],
    [Number.MAX_SAFE_INTEGER, false],
    [2 ** 63, false],
  ] as const) {
    const pack = writer(bornMs);
    pack.append({ body: producer });
    const check = (): unknown => checkPack(pack.finish(), nowMs);
    if (isValid) t.notThrows(check);
    else t.throws(check, { instanceOf: Rejected, message: /header of the pack is invalid/ });
  }
});

test('messages of a pack keep the rules of single messages', (t) => {
  const refused: readonly [PackedMessage, RegExp][] = [
    [{ body: Buffer.alloc(0) }, /the body is empty/],
    [{ body: producer, tag: 'a|b' }, /the tag is blank, or has/],
    [{ body: producer, keys: [' '] }, /a key is blank/],
    [{ body: producer, properties: { KEYS: 'x' } }, /KEYS is reserved/],
  ];
  for (const [message, reason] of refused) {
    const error = t.throws(() => checkPack(packOf('orders', [{ body: producer }, message]), nowMs), {
      instanceOf: Rejected,
    });
    t.regex(error.message, reason);
    t.regex(error.message, /message 1/);
    const single = t.throws(() => checkPack(packOf('orders', [message]), nowMs), { instanceOf: Rejected });
    t.notRegex(single.message, /message 0/, 'there is no other one');
  }
  t.throws(() => checkPack(packOf('bad topic', [{ body: producer }]), nowMs), { message: /topic name/ });
});
