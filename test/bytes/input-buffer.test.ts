import test from 'ava';
import { InputBuffer } from '../../src/bytes/input-buffer.ts';
import * as fc from '../support/fast-check.ts';
import { seed } from '../support/seed.ts';

const runs = { seed, numRuns: 200 };
const chunks = fc.uint8Array({ max: 15, maxLength: 40, size: 'max' }).map((bytes) => Buffer.from(bytes));
const steps = fc.record({ chunk: chunks, frameBytes: fc.nat(100), delimiter: fc.nat(15), count: fc.nat(50) });

const unreadOf = ({ bytes, start, length }: InputBuffer): Buffer => bytes.subarray(start, start + length);

test('the buffer preserves every byte within its memory bound, for any chunks and announced sizes', (t) => {
  const property = fc.property(fc.array(steps, { maxLength: 30, size: 'max' }), (all) => {
    const input = new InputBuffer();
    const stream = Buffer.concat(all.map(({ chunk }) => chunk));
    const views: Buffer[] = [];
    for (const { chunk, frameBytes, delimiter, count } of all) {
      const { bytes: before, length: unreadBefore } = input;
      input.push(chunk, frameBytes);
      if (unreadBefore === 0 && chunk.length > 0) t.is(input.bytes, chunk, 'the chunk is not copied');
      if (input.bytes !== before) t.true(input.bytes.length <= 2 * input.length);

      const taken = Math.min(count, input.length);
      const at = unreadOf(input).indexOf(delimiter, taken);
      t.is(input.lengthBefore(delimiter, taken), at === -1 ? input.length : at);

      views.push(unreadOf(input).subarray(0, taken));
      input.consume(taken);
      if (input.length === 0) t.is(input.bytes.length, 0, 'an empty buffer holds no memory');
    }
    return Buffer.concat([...views, unreadOf(input)]).equals(stream);
  });
  t.log(`seed ${runs.seed}`);
  fc.assert(property, runs);
});

test('fill collects exactly one frame, and keeps no reference to a chunk', (t) => {
  const property = fc.property(fc.array(chunks), fc.integer({ min: 1, max: 60 }), (all, frameBytes) => {
    const input = new InputBuffer();
    const frames: Buffer[] = [];
    for (const chunk of all.map((original) => Buffer.from(original))) {
      for (let at = 0; at < chunk.length;) {
        at += input.fill(chunk, at, frameBytes);
        t.true(input.bytes.length <= Math.min(2 * input.length, frameBytes));
        if (input.length < frameBytes) continue;
        frames.push(input.bytes);
        input.clear();
      }
      chunk.fill(0xff);
    }
    return Buffer.concat([...frames, unreadOf(input)]).equals(Buffer.concat(all));
  });
  t.log(`seed ${runs.seed}`);
  fc.assert(property, runs);
});

test('a frame that arrives byte by byte is copied in linear time', (t) => {
  const size = 10_000;
  for (const frameBytes of [0, size]) {
    const input = new InputBuffer();
    let copied = 0;
    while (input.length < size) {
      const { bytes, length } = input;
      input.push(Buffer.of(1), frameBytes);
      if (input.bytes !== bytes) copied += length;
    }
    t.true(copied <= 2 * size);
  }
});
