import test from 'ava';
import { Reader, Writer } from '../../src/bytes/bytes.ts';
import * as fc from '../support/fast-check.ts';

const text = fc.oneof(
  ...(['binary-ascii', 'binary'] as const).map((unit) => fc.string({ unit, maxLength: 200, size: 'max' })),
  fc.tuple(fc.string(), fc.string({ unit: 'binary' })).map((parts) => parts.join('')),
);

test('short, long and non-ASCII strings are written as length-prefixed UTF-8', (t) => {
  fc.assert(
    fc.property(text, fc.nat(8), (value, capacity) => {
      const bytes = new Writer({ capacity }).string(value).finish();
      t.deepEqual(bytes, new Writer().bytes(Buffer.from(value)).finish());
      t.is(new Reader(bytes).string(), value);
    }),
    { numRuns: 1000 },
  );
});

test('a value written in place has the same length prefix as a copied one', (t) => {
  for (const headroom of [0, 5])
    for (const length of [0, 1, 127, 128, 16_383, 16_384]) {
      const value = Uint8Array.from({ length }, (_, index) => index);
      const writer = new Writer({ headroom, capacity: length + 2 }).u8(7);
      const start = writer.startPrefixed();
      const bytes = writer.raw(value).endPrefixed(start).u8(9).finish();
      t.deepEqual(bytes.subarray(headroom), new Writer().u8(7).bytes(value).u8(9).finish());
    }
});
