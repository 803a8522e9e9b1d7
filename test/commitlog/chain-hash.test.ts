import { createHash } from 'node:crypto';
import test from 'ava';
import { chainHash } from '../../src/commitlog/format/chain-hash.ts';

test('the chain hash is the first 8 bytes of SHA-256', (t) => {
  for (const first of [Buffer.alloc(16), Buffer.alloc(16, 0xff)]) {
    let input: Buffer = first;
    for (let i = 0; i < 1000; i++) {
      const expected = createHash('sha256').update(input).digest();
      t.is(chainHash(input).toString('hex'), expected.toString('hex', 0, 8));
      input = expected.subarray(16);
    }
  }
});
