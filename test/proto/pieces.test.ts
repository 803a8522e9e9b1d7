import { Metadata } from '@grpc/grpc-js';
import test from 'ava';
import { allocateSlab, unpin } from '../../src/bytes/slabs.ts';
import { DecodeError } from '../../src/bytes/bytes.ts';
import { encodeFrame } from '../../src/proto/frame.ts';
import { offerPieces, PieceJoiner, piecesOf, splitPayload, takesPieces } from '../../src/proto/pieces.ts';

const mebibyte = 1 << 20;

for (const [bytes, messages] of [
  [0, 1],
  [mebibyte / 8, 1],
  [mebibyte, 8],
  [mebibyte + 1, 9],
] as const) {
  test(`a frame of ${bytes} bytes travels in ${messages} messages and arrives whole`, (t) => {
    const frame = encodeFrame([Buffer.alloc(bytes, 'flotilla')]);
    const joiner = new PieceJoiner();
    const joined = [...piecesOf(frame)].map((message) => {
      t.is(
        joiner.join(Buffer.alloc(0))?.length,
        0,
        'an empty message between pieces is a message of its own',
      );
      return joiner.join(message);
    });
    t.is(joined.length, messages);
    t.true(joined.slice(0, -1).every((whole) => whole === undefined));
    t.true(joined.at(-1)?.equals(frame));
    t.true(joiner.join(frame)?.equals(frame), 'the next one does not depend on it');
  });
}

test('an endless sequence of pieces is refused', (t) => {
  const [piece = Buffer.alloc(0)] = piecesOf(encodeFrame([Buffer.alloc(mebibyte)]));
  const joiner = new PieceJoiner();
  t.throws(
    () => {
      for (let i = 0; i < 513; i++) joiner.join(piece);
    },
    { instanceOf: DecodeError },
  );
  t.throws(() => new PieceJoiner().join(piece.subarray(0, 100)), { instanceOf: DecodeError });
});

test('pieces are sent only to peers that accept them', (t) => {
  const headers = new Metadata();
  t.false(takesPieces(headers));
  offerPieces(headers);
  t.true(takesPieces(headers));
});

test('a payload in several parts arrives whole, although the joiner only borrows each piece', (t) => {
  const payload = [30, mebibyte / 8 - 30, 0, 300_000, 7].map((bytes, i) => Buffer.alloc(bytes, `part ${i}`));
  const joiner = new PieceJoiner(allocateSlab);
  const joined = Array.from(splitPayload(payload), (parts) => {
    const message = Buffer.concat(parts);
    const slab = allocateSlab(message.length).fill(message);
    const whole = joiner.join(slab);
    unpin(slab);
    return whole;
  });
  t.is(joined.length, 4);
  t.true(joined.at(-1)?.equals(encodeFrame(payload)));
});
