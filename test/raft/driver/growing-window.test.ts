import { Duplex } from 'node:stream';
import test from 'ava';
import { GrowingWindow } from '../../../src/raft/driver/transport/growing-window.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const mebibyte = 1 << 20;

for (const [msPerMebibyte, expected] of [
  [10, [2, 4, 8, 16]],
  [400, [2, 4]],
  [1100, []],
] as const)
  test(`a link that takes ${msPerMebibyte} ms per MiB ends with a window of ${expected.at(-1) ?? 1} MiB`, (t) => {
    const sizes: number[] = [];
    const session = {
      destroyed: false,
      settings: () => undefined,
      setLocalWindowSize: (bytes: number) => sizes.push(bytes / mebibyte),
    };
    const clock = new FakeClock();
    const window = new GrowingWindow({ call: { stream: Object.assign(new Duplex(), { session }) } }, clock);
    for (let count = 0; count < 100; count++) {
      clock.advance(msPerMebibyte);
      window.received(mebibyte);
    }
    t.deepEqual(sizes, [...expected]);
  });
