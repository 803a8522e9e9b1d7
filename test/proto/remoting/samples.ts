import { languages } from '../../../src/proto/remoting/codes.ts';
import { type Command, encodeCommand } from '../../../src/proto/remoting/command.ts';
import type { DecodedMessage } from '../../../src/proto/remoting/message.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

export const runs = { seed, numRuns: 200 };
export const formatError = { name: 'RemotingFormatError' };

export function hex(digits: string): Buffer {
  return Buffer.from(digits.replaceAll(/\s/g, ''), 'hex');
}

export function frameOf(command: Command): Buffer {
  return Buffer.concat([encodeCommand(command), command.body]);
}

export function jsonFrame(header: string): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), Buffer.from(header)]);
  frame.writeInt32BE(frame.length - 4);
  frame.writeInt32BE(frame.length - 8, 4);
  return frame;
}

/** Gives the fields a prototype, so that commands can be compared. */
export function plain(command: Command): Command {
  return { ...command, fields: { ...command.fields } };
}

export const text = fc.string({ unit: 'binary', maxLength: 12 });
export const bytes = fc.uint8Array({ maxLength: 40 }).map((array) => Buffer.from(array));
const u16 = fc.nat(0xffff);
const long = fc.maxSafeInteger();
const host = fc.record(
  { address: fc.uint8Array({ minLength: 4, maxLength: 4 }).map((array) => Buffer.from(array)), port: u16 },
  { noNullPrototype: true },
);

export const commands: fc.Arbitrary<Command> = fc
  .record({
    code: u16,
    opaque: fc.integer(),
    isResponse: fc.boolean(),
    isOneWay: fc.boolean(),
    language: fc.constantFrom(...languages),
    version: u16,
    remark: text,
    fields: fc.dictionary(text, text, { maxKeys: 4 }),
    body: bytes,
    encoding: fc.constantFrom('json', 'binary'),
  })
  .map(plain);

export const messages: fc.Arbitrary<DecodedMessage> = fc.record(
  {
    topic: text,
    queueId: fc.integer(),
    queueOffset: long,
    physicalOffset: long,
    flag: fc.integer(),
    sysFlag: fc.integer().map((flag) => flag & ~0x30),
    bornTimestamp: long,
    bornHost: host,
    storeTimestamp: long,
    storeHost: host,
    reconsumeTimes: fc.integer(),
    body: bytes,
    properties: text,
  },
  { noNullPrototype: true },
);

export const batches = fc.array(
  fc.record({ flag: fc.integer(), body: bytes, properties: text }, { noNullPrototype: true }),
  { minLength: 1, maxLength: 4 },
);

export const compressible = Buffer.from(`${'flotilla '.repeat(40)}0123456789abcdefghij${'z'.repeat(300)}`);
const lz4Block =
  '2f0000009f666c6f74696c6c61200900ff4dff06303132333435363738396162636465666768696a7a0100ff14507a7a7a7a7a';

/** The output of the `lz4` command for `compressible`. */
export const lz4Frames = {
  unchecked: hex(`04224d18604082 ${lz4Block} 00000000`),
  contentChecksum: hex(`04224d186440a7 ${lz4Block} 00000000 0652b37f`),
  sizeAndBlockChecksum: hex(`04224d187c40a802000000000000c0 ${lz4Block} 9666d92c 00000000 0652b37f`),
};
