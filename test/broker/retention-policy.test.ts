import test from 'ava';
import { ClockFence } from '../../src/broker/storage/retention/clock-fence.ts';
import {
  nextMove,
  noConsumerBudget,
  type MoveView,
  type RetentionView,
} from '../../src/broker/storage/retention/retention-policy.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import { nextLegacyFloor } from '../../src/broker/storage/retention/legacy-retention.ts';

const segmentBytes = 100;
const unlimited = Number.MAX_SAFE_INTEGER;
const settings = { maxAgeMs: 1000, maxBytes: unlimited, minSegments: 2 };

/** A log of segments 0..9, each of ten entries; the last is active. */
const view: RetentionView = {
  boundaries: Array.from({ length: 9 }, (_, i) => ({
    index: toIndex(10 * (i + 1)),
    position: 100 * (i + 1),
  })),
  segmentBytes,
  end: 950,
  oldTo: 0,
  spaceShort: false,
  segmentsMax: 100,
  indexMax: unlimited,
  unconsumedFrom: unlimited,
  pendingBytes: 0,
};

function floorOf(change: Partial<RetentionView>, more: Partial<typeof settings> = {}): number | undefined {
  return nextLegacyFloor({ ...settings, ...more }, { ...view, ...change })?.position;
}

test('nothing is deleted while no limit is reached', (t) => {
  t.is(floorOf({}), undefined);
  t.is(floorOf({ boundaries: [], oldTo: 500 }), undefined);
});

test('old segments are deleted, except for the minimum that is kept', (t) => {
  t.is(floorOf({ oldTo: 300 }), 300);
  t.is(floorOf({ oldTo: 900 }), 700);
  t.is(floorOf({ oldTo: 900 }, { minSegments: 20 }), undefined);
});

test('segments beyond the size limit are deleted', (t) => {
  t.is(floorOf({}, { maxBytes: 950 }), undefined);
  t.is(floorOf({}, { maxBytes: 949 }), 100);
  t.is(floorOf({}, { maxBytes: 500 }), 500);
});

test('a nearly full disk frees one segment at a time, regardless of age', (t) => {
  t.is(floorOf({ spaceShort: true }), 100);
});

test('delayed messages block size and space retention from copying them endlessly, but not age retention', (t) => {
  t.is(floorOf({ pendingBytes: 475 }, { maxBytes: 500 }), 500);
  t.is(floorOf({ pendingBytes: 476 }, { maxBytes: 500 }), undefined);
  t.is(floorOf({ pendingBytes: 475, spaceShort: true }), 100);
  t.is(floorOf({ pendingBytes: 476, spaceShort: true }), undefined);
  t.is(floorOf({ pendingBytes: 476, oldTo: 300 }), 300);
});

test('a full disk frees the oldest segment if little of it is pending, regardless of other segments', (t) => {
  t.is(floorOf({ pendingBytes: 800, oldestPendingBytes: 50, spaceShort: true }), 100);
  t.is(floorOf({ pendingBytes: 800, oldestPendingBytes: 51, spaceShort: true }), undefined);
});

test('consumer groups, checkpoints and seeds retain segments, and deletion is rate-limited', (t) => {
  t.is(floorOf({ oldTo: 500, unconsumedFrom: 250 }), 200);
  t.is(floorOf({ oldTo: 500, unconsumedFrom: 99 }), undefined);
  t.is(floorOf({ spaceShort: true, unconsumedFrom: 99 }), undefined);
  t.is(floorOf({ oldTo: 500, indexMax: 39 }), 300);
  t.is(floorOf({ oldTo: 500, segmentsMax: 1 }), 100);
  t.is(floorOf({ oldTo: 500, segmentsMax: 0 }), undefined);
});

const space = { roomBytes: 1600, unusedBytes: 450, freeBytes: 700 };

test('with queue files, the floor moves by the real sizes of segments', (t) => {
  const moved = (change: Partial<MoveView>, maxBytes = unlimited): number | undefined => {
    const sizes = {
      bytesBetween: (from: number, to: number) => (to - from) / 10,
      pendingBytesBelow: () => 10,
    };
    return nextMove(
      { ...settings, maxBytes },
      { ...view, ...sizes, space, start: 0, oldBytesMax: 0, wantedBytes: 0, ...change },
    )?.position;
  };
  t.is(moved({}, 95), undefined);
  t.is(moved({}, 50), 500, 'the rate limit applies only to age');
  t.is(moved({}, 1), 700, 'maxBytes leaves minSegments');
  t.is(moved({ oldTo: 900, oldBytesMax: 1000 }), 900);
  t.is(moved({ oldTo: 900, oldBytesMax: 20 }), 200);
  t.is(moved({ wantedBytes: 25 }), 300);
  t.is(moved({ wantedBytes: 1000 }), 900);
  t.is(moved({ wantedBytes: 1000, indexMax: 39 }), 300);
  t.is(moved({ wantedBytes: 25, pendingBytes: 90 }), undefined);
});

