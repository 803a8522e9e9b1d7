import test from 'ava';
import { hashesOfRun, murmur3, runHashes, viewOfText } from '../../../src/store/search/hashes.ts';

test('murmur3 gives the published values of MurmurHash3_x86_32', (t) => {
  const hash = (text: string, seed: number): number => {
    const view = viewOfText(text);
    return murmur3(seed, view, 0, view.byteLength);
  };
  t.is(hash('', 0), 0);
  t.is(hash('', 1), 0x514e28b7);
  t.is(hash('test', 0), 0xba6bd213);
  t.is(hash('Hello, world!', 0x9747b28c), 0x24884cba);
  t.is(hash('The quick brown fox jumps over the lazy dog', 0x9747b28c), 0x2fa826cd);
});

test('every number of a run is found under one of its hashes', (t) => {
  for (const [first, last] of [
    [7, 7],
    [15, 16],
    [250, 2000],
    [2 ** 32 - 3, 2 ** 32 + 3],
  ] as const) {
    const listed = hashesOfRun(5, first, last);
    t.true(listed.length <= 2);
    for (const number of [first, last]) t.true(runHashes(5, number).some((hash) => listed.includes(hash)));
  }
});
