import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { nextMove } from '../../src/broker/storage/retention/retention-policy.ts';
import { segmentLimits, volumeWarning } from '../../src/broker/storage/segments/segment-limits.ts';
import { SegmentRoller } from '../../src/broker/storage/segments/segment-roller.ts';
import { done } from '../../src/errors/outcome.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import { draft, initialConfig, type LogDriver } from '../commitlog/helpers.ts';
import { SimMachine } from '../commitlog/sim-machine.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { rethrow } from '../support/tasks.ts';

const [mib, gib, hourMs] = [2 ** 20, 2 ** 30, 3_600_000];
const retention = { maxAgeMs: 72 * hourMs, maxBytes: Number.MAX_SAFE_INTEGER, minSegments: 2 };
const defaults = { segmentBytes: gib, retention, roomBytes: 3 * gib, snapshotBytes: 0 };

/** A leader whose segments end at 8 MiB, or after one minute. */
class FakeLeader {
  readonly clock = new FakeClock();
  readonly store = { segmentHasMessages: false };
  readonly space = { roomBytes: 192 * mib, needsCleanup: false };
  readonly warnings: string[] = [];
  readonly roller: SegmentRoller;
  readonly #driver: LogDriver;

  private constructor(driver: LogDriver) {
    this.#driver = driver;
    const note = (_fields: object, text: string): void => void this.warnings.push(text);
    this.roller = new SegmentRoller({
      clock: this.clock,
      log: driver.log,
      store: this.store,
      space: this.space,
      boundaries: { bytesAt: () => undefined },
      retention: { ...retention, maxAgeMs: 12 * 60_000 },
      logger: { warn: note, error: note },
      onFatal: rethrow,
      format: () => dataFormats.earlySegmentEnds,
      leader: () => ({
        beginSegment: (reply) => {
          this.send(8);
          this.store.segmentHasMessages = false;
          reply(done(null));
        },
      }),
    });
  }

  static async start(): Promise<FakeLeader> {
    const config = { ...initialConfig, format: dataFormats.earlySegmentEnds };
    return new FakeLeader(await new SimMachine(1).open({ segmentBytes: 64 * mib, initialConfig: config }));
  }

  send(bytes: number, ageMs = 0): void {
    this.#driver.own({ ...draft(0, bytes), storeTimestampMs: this.clock.wallMs() - ageMs });
    this.store.segmentHasMessages = true;
  }

  /** Lets time pass, and returns the number of sealed segments. */
  async sealedAfter(seconds: number): Promise<number> {
    for (let second = 0; second < seconds; second++) {
      this.clock.advance(1000);
      await nextTurn();
    }
    return this.#driver.log.boundaries().length;
  }
}

test('S37 a segment with messages ends by age, and the log then stays idle', async (t) => {
  const leader = await FakeLeader.start();
  leader.send(100);
  t.is(await leader.sealedAfter(59), 0);
  t.is(await leader.sealedAfter(1), 1);
  t.is(await leader.sealedAfter(300), 1);
});

test("a segment's age includes the time before the broker started", async (t) => {
  const leader = await FakeLeader.start();
  leader.send(100, hourMs);
  t.is(await leader.sealedAfter(9), 0);
  t.is(await leader.sealedAfter(1), 1);
});

test('a clock that was set back does not postpone the end of a segment', async (t) => {
  const leader = await FakeLeader.start();
  leader.send(100);
  leader.clock.set(-hourMs);
  t.is(await leader.sealedAfter(60), 1);
});

test('a burst ends a segment by size between two checks', async (t) => {
  const leader = await FakeLeader.start();
  for (let i = 0; i < 9; i++) leader.send(mib);
  t.is(await leader.sealedAfter(0), 1);
});

test('disk pressure ends a segment only if retention has no other to delete', async (t) => {
  const leader = await FakeLeader.start();
  leader.send(2 * mib);
  t.is(await leader.sealedAfter(2), 0);
  leader.space.needsCleanup = true;
  t.is(await leader.sealedAfter(1), 1);
  leader.send(2 * mib);
  t.is(await leader.sealedAfter(2), 1);
});

test('a volume that is too small is reported once', async (t) => {
  const leader = await FakeLeader.start();
  t.deepEqual(leader.warnings, []);
  leader.space.roomBytes = 0;
  await leader.sealedAfter(3);
  t.is(leader.warnings.length, 1);
  t.regex(leader.warnings.join(), /too small for commitLog.segmentBytes/);
});

test('the limits follow the volume, maxBytes and the size of the snapshots', (t) => {
  t.like(segmentLimits(defaults), { bytes: 128 * mib, ageMs: 6 * hourMs });
  t.is(segmentLimits({ ...defaults, retention: { ...retention, maxBytes: 240 * mib } }).bytes, 10 * mib);
  t.is(segmentLimits({ ...defaults, roomBytes: 0 }).bytes, 4 * mib);
  const largeState = { ...defaults, snapshotBytes: 32 * mib };
  t.like(segmentLimits(largeState), { bytes: 256 * mib, ageMs: 6 * hourMs });
  t.like(segmentLimits({ ...largeState, roomBytes: gib }), { bytes: 128 * mib, ageMs: 18 * hourMs });
});

test('the warning names what does not suit the volume', (t) => {
  const log = { format: dataFormats.earlySegmentEnds, position: 0 };
  t.is(volumeWarning(defaults, log), undefined);
  t.regex(volumeWarning(defaults, { ...log, format: 6 }) ?? '', /finalize-upgrade/);
  t.regex(volumeWarning({ ...defaults, snapshotBytes: gib }, log) ?? '', /snapshots/);
  t.regex(volumeWarning(defaults, { ...log, position: 2 ** 51 }) ?? '', /positions/);
});

test('snapshots count toward maxBytes', (t) => {
  const settings = { ...retention, maxBytes: 600 };
  const view = {
    boundaries: [1, 2, 3, 4, 5].map((n) => ({ index: toIndex(n), position: 100 * n })),
    start: 0,
    end: 600,
    oldTo: 0,
    oldBytesMax: 0,
    wantedBytes: 0,
    space: { roomBytes: 1000, unusedBytes: 400, freeBytes: 500 },
    indexMax: 5,
    pendingBytes: 0,
    bytesBetween: (from: number, to: number) => to - from,
    pendingBytesBelow: () => 0,
  };
  t.is(nextMove(settings, view), undefined);
  t.is(nextMove(settings, { ...view, snapshotBytesAt: () => 50 })?.position, 200);
});
