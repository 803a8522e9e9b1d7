import { deflateSync } from 'node:zlib';
import test from 'ava';
import { decodeBatch, encodeBatch } from '../../../src/proto/remoting/batch.ts';
import { decodeCommand } from '../../../src/proto/remoting/command.ts';
import { decompressBody } from '../../../src/proto/remoting/compression.ts';
import { parseFastjson } from '../../../src/proto/remoting/fastjson.ts';
import { RemotingFormatError } from '../../../src/proto/remoting/format-error.ts';
import { FrameReader } from '../../../src/proto/remoting/frame-reader.ts';
import { decodeOffsetMessageId } from '../../../src/proto/remoting/message-id.ts';
import { decodeMessages, encodeMessages } from '../../../src/proto/remoting/message.ts';
import { batches, commands, compressible, frameOf, lz4Frames, messages } from './samples.ts';
import { seed } from '../../support/seed.ts';
import * as fc from '../../support/fast-check.ts';

test.before((t) => t.log(`seed ${seed}`));

const frames = commands.map(frameOf);
const decoders: [string, fc.Arbitrary<Buffer>, (bytes: Buffer) => unknown][] = [
  ['command', frames, decodeCommand],
  [
    'frame',
    fc.tuple(frames, frames).map((pair) => Buffer.concat(pair)),
    (bytes) => new FrameReader().push(bytes, () => undefined),
  ],
  ['message', messages.map((message) => encodeMessages([message, message])), decodeMessages],
  ['batch', batches.map(encodeBatch), decodeBatch],
  ['message id', fc.constant(Buffer.alloc(16)), (bytes) => decodeOffsetMessageId(bytes.toString('hex'))],
  ['JSON', fc.json({ maxDepth: 3 }).map((json) => Buffer.from(`{{"a":1}:${json},0:1}`)), parseFastjson],
  ['zlib', fc.constant(deflateSync(compressible)), (bytes) => decompressBody(bytes, 0x1, 1000)],
  ['LZ4', fc.constantFrom(...Object.values(lz4Frames)), (bytes) => decompressBody(bytes, 0x101, 1000)],
];

const damage = fc.record({
  edits: fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(255), fc.constantFrom(0, 0x7f, 0x80, 0xff))), {
    maxLength: 3,
  }),
  length: fc.option(fc.nat(200), { freq: 2 }),
});

for (const [name, valid, decode] of decoders)
  test(`the ${name} decoder throws only RemotingFormatError for damaged input`, async (t) => {
    let rejected = 0;
    await fc.assert(
      fc.asyncProperty(valid, damage, async (original, { edits, length }) => {
        const bytes = Buffer.from(original);
        for (const [at, value] of edits) bytes[at % bytes.length] = value;
        try {
          await decode(bytes.subarray(0, length ?? bytes.length));
        } catch (error) {
          if (!(error instanceof RemotingFormatError)) throw error;
          rejected += 1;
        }
      }),
      { seed, numRuns: 1000 },
    );
    t.true(rejected > 0);
  });
