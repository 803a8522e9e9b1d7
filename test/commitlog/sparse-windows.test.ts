import test from 'ava';
import { SparseReads } from '../../src/commitlog/read/sparse-reads.ts';

const recordBytes = 1024;
const gapBytes = 64 << 10;
const logBytes = 2 ** 40;

test('windows shrink while consumers displace unread records, and grow again once they are read', async (t) => {
  const lengthPrefix = Buffer.alloc(4);
  lengthPrefix.writeUInt32LE(recordBytes);
  const reads = new SparseReads(
    {
      onDisk: () => ({ from: 0, to: logBytes }),
      readRanges: (_base, { lengths: { length } }) =>
        Promise.resolve({
          bytes: Buffer.alloc(length * recordBytes, lengthPrefix),
          checksums: new Uint32Array(length),
        }),
    },
    { segmentBytes: logBytes, cacheBytes: 0 },
  );
  let end = 0;
  const nextWindow = async (): Promise<readonly number[]> => {
    const records = Array.from({ length: 300 }, () => ({
      position: (end += gapBytes),
      bytes: recordBytes,
      checksum: 0,
    }));
    return (await reads.prefetch(records, 1))?.positions ?? [];
  };

  t.is((await nextWindow()).length, 256);
  for (let i = 0; i < 300; i++) await nextWindow();
  t.is((await nextWindow()).length, 32);
  for (let i = 0; i < 400; i++) reads.take((await nextWindow()).at(-1) ?? 0, recordBytes);
  t.is((await nextWindow()).length, 256);
});
