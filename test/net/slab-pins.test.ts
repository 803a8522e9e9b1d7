import { Duplex } from 'node:stream';
import test from 'ava';
import { allocateSlab, unpin } from '../../src/bytes/slabs.ts';
import { outboxOf, prefixOf } from '../../src/net/joined-messages.ts';
import { HeldBuffers } from '../../src/net/memory/held-buffers.ts';
import { writeParts } from '../../src/net/message-parts.ts';
import { SlabDecoder } from '../../src/net/slab-decoder.ts';
import { isReleased } from '../support/slabs.ts';

const writers: Record<string, (stream: Duplex, slab: Buffer) => void> = {
  writeParts(stream, slab) {
    const call = { call: { stream }, write: () => false };
    writeParts(call, [slab]);
  },
  'an outbox whose account has closed'(stream, slab) {
    const outbox = outboxOf(stream);
    outbox.add([slab]);
    outbox.flush();
    outbox.account.close();
  },
};

for (const [name, write] of Object.entries(writers))
  test(`${name} pins a slab until the write ends, and for good if the stream is destroyed (S71)`, (t) => {
    for (const isDestroyed of [false, true]) {
      const callbacks: (() => void)[] = [];
      const stream = new Duplex({ writev: (_chunks, callback) => void callbacks.push(callback) });
      const slab = allocateSlab(10_000);
      write(stream, slab);
      unpin(slab);
      t.false(isReleased(slab));
      if (isDestroyed) stream.destroy();
      for (const callback of callbacks) callback();
      t.is(isReleased(slab), !isDestroyed);
    }
  });

test("a slab that replaces another client's equal buffer is never reused", (t) => {
  const buffers = new HeldBuffers();
  const slab = allocateSlab(100_000).fill(1);
  buffers.add(slab);
  unpin(slab);
  t.true(buffers.deduplicate(Buffer.alloc(100_000, 1)) === slab);
  buffers.remove(slab);
  t.false(isReleased(slab));
});

test('the decoder finds the same gRPC messages at every chunk size', (t) => {
  const messages = [0, 3, 40, 0, 1, 0].map((size) =>
    Buffer.concat([prefixOf(size), Buffer.alloc(size, size)]),
  );
  const input = Buffer.concat(messages);
  for (let size = 1; size <= input.length; size++) {
    const decoder = new SlabDecoder(40);
    const found: Buffer[] = [];
    for (let at = 0; at < input.length; at += size)
      found.push(...decoder.write(input.subarray(at, at + size)));
    t.deepEqual(found, messages);
  }
});

test('the decoder refuses an oversized message at its prefix, and buffers none of the rest', (t) => {
  const decoder = new SlabDecoder(40);
  for (const chunk of [prefixOf(41), Buffer.alloc(41)])
    t.throws(() => decoder.write(chunk), { message: /41 bytes exceeds the limit of 40/ });
});
