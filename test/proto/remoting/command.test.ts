import test from 'ava';
import {
  type Command,
  decodeCommand,
  encodeCommand,
  maxFrameBytes,
  noBody,
} from '../../../src/proto/remoting/command.ts';
import { FrameReader, maxHeaderBytes } from '../../../src/proto/remoting/frame-reader.ts';
import { commands, formatError, frameOf, hex, jsonFrame, plain, runs } from './samples.ts';
import { seed } from '../../support/seed.ts';
import * as fc from '../../support/fast-check.ts';

test.before((t) => t.log(`seed ${seed}`));

const route: Command = {
  code: 105,
  opaque: 7,
  isResponse: false,
  isOneWay: false,
  language: 'JAVA',
  version: 409,
  remark: '',
  fields: { topic: 'T' },
  body: noBody,
  encoding: 'binary',
};

function readAll(chunks: readonly Buffer[], reader = new FrameReader()): Command[] {
  const read: Command[] = [];
  for (const chunk of chunks) reader.push(chunk, (command) => read.push(plain(command)));
  return read;
}

function prefix(frameBytes: number, headerWord: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeUInt32BE(frameBytes - 4);
  bytes.writeUInt32BE(headerWord, 4);
  return bytes;
}

test('both header encodings match the bytes of the Java client', (t) => {
  const binary = hex(
    '00000025 01000021 0069 00 0199 00000007 00000000 00000000 0000000c 0005 746f706963 00000001 54',
  );
  const header =
    '{"code":105,"extFields":{"topic":"T"},"flag":0,"language":"JAVA","opaque":0,"serializeTypeCurrentRPC":"JSON","version":409}';
  const json = Buffer.concat([hex('0000007f 0000007b'), Buffer.from(header)]);
  for (const [frame, command] of [
    [binary, route],
    [json, { ...route, opaque: 0, encoding: 'json' }],
  ] as const) {
    t.deepEqual(encodeCommand(command), frame);
    t.deepEqual(plain(decodeCommand(frame)), command);
  }
});

test('flag bit 0 marks a response and bit 1 a one-way request', (t) => {
  t.like(decodeCommand(jsonFrame('{"code":0,"flag":1}')), { isResponse: true, isOneWay: false });
  t.like(decodeCommand(jsonFrame('{"code":0,"flag":2}')), { isResponse: false, isOneWay: true });
});

test('commands survive a round trip', (t) => {
  fc.assert(
    fc.property(commands, (command) => void t.deepEqual(plain(decodeCommand(frameOf(command))), command)),
    runs,
  );
});

test('JSON fields accept numbers and booleans, skip nulls and inherit nothing', (t) => {
  const command = decodeCommand(
    jsonFrame(
      '{"code":1,"language":"COBOL","remark":null,"extFields":{"e":3,"m":true,"n":null,"__proto__":"x"}}\n',
    ),
  );
  t.like(command, { language: 'OTHER', remark: '' });
  t.deepEqual(Object.entries(command.fields), [
    ['e', '3'],
    ['m', 'true'],
    ['__proto__', 'x'],
  ]);
  t.false('toString' in command.fields);
});

test('malformed JSON headers are rejected', (t) => {
  const members = [
    '"opaque":1.5',
    '"opaque":4294967296',
    '"remark":1',
    '"extFields":[]',
    '"extFields":{"a":{}}',
  ];
  for (const header of ['{', 'null', '[]', '{}', ...members.map((member) => `{"code":1,${member}}`)])
    t.throws(() => decodeCommand(jsonFrame(header)), formatError, header);
});

test('the encoder refuses a frame above 16 MiB', (t) => {
  const body = Buffer.alloc(maxFrameBytes - encodeCommand(route).length + 1);
  t.throws(() => encodeCommand({ ...route, body }), formatError);
  t.is(encodeCommand({ ...route, body: body.subarray(1) }).readInt32BE(), maxFrameBytes - 4);
});

test('a conversation can be cut at every byte', (t) => {
  const conversation = fc.sample(commands, { seed, numRuns: 5 });
  const stream = Buffer.concat(conversation.map(frameOf));
  for (let cut = 0; cut <= stream.length; cut += 1) {
    const read = readAll([stream.subarray(0, cut), stream.subarray(cut)]);
    t.true(Buffer.concat(read.map(frameOf)).equals(stream), `cut at ${cut}`);
  }
  t.deepEqual(readAll([...stream].map((byte) => Buffer.of(byte))), conversation);
});

test('the reader checks the limits as soon as it has the prefix', (t) => {
  const invalid = [
    prefix(maxFrameBytes + 1, 30),
    prefix(2 ** 32, 30),
    prefix(4, 0),
    prefix(100, 93),
    prefix(100, 0x0200_0020),
    prefix(maxFrameBytes, maxHeaderBytes + 1),
  ];
  for (const bytes of invalid) {
    t.throws(() => readAll([bytes], new FrameReader(Infinity)), formatError);
    t.throws(() => readAll([bytes.subarray(0, 3), bytes.subarray(3)]), formatError);
  }
  t.throws(() => readAll([prefix(101, 30)], new FrameReader(100)), { message: /101.*100/ });
  t.deepEqual(readAll([prefix(100, 30)], new FrameReader(100)), []);
});

test('the reader does not allocate the announced size', (t) => {
  const before = process.memoryUsage().arrayBuffers;
  const readers = Array.from({ length: 20 }, () => new FrameReader());
  for (const reader of readers) readAll([prefix(maxFrameBytes, maxHeaderBytes), Buffer.alloc(100)], reader);
  t.true(process.memoryUsage().arrayBuffers - before < maxFrameBytes);
  t.true(readers.every((reader) => reader.bufferedBytes === 108));
});

test('a frame inside one chunk is not copied, even after a split frame', (t) => {
  const frame = frameOf({ ...route, body: Buffer.from('a') });
  const chunk = Buffer.concat([frame.subarray(10), frame]);
  const reader = new FrameReader();
  const read = readAll([frame.subarray(0, 10), chunk], reader);
  chunk.fill('b');
  t.deepEqual(
    read.map(({ body }) => body.toString()),
    ['a', 'b'],
  );
  t.is(reader.bufferedBytes, 0);
});
