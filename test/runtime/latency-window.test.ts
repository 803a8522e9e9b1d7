import test from 'ava';
import { LatencyWindow } from '../../src/runtime/latency-window.ts';

const MiB = 1 << 20;

/** Returns the window after a fast small write, some slow small ones, and an equally slow large one. */
function bytesAfter(slowWrites: number): number {
  const window = new LatencyWindow(undefined, 10_000);
  window.record(1000, 2, 10);
  for (let n = 0; n < slowWrites; n++) window.record(1000, 2, 800);
  window.record(MiB, 20, 800);
  return window.bytes;
}

test('small writes that wait for other writers do not keep the window large', (t) => {
  t.true(bytesAfter(5) < MiB);
});

test('a latency that lasts counts as fixed, and does not shrink the window', (t) => {
  t.true(bytesAfter(20) > MiB);
});
