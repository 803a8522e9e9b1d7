import { hash } from 'node:crypto';
import test from 'ava';
import { md5 } from '../../src/bytes/md5.ts';
import * as fc from '../support/fast-check.ts';
import { seed } from '../support/seed.ts';

test.before((t) => t.log(`seed ${seed}`));

function hex(digest: Uint8Array): string {
  return Buffer.from(digest).toString('hex');
}

test('MD5 of no bytes, and of a text from RFC 1321', (t) => {
  t.is(hex(md5(Buffer.alloc(0), 0, 0)), 'd41d8cd98f00b204e9800998ecf8427e');
  t.is(hex(md5(Buffer.from('message digest'), 0, 14)), 'f96b697d7cb7938d525a2f31aaf161d0');
});

test('equal to node:crypto for every length around the borders of its blocks', (t) => {
  const source = Buffer.from(Array.from({ length: 400 }, (_, i) => (i * 167 + 200) & 0xff));
  for (let length = 0; length < source.length - 7; length += 1)
    t.is(hex(md5(source, 7, 7 + length)), hash('md5', source.subarray(7, 7 + length)), `${length} bytes`);
});

test('equal to node:crypto for any bytes, whatever was hashed before', (t) => {
  const inputs = fc.array(fc.uint8Array({ maxLength: 200 }), { minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(inputs, (all) =>
      all.every((bytes) => hex(md5(bytes, 0, bytes.length)) === hash('md5', bytes)),
    ),
    { seed, numRuns: 1000 },
  );
  t.pass();
});
