import { createHash } from 'node:crypto';
import test from 'ava';
import { DedupWindow } from '../../src/store/messages/dedup-window.ts';

const idBytes = 16;
const max = 4096;

const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/** The given number of distinct ids, concatenated. */
const idsOf = (count: number): Buffer =>
  Buffer.concat(numbers(0, count).map((i) => createHash('md5').update(String(i)).digest()));

function fill(ring: DedupWindow, ids: Buffer): void {
  for (let i = 0; i * idBytes < ids.length; i++) ring.push(ids, i * idBytes, i % 7, i);
}

/** Returns the numbers of the ids that the ring finds at the correct position. */
function known(ring: DedupWindow, ids: Buffer): number[] {
  const found: number[] = [];
  for (let i = 0; i * idBytes < ids.length; i++) {
    const slot = ring.find(ids, i * idBytes);
    if (slot >= 0 && ring.queueIdAt(slot) === i % 7 && ring.queueOffsetAt(slot) === i) found.push(i);
  }
  return found;
}

test('a growing ring finds all ids, wherever the oldest one is stored', (t) => {
  for (const first of [0, 5, 1023, 2 ** 33 + 700]) {
    const ring = new DedupWindow(max);
    ring.load(first, Buffer.alloc(0));
    const ids = idsOf(3000);
    fill(ring, ids);
    t.deepEqual(known(ring, ids), numbers(0, 3000));
    t.deepEqual([ring.first, ring.end], [first, first + 3000]);
  }
});

test('a full ring forgets the oldest ids', (t) => {
  const ring = new DedupWindow(max);
  const ids = idsOf(max + 100);
  fill(ring, ids);
  t.deepEqual(known(ring, ids), numbers(100, max + 100));
});

test('reserving capacity does not change what a ring finds', (t) => {
  const ring = new DedupWindow(max);
  ring.reserve(2 * max);
  const ids = idsOf(max);
  fill(ring, ids);
  t.deepEqual(known(ring, ids), numbers(0, max));
});

test('a duplicate id is found at its newest position until that is evicted', (t) => {
  const ring = new DedupWindow(max);
  const ids = idsOf(max);
  ring.push(ids, 0, 8, 1000);
  fill(ring, ids);
  t.deepEqual(known(ring, ids), numbers(0, max), 'the first place was forgotten, not the id');
  ring.push(ids, idBytes, 9, 2000);
  t.deepEqual(known(ring, ids), numbers(2, max));
  t.is(ring.queueIdAt(ring.find(ids, idBytes)), 9);
  ring.dropOldest(max);
  t.is(ring.find(ids, idBytes), -1);
});
