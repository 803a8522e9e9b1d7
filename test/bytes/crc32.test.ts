import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { crc32 as zlibCrc32 } from 'node:zlib';
import test from 'ava';
import { crc32, foldBytesMin, foldingCrc32 } from '../../src/bytes/crc32.ts';
import * as fc from '../support/fast-check.ts';
import { seed } from '../support/seed.ts';

test.before((t) => t.log(`seed ${seed}`));

const source = createHash('shake128', { outputLength: 1 << 19 })
  .update(String(seed))
  .digest();

for (const [name, checksum, bytesMin] of [
  ['crc32', crc32, 0],
  ['the WebAssembly CRC-32', foldingCrc32(), foldBytesMin],
] as const)
  test(`${name} equals zlib for any length, alignment and initial value`, (t) => {
    const equalsZlib = (start: number, length: number, initial: number): boolean => {
      const bytes = source.subarray(start, start + length);
      return zlibCrc32(bytes, initial) === checksum?.(bytes, initial);
    };
    // A stride below the loop's 64-byte step reaches every size of the last chunk.
    for (let length = bytesMin; length < 64 << 10; length += 63)
      t.true(equalsZlib(0, length, 0), `${length} bytes`);
    const lengths = fc.integer({ min: bytesMin, max: source.length });
    fc.assert(fc.property(fc.nat(64), lengths, fc.nat(0xffff_ffff), equalsZlib), { seed, numRuns: 300 });
  });

test('crc32 works without WebAssembly', async (t) => {
  const script = `
    import { crc32, foldingCrc32 } from '${new URL('../../src/bytes/crc32.js', import.meta.url).href}';
    process.stdout.write(typeof foldingCrc32() + ' ' + crc32(Buffer.alloc(1 << 20, 'flotilla'), 7));`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--jitless',
    '--input-type=module',
    '-e',
    script,
  ]);
  t.is(stdout, `undefined ${zlibCrc32(Buffer.alloc(1 << 20, 'flotilla'), 7)}`);
});
