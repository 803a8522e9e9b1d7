import test from 'ava';
import { Retention } from '../../src/broker/storage/retention/retention.ts';
import { silentSink, type LogSink } from '../../src/commitlog/log-sink.ts';
import { DurationHistogram } from '../../src/metrics/duration-histogram.ts';
import { toIndex, toTerm, type Index } from '../../src/raft/core/types.ts';
import type { BatchInfo } from '../../src/raft/driver/raft-log.ts';
import { ReplicatedState } from '../../src/store/state.ts';
import { FakeQueues } from '../store/fake-queues.ts';
import { FakeLog } from '../store/fake-log.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { FlotillaError, InvariantError } from '../../src/errors/flotilla-error.ts';
import { SyncError } from '../../src/runtime/disk-error.ts';

const segmentBytes = 1000;
const maxAgeMs = 60_000;

interface Past {
  /** How long ago all segments were written. */
  readonly idleMs?: number;
  readonly hasQueueFiles?: boolean;
  readonly logger?: LogSink;
}

interface FakeLeader {
  readonly clock: FakeClock;
  readonly retention: Retention;
  /** The floors that retention proposed. */
  readonly floors: number[];
  /** The errors with which the next reads of the log fail. */
  readonly readErrors: Error[];
  readonly fatal: Error[];
}

/** A leader of a log of six segments. */
function lead({ idleMs = 0, logger = silentSink, hasQueueFiles = false }: Past = {}): FakeLeader {
  const clock = new FakeClock();
  const writtenMs = clock.wallMs() - idleMs;
  const floors: number[] = [];
  const readErrors: Error[] = [];
  const fatal: Error[] = [];
  const queues = new FakeQueues();
  const state = new ReplicatedState(queues, 1024);
  state.lastTimestampMs = writtenMs;
  const began = (index: Index): BatchInfo => ({
    index,
    term: toTerm(1),
    kind: 'data',
    recordCount: 0,
    bytes: 0,
    offset: 0,
    storeTimestampMs: writtenMs,
    data: Buffer.alloc(0),
  });
  const retention = new Retention({
    clock,
    segmentBytes,
    log: {
      boundaries: () => [1, 2, 3, 4, 5].map((i) => ({ index: toIndex(10 * i), position: segmentBytes * i })),
      floor: { index: toIndex(0), term: toTerm(0), end: 0, chain: Buffer.alloc(8), config: noConfig },
      bytesBetween: (from, to) => to - from,
      read: async (from) => {
        const error = readErrors.shift();
        if (error !== undefined) throw error;
        return [began(from)];
      },
      stats: { ...noStats, endPosition: 5.5 * segmentBytes },
    },
    store: { persistedIndex: toIndex(60), log: new FakeLog(), queues, state },
    settings: { maxAgeMs: Math.max(maxAgeMs, 2 * idleMs), maxBytes: Number.MAX_SAFE_INTEGER, minSegments: 2 },
    logger,
    onFatal: (error) => void fatal.push(error),
    hasLeader: () => true,
    leader: () => ({
      time: { appliedMs: () => clock.wallMs() },
      advanceLegacyFloor: ({ position }) => void floors.push(position),
      moveFloor: ({ position }) => void floors.push(position),
      trims: {
        isEnabled: hasQueueFiles,
        force: () => undefined,
        release: () => undefined,
        remoteConsumers: { check: async () => new Set() },
      },
      storePendingAgain: (_below, reply) => reply(true),
    }),
    space: {
      needsCleanup: false,
      roomBytes: 100 * segmentBytes,
      unusedBytes: 50 * segmentBytes,
      freeBytes: 150 * segmentBytes,
      volumeBytes: 200 * segmentBytes,
    },
    spaceShort: () => false,
    neededFrom: () => undefined,
  });
  return { clock, retention, floors, readErrors, fatal };
}

const noConfig = { version: 1, members: [] };
const noStats = {
  syncTimes: new DurationHistogram(),
  lastIndex: 60,
  endPosition: 0,
  pendingBytes: 0,
  writtenBytes: 0,
  groups: 0,
  syncs: 0,
};

/** Advances the clock by `ms`, allowing time for each decision. */
async function pass(clock: FakeClock, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 1000) {
    clock.advance(1000);
    for (let i = 0; i < 50; i++) await Promise.resolve();
  }
}

