import test from 'ava';
import { decodeBatch, encodeBatch } from '../../../src/proto/remoting/batch.ts';
import { delayLevelMs } from '../../../src/proto/remoting/codes.ts';
import { formatHost, ipv4Host } from '../../../src/proto/remoting/host.ts';
import {
  decodeOffsetMessageId,
  encodeOffsetMessageId,
  uniqueKeyGenerator,
} from '../../../src/proto/remoting/message-id.ts';
import { type DecodedMessage, decodeMessages, encodeMessages } from '../../../src/proto/remoting/message.ts';
import { decodeProperties, encodeProperties } from '../../../src/proto/remoting/properties.ts';
import { batches, formatError, hex, messages, runs } from './samples.ts';
import { seed } from '../../support/seed.ts';
import * as fc from '../../support/fast-check.ts';

test.before((t) => t.log(`seed ${seed}`));

const sample: DecodedMessage = {
  topic: 'T',
  queueId: 3,
  queueOffset: 5,
  physicalOffset: 4096,
  flag: 0,
  sysFlag: 0,
  bornTimestamp: 1,
  bornHost: ipv4Host('10.0.0.5', 1000),
  storeTimestamp: 2,
  storeHost: ipv4Host('10.0.0.1', 10_911),
  reconsumeTimes: 0,
  body: Buffer.from('hi'),
  properties: 'UNIQ_KEY\u0001AB\u0002TAGS\u0001t',
};
const javaBytes = `00000070 daa320a7 58932aac 00000003 00000000 0000000000000005 0000000000001000 00000000 0000000000000001
  0a000005 000003e8 0000000000000002 0a000001 00002a9f 00000000 0000000000000000 00000002 6869 01 54 0012
  554e49515f4b455901414202544147530174`;
const ipv6 = '20010db8000000000000000000000001';

test('a message and its id match those of the Java client', (t) => {
  t.deepEqual(encodeMessages([sample]), hex(javaBytes));
  t.deepEqual(decodeMessages(hex(javaBytes)), [sample]);
  t.is(encodeOffsetMessageId(sample.storeHost, 4096), '0A00000100002A9F0000000000001000');
});

test('messages, offset message ids and batches survive a round trip', (t) => {
  fc.assert(
    fc.property(
      fc.array(messages, { maxLength: 3 }),
      fc.maxSafeNat(),
      batches,
      (list, physicalOffset, batch) => {
        t.deepEqual(decodeMessages(encodeMessages(list)), list);
        t.deepEqual(decodeBatch(encodeBatch(batch)), batch);
        for (const { storeHost } of list)
          t.deepEqual(decodeOffsetMessageId(encodeOffsetMessageId(storeHost, physicalOffset)), {
            storeHost,
            physicalOffset,
          });
      },
    ),
    runs,
  );
});

test('IPv6 hosts and two-byte topic lengths are decoded, but never encoded', (t) => {
  const bytes = javaBytes
    .replace('00000070 daa320a7', '00000089 daa320ab')
    .replace('1000 00000000', '1000 00000030')
    .replaceAll(/0a00000[15]/g, ipv6)
    .replace('01 54', '0001 54');
  const decoded = decodeMessages(hex(bytes));
  const withAddress = (address: Buffer): DecodedMessage => ({
    ...sample,
    bornHost: { address, port: 1000 },
    storeHost: { address, port: 10_911 },
  });
  t.deepEqual(decoded, [{ ...withAddress(hex(ipv6)), sysFlag: 0x30 }]);
  t.deepEqual(decodeMessages(encodeMessages(decoded)), [withAddress(Buffer.alloc(4))]);
  t.is(
    formatHost(decodeOffsetMessageId(`${ipv6}000000500000000000000001`).storeHost),
    '[2001:0db8:0000:0000:0000:0000:0000:0001]:80',
  );
  t.deepEqual(
    ['::ffff:10.0.0.5', '::1'].map((address) => formatHost(ipv4Host(address, 1))),
    ['10.0.0.5:1', '0.0.0.0:1'],
  );
});

test('a wrong magic number, checksum or size is rejected, but a missing checksum is not', (t) => {
  for (const bytes of [
    javaBytes.replace('daa320a7', 'daa320a8'),
    javaBytes.replace('6869', '6868'),
    `${javaBytes.replace('70', '71')}00`,
  ])
    t.throws(() => decodeMessages(hex(bytes)), formatError);
  t.deepEqual(decodeMessages(hex(javaBytes.replace('58932aac', '00000000'))), [sample]);
});

test('the encoder refuses a message that clients could not decode', (t) => {
  const largest = { ...sample, topic: 't'.repeat(127), properties: 'p'.repeat(32_767) };
  t.deepEqual(decodeMessages(encodeMessages([largest])), [largest]);
  t.throws(() => encodeMessages([{ ...sample, topic: 'é'.repeat(64) }]), formatError);
  t.throws(() => encodeMessages([{ ...sample, properties: 'é'.repeat(16_384) }]), formatError);
});

test('a batch has the documented layout and limits', (t) => {
  const entry = '0000001b 00000000 00000000 00000007 00000002 6869 0003 610162';
  t.deepEqual(encodeBatch([{ flag: 7, body: Buffer.from('hi'), properties: 'a\u0001b' }]), hex(entry));
  t.is(decodeBatch(hex(entry + entry), 2).length, 2);
  for (const bytes of ['', entry.repeat(3), entry.replace('1b', '1c')])
    t.throws(() => decodeBatch(hex(bytes), 2), formatError);
});

test('properties skip incomplete pairs and refuse separators', (t) => {
  const pairs = [
    ['UNIQ_KEY', 'AB'],
    ['TAGS', 't'],
  ] as const;
  t.is(encodeProperties(pairs), `${sample.properties}\u0002`);
  t.deepEqual(
    decodeProperties(`\u0001v\u0002empty\u0001\u0002bare\u0002${sample.properties}`),
    new Map(pairs),
  );
  t.throws(() => encodeProperties([['a\u0001', 'b']]), formatError);
  t.throws(() => encodeProperties([['a', 'b\u0002']]), formatError);
});

test('unique keys contain the time and stay unique when the counter wraps', (t) => {
  const next = uniqueKeyGenerator();
  const now = Date.UTC(2026, 4) + 0xabc;
  t.regex(next(now), /^[\dA-F]{20}00000ABC0000$/);
  t.is(new Set(Array.from({ length: 66_000 }, () => next(now))).size, 66_000);
});

test('delay levels range from 1 second to 2 hours', (t) => {
  t.deepEqual(
    [-1, 0, 1, 3, 14, 16, 18, 19].map(delayLevelMs),
    [0, 0, 1000, 10_000, 600_000, 1_800_000, 7_200_000, 7_200_000],
  );
});
