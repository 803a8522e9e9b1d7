import test from 'ava';
import { FrameError, type Frame, type Version } from '../../../src/fronts/stomp/frame.ts';
import { limits } from '../../../src/fronts/stomp/limits.ts';
import { Parser } from '../../../src/fronts/stomp/parser.ts';
import { frame } from './client.ts';
import { Scripted } from './scripted.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const numRuns = Number(process.env['FLOTILLA_FUZZ_RUNS'] ?? 400);

function parse(version: Version | undefined, ...chunks: readonly string[]): readonly object[] {
  const parser = new Parser();
  parser.version = version;
  const frames: Frame[] = [];
  for (const chunk of chunks) {
    parser.push(Buffer.from(chunk, 'latin1'));
    for (let next = parser.next(); next !== undefined; next = parser.next()) frames.push(next);
  }
  return frames.map(({ head, body }) => [
    head.command,
    Object.fromEntries(head.headers),
    body.toString('latin1'),
  ]);
}

test('frames are parsed alike wherever the input is cut', (t) => {
  const input =
    '\nSEND\r\na\\c:\\n\\r\\\\c\r\nb: \xC3\xA9:\r\nb:2\r\nc:\r\n\r\n\r\nx\0\r\n\nSEND\ncontent-length:3\n\n\0\xFF\0\0ABORT\n\n\0';
  const expected = [
    ['SEND', { 'a:': '\n\r\\c', b: ' é:', c: '' }, '\r\nx'],
    ['SEND', { 'content-length': '3' }, '\0\xFF\0'],
    ['ABORT', {}, ''],
  ];
  for (let cut = 0; cut <= input.length; cut += 1)
    t.deepEqual(parse('1.2', input.slice(0, cut), input.slice(cut)), expected);
  t.deepEqual(parse('1.2', ...input.split('')), expected);
});

test('CONNECT and STOMP 1.0 have no escapes, and only STOMP 1.0 trims', (t) => {
  t.deepEqual(parse(undefined, 'CONNECT\na: \\c\n\n\0'), [['CONNECT', { a: ' \\c' }, '']]);
  t.deepEqual(parse('1.0', 'SEND\na: \\c\n\n\0'), [['SEND', { a: '\\c' }, '']]);
  t.deepEqual(parse('1.1', 'SEND\na: \\c\n\n\0'), [['SEND', { a: ' :' }, '']]);
});

test('a malformed or oversized frame is refused before it is complete', (t) => {
  const cases: readonly (readonly [Version | undefined, string, RegExp])[] = [
    [undefined, 'SEND\n', /first frame/],
    [undefined, 'CONNECT\ncontent-length:1025\n\n', /1024 bytes/],
    ['1.2', 'send\n', /not a STOMP command/],
    ['1.2', 'SEND\n:a\n', /NAME:VALUE/],
    ['1.2', 'SEND\na:\\t\n', /escape/],
    ['1.2', 'SEND\na:\\\n', /escape/],
    ['1.1', 'SEND\na:\\r\n', /escape/],
    ['1.2', 'SEND\na:\xFF\n', /UTF-8/],
    ['1.2', 'SEND\na:b\n\0', /empty line/],
    ['1.2', 'ACK\n\nx\0', /must not have a body/],
    ['1.2', 'SEND\ncontent-length:-1\n\n', /integer/],
    ['1.2', 'SEND\ncontent-length:1\n\nab', /NUL/],
    ['1.2', `SEND\ncontent-length:${limits.bodyBytes + 1}\n\n`, /4194304 bytes/],
    ['1.2', `SEND\n\n${'x'.repeat(limits.bodyBytes + 1)}`, /4194304 bytes/],
    ['1.2', 'x'.repeat(limits.headBytes + 1), /65536 bytes/],
    ['1.2', `SEND\n${'a:b\n'.repeat(limits.headBytes / 4)}`, /65536 bytes/],
    ['1.2', `SEND\n${Array.from({ length: 257 }, (_, name) => `${name}:\n`).join('')}`, /256 headers/],
  ];
  for (const [version, input, message] of cases)
    t.throws(() => parse(version, input), { instanceOf: FrameError, message });
});

test('heartbeats do not count towards the size of the next frame', (t) => {
  t.is(parse('1.2', '\n'.repeat(limits.headBytes), 'ABORT\n\n\0').length, 1);
});

const conversation = [
  frame('CONNECT', { 'accept-version': '1.2', 'heart-beat': '0,0', 'client-id': 'c' }),
  frame('SUBSCRIBE', { id: 1, destination: '/topic/a', ack: 'client', 'durable-subscription-name': 'd' }),
  frame('BEGIN', { transaction: 't', receipt: 'a\\cb' }),
  frame('SEND', { destination: 'a', transaction: 't', 'content-length': 3, priority: 4 }, 'a\0b'),
  frame('COMMIT', { transaction: 't', receipt: 2 }),
  frame('SEND', { destination: '/queue/a', expires: 0, receipt: 3 }, 'some text'),
  frame('UNSUBSCRIBE', { id: 1, 'durable-subscription-name': 'd' }),
  frame('DISCONNECT', { receipt: 4 }),
].join('\n');

test('a damaged conversation causes no internal error, and has the same effect however it is cut', async (t) => {
  const run = async (chunks: readonly string[]): Promise<string> => {
    const s = new Scripted();
    s.succeedsAtOnce = true;
    const frames = await s.exchange(...chunks, null);
    if (s.loggedErrors.length > 0) throw new Error(s.loggedErrors[0]);
    if (!s.stream.writableEnded || s.metrics.connections !== 0) throw new Error('the connection stays open');
    return JSON.stringify([s.calls, frames.map((one) => [one.command, one['receipt-id'], one.body])]);
  };
  t.regex(await run([conversation]), /commit.*unsubscribe d.*"RECEIPT","4"/);
  const insertion = fc.oneof(
    fc.constantFrom('', '\0', '\n', '\r', ':', '\\', '99999999999', '\n__proto__:x\n', 'ACK\nid:1\n\n\0'),
    fc.nat(255).map((code) => String.fromCodePoint(code)),
  );
  const edits = fc.array(fc.tuple(fc.nat(conversation.length), fc.nat(8), insertion), {
    minLength: 1,
    maxLength: 3,
  });
  const property = fc.asyncProperty(edits, fc.integer({ min: 1, max: 40 }), async (changes, size) => {
    const input = changes.reduce(
      (text, [at, removed, added]) => text.slice(0, at) + added + text.slice(at + removed),
      conversation,
    );
    return (await run([input])) === (await run(input.match(new RegExp(`.{1,${size}}`, 'gs')) ?? []));
  });
  await fc.assert(property, { seed, numRuns });
});