test('S9 segments are deleted when they reach the age limit', async (t) => {
  const { clock, retention, floors } = lead();
  await pass(clock, maxAgeMs - 1000);
  t.deepEqual(floors, []);
  await pass(clock, 3000);
  t.deepEqual(floors, [3 * segmentBytes]);
  t.is(retention.clockDoubt, undefined);
  retention[Symbol.dispose]();
});

test('S10 B47 a wall clock that jumps ahead deletes nothing', async (t) => {
  const { clock, retention, floors } = lead();
  await pass(clock, 3000);
  clock.suspend(10 * maxAgeMs);
  await pass(clock, 5000);
  t.deepEqual(floors, []);
  t.regex(retention.clockDoubt ?? '', /moved by 600000 ms/);
  retention[Symbol.dispose]();
});

test('S10 with queue files, segments reach the age limit in real time despite a clock jump', async (t) => {
  const { clock, retention, floors } = lead({ hasQueueFiles: true });
  await pass(clock, 3000);
  clock.suspend(10 * maxAgeMs);
  await pass(clock, maxAgeMs - 4000);
  t.deepEqual(floors, []);
  await pass(clock, 3000);
  t.deepEqual(floors, [5 * segmentBytes]);
  retention[Symbol.dispose]();
});

const minuteMs = 60_000;

/** Captures the leader's log output. */
function listen(): { lines: string[]; logger: LogSink } {
  const lines: string[] = [];
  const keep = (_fields: object, message: string): void => void lines.push(message);
  return { lines, logger: { info: keep, warn: keep, error: keep } };
}

test('S10 a gap of minutes before a broker leads makes the clock suspect at once, but logs no warning', async (t) => {
  const { lines, logger } = listen();
  const { clock, retention } = lead({ idleMs: 9 * minuteMs, logger });
  await pass(clock, 1000);
  t.regex(retention.clockDoubt ?? '', /541000 ms ahead of the log/);
  await pass(clock, 10 * minuteMs);
  t.is(retention.clockDoubt, undefined);
  t.deepEqual(lines, []);
  retention[Symbol.dispose]();
});

test('S10 a distrusted clock is logged once, and once more when it is trusted again', async (t) => {
  const { lines, logger } = listen();
  const { clock, retention } = lead({ idleMs: 20 * minuteMs, logger });
  await pass(clock, 9 * minuteMs);
  t.deepEqual(lines, []);
  await pass(clock, 10 * minuteMs);
  t.is(lines.length, 1);
  t.regex(lines[0] ?? '', /^the clock may be wrong/);
  await pass(clock, 10 * minuteMs);
  t.is(lines.length, 2);
  t.regex(lines[1] ?? '', /^the clock is trusted again/);
  clock.set(minuteMs);
  await pass(clock, 12 * minuteMs);
  t.is(lines.length, 3, 'a new suspicion is reported again');
  retention[Symbol.dispose]();
});

for (const [format, hasQueueFiles] of [
  ['with queue files', true],
  ['in older formats', false],
] as const) {
  test(`a violated invariant or a failed sync in retention is fatal ${format}`, async (t) => {
    for (const error of [new InvariantError('broken'), new SyncError('/data', new Error('EIO'))]) {
      const { clock, floors, readErrors, fatal } = lead({ hasQueueFiles });
      readErrors.push(error);
      await pass(clock, 2 * maxAgeMs);
      t.deepEqual({ fatal, floors }, { fatal: [error], floors: [] });
    }
  });

  test(`retention continues after transient errors ${format}, and warns once`, async (t) => {
    const { lines, logger } = listen();
    const { clock, floors, readErrors, fatal } = lead({ hasQueueFiles, logger });
    for (const code of ['ENOSPC', 'EMFILE', 'ECONNREFUSED'])
      readErrors.push(Object.assign(new Error(code), { code }));
    for (const code of ['DISK_FULL', 'STORAGE_FAILED', 'NOT_LEADER', 'CLOSED'] as const)
      readErrors.push(new FlotillaError(code, code));
    await pass(clock, 2 * maxAgeMs);
    t.deepEqual({ fatal, readErrors }, { fatal: [], readErrors: [] });
    t.is(floors.length, 1);
    t.is(lines.length, 1);
  });
}
