import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { ConversionCache } from '../../src/bytes/shared-bytes.ts';
import { allocateSlab, keep, pin, unpin } from '../../src/bytes/slabs.ts';
import { isReleased } from '../support/slabs.ts';

test('a slab is poisoned and reused after its last pin, whichever view holds it', (t) => {
  const slab = allocateSlab(100_000).fill(1);
  const view = slab.subarray(10, 12);
  pin(view);
  unpin(slab);
  t.deepEqual([...view], [1, 1]);
  unpin(view);
  t.deepEqual([...view], [0xdb, 0xdb]);
  for (const use of [pin, unpin, keep]) t.throws(() => use(view), { message: /after its release/ });
  t.true(allocateSlab(100_001).buffer === slab.buffer);
});

test('kept slabs, ordinary buffers and very large buffers are never released', (t) => {
  for (const buffer of [keep(allocateSlab(100)), Buffer.alloc(100), allocateSlab(17 << 20)]) {
    unpin(buffer);
    t.false(isReleased(buffer));
  }
});

test('a slab is at most an eighth larger than its buffer', (t) => {
  for (const bytes of [0x4000, 0x4001, 100_000, (1 << 20) - 1, (1 << 20) + 1, 16 << 20]) {
    const slab = allocateSlab(bytes);
    t.is(slab.length, bytes);
    t.true(slab.buffer.byteLength <= bytes * 1.125);
  }
});

test('at most 32 MiB of slabs stay free', (t) => {
  const slabs = Array.from({ length: 40 }, () => allocateSlab(1 << 20));
  for (const slab of slabs) unpin(slab);
  const next = new Set(slabs.map(() => allocateSlab(1 << 20).buffer));
  t.true(slabs.filter(({ buffer }) => next.has(buffer)).length <= 32);
});

function releasedSlab(): WeakRef<ArrayBufferLike> {
  const slab = allocateSlab(300_000);
  unpin(slab);
  return new WeakRef(slab.buffer);
}

test.serial('the garbage collector reclaims free slabs', async (t) => {
  const memory = releasedSlab();
  await setImmediate();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  t.true(memory.deref() === undefined);
});

test("a conversion cache does not return the result for a slab's earlier content", (t) => {
  const cache = new ConversionCache();
  for (const fill of [1, 2]) {
    const source = allocateSlab(500).fill(fill);
    t.is(cache.get(source, () => Buffer.alloc(100_000, source))[0], fill);
    unpin(source);
  }
});