/** Returns the next floor of a log of 950 bytes that starts with `pendingBytes` of pending messages. */
function movedBehind(pendingBytes: number, change: Partial<MoveView> = {}): number | undefined {
  return nextMove(settings, {
    ...view,
    start: 0,
    oldBytesMax: 1000,
    wantedBytes: 500,
    space,
    pendingBytes,
    bytesBetween: (from, to) => to - from,
    pendingBytesBelow: (position) => Math.min(position, pendingBytes),
    ...change,
  })?.position;
}

test('cleanup rewrites pending messages to reach the data behind them, once that frees enough', (t) => {
  t.is(movedBehind(800), 100);
  t.is(movedBehind(801), undefined);
  t.is(movedBehind(800, { wantedBytes: 0 }), undefined);
  t.is(movedBehind(930, { space: { ...space, unusedBytes: 0 } }), 100);
  t.is(movedBehind(945, { space: { ...space, unusedBytes: 0 } }), undefined, 'a rewrite would never end');
  t.is(
    movedBehind(800, { space: { ...space, freeBytes: 150 } }),
    undefined,
    'the copies could fill the volume',
  );
});

test('one move of the floor rewrites only a small part of the room', (t) => {
  t.is(movedBehind(50), 500);
  t.is(movedBehind(400), 100);
  t.is(movedBehind(800, { wantedBytes: 0, oldTo: 900 }), 100);
  t.is(movedBehind(800, { space: { ...space, roomBytes: 32 * 300 } }), 300);
});

const began = { wallMs: 1_000_000, monotonicMs: 500, storedMs: 999_000 };
const later = (ms: number, more = {}): typeof began => ({
  wallMs: began.wallMs + ms,
  monotonicMs: began.monotonicMs + ms,
  storedMs: began.storedMs + ms,
  ...more,
});

test('B47 a wall clock that diverges from the monotonic clock is distrusted until they agree again', (t) => {
  const fence = new ClockFence(began, 72e5);
  t.is(fence.doubt(later(60_000)), undefined);
  t.regex(fence.doubt(later(60_000, { wallMs: began.wallMs + 80_000 })) ?? '', /moved by 20000 ms/);
  t.regex(fence.doubt(later(60_000, { wallMs: began.wallMs + 40_000 })) ?? '', /moved by -20000 ms/);
  t.is(fence.doubt(later(61_000)), undefined);
});

test('B47 a clock that starts ahead of the log is distrusted for that long, at most for the age limit', (t) => {
  const hour = 3_600_000;
  const fence = new ClockFence({ ...began, storedMs: began.wallMs - hour }, 72 * hour);
  t.regex(fence.doubt(later(hour - 1000)) ?? '', /3600000 ms ahead/);
  t.is(fence.doubt(later(hour)), undefined);
  const decades = new ClockFence({ ...began, storedMs: 1 }, 10_000);
  t.not(decades.doubt(later(9000)), undefined);
  t.is(decades.doubt(later(10_000)), undefined);
});

test('B47 a clock behind the timestamps of the log is distrusted', (t) => {
  const fence = new ClockFence(began, 72e5);
  t.regex(fence.doubt(later(1000, { storedMs: began.wallMs + 31_000 })) ?? '', /30000 ms ahead of the wall/);
});

const dayMs = 86_400_000;

test('S10 a clock that is a year ahead does not shorten a long retention', (t) => {
  const wrong = (ms: number) => later(ms, { wallMs: began.wallMs + ms + 365 * dayMs });
  for (const fence of [new ClockFence(began, dayMs), new ClockFence(wrong(0), dayMs)]) {
    t.not(fence.doubt(wrong(1000)), undefined);
    t.is(fence.doubt(wrong(99 * dayMs)), undefined);
    t.true(fence.cutoffMs(wrong(99 * dayMs), 100 * dayMs) < began.storedMs);
    t.true(fence.cutoffMs(wrong(101 * dayMs), 100 * dayMs) > began.storedMs);
  }
});

test('S10 neither drift nor a corrected clock delays retention for good', (t) => {
  const fence = new ClockFence(began, 3 * dayMs);
  const at = (hours: number, jumpMs = 0) =>
    later(hours * 36e5, { wallMs: began.wallMs + hours * (36e5 + 200) + jumpMs });
  for (let hours = 0; hours <= 1000; hours++) t.is(fence.doubt(at(hours)), undefined);
  t.not(fence.doubt(at(1001, 60_000)), undefined);
  t.is(fence.doubt(at(1002, 60_000)), undefined);
});

test('S10 messages with timestamps in the future age by the monotonic clock', (t) => {
  const fence = new ClockFence(began, dayMs);
  const at = (ms: number) => later(ms, { storedMs: began.storedMs + ms + 365 * dayMs });
  for (let ms = 0; ms <= 5 * dayMs; ms += 10_000) fence.doubt(at(ms));
  const lateMs = at(4 * dayMs).storedMs - fence.cutoffMs(at(5 * dayMs), dayMs);
  t.true(lateMs > 0 && lateMs < dayMs / 5);
});

test('topics without a consumer keep a small part of a volume that other files have filled', (t) => {
  t.is(noConsumerBudget({ roomBytes: 0, volumeBytes: 1000 }, Infinity), 5);
  t.is(noConsumerBudget({ roomBytes: 900, volumeBytes: 1000 }, Infinity), 90);
  t.is(noConsumerBudget({ roomBytes: 900, volumeBytes: 1000 }, 200), 20);
});
