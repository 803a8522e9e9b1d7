import test from 'ava';
import { peekSend } from '../../../src/fronts/remoting/produce/incoming.ts';
import { decodeCommand, encodeCommand, encodeForEach, noBody } from '../../../src/proto/remoting/command.ts';
import { peekTwoWaySend, type PeekedSend } from '../../../src/proto/remoting/peek-send.ts';
import * as fc from '../../support/fast-check.ts';
import { commands, frameOf, jsonFrame, runs, text } from './samples.ts';

function decoded(frame: Buffer): PeekedSend | undefined {
  const command = decodeCommand(frame);
  const send = command.isResponse ? undefined : peekSend(command);
  return send && { opaque: command.opaque, encoding: command.encoding, topic: send.topic };
}

const sendCodes = fc.constantFrom(10, 310, 320);
const topics = fc.stringMatching(/^[\w%|-]{1,20}$/);
const misleading = fc.oneof(text, fc.constantFrom('","b":"other', '\\', '"},"flag":0,"opaque":5,"x":"'));

test('the peek reads every ordinary two-way send as the decoder does', (t) => {
  const sends = fc.tuple(commands, sendCodes, topics, misleading).map(([command, code, topic, value]) => {
    const fields = { a: value, [code === 10 ? 'topic' : 'b']: topic, bname: value, flag: '2' };
    return frameOf({ ...command, code, fields, isResponse: false, isOneWay: false });
  });
  fc.assert(
    fc.property(sends, (frame) => t.deepEqual(peekTwoWaySend(frame), decoded(frame))),
    runs,
  );
});

test('the peek accepts the member order of the Go client, and the numbers of the C++ client', (t) => {
  for (const header of [
    '{"code":10,"language":"GO","version":317,"opaque":7,"flag":0,"remark":"","extFields":{"flag":"0","topic":"T"}}',
    '{"code":10,"extFields":{"flag":2,"topic":"T"},"flag":0,"language":"CPP","opaque":7,"remark":"","version":1}\n',
  ])
    t.deepEqual(peekTwoWaySend(jsonFrame(header)), { opaque: 7, encoding: 'json', topic: 'T' });
});

test('the peek never contradicts the decoder', (t) => {
  const codes = fc.oneof(sendCodes, fc.constantFrom(11, 100, 3100));
  const fields = fc.dictionary(fc.constantFrom('a', 'b', 'topic', 'té'), fc.oneof(topics, misleading));
  const encoded = fc
    .tuple(commands, codes, fields)
    .map(([command, code, own]) => frameOf({ ...command, code, fields: own }));
  const pieces = ['{"code":310,', '"extFields":{', '"b":"T"', '},', '"flag":0,', '"opaque":1', '}'];
  const insertions = [
    [2, '"b":"U",'],
    [2, '"topic":"U",'],
    [3, ',"b":"U"'],
    [3, String.raw`,"\u0062":"U"`],
    [3, ',"b":null'],
    [6, '0e1'],
    ...['"flag":2', '"code":11', '"opaque":2', '"extFields":null', '"x":{"flag":0}', '"x":1'].flatMap(
      (member) =>
        [
          [1, `${member},`],
          [5, `${member},`],
          [6, `,${member}`],
        ] as const,
    ),
  ] as const;
  const written = fc
    .constantFrom(...insertions)
    .map(([at, piece]) => jsonFrame(pieces.toSpliced(at, 0, piece).join('')));
  let peeked = 0;
  fc.assert(
    fc.property(fc.oneof(encoded, written), (frame) => {
      const send = peekTwoWaySend(frame);
      if (send === undefined) return true;
      peeked += 1;
      return t.deepEqual(send, decoded(frame));
    }),
    { ...runs, numRuns: 1000 },
  );
  t.true(peeked > 50);
});

test('encodeForEach returns the same bytes as encoding each command', (t) => {
  fc.assert(
    fc.property(commands, fc.array(fc.oneof(fc.integer(), fc.nat(120))), (sample, opaques) => {
      const command = { ...sample, body: noBody };
      const each = opaques.map((opaque) => encodeCommand({ ...command, opaque }));
      return t.deepEqual(encodeForEach(command, opaques), Buffer.concat(each));
    }),
    runs,
  );
});
