import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { toIndex, toTerm, type Index } from '../../../src/raft/core/types.ts';
import { Applier } from '../../../src/raft/driver/applier.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import type { BatchInfo } from '../../../src/raft/driver/raft-log.ts';

const pageEntries = 3;

function batch(index: number): BatchInfo {
  return {
    index: toIndex(index),
    term: toTerm(1),
    kind: 'data',
    recordCount: 0,
    bytes: 0,
    offset: 0,
    storeTimestampMs: 0,
    data: Buffer.alloc(0),
  };
}

const range = (from: number, to: number): BatchInfo[] =>
  Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => batch(from + i));

interface Rig {
  readonly applier: Applier;
  readonly applied: number[];
  readonly reported: number[];
}

/** Entries up to `onDisk` are only on disk, and a read returns one page of them. */
function open(onDisk: number, recordCount = 0): Rig {
  const applied: number[] = [];
  const reported: number[] = [];
  const log = {
    recent: (from: Index, to: Index) =>
      from <= onDisk ? undefined : range(from, to).map((one) => ({ ...one, recordCount })),
    read: async (from: Index, to: Index) =>
      range(from, Math.min(to, from + pageEntries - 1)).map((one) => ({ ...one, recordCount })),
  };
  const state = {
    apply(batches: readonly BatchInfo[]): void {
      for (const { index } of batches) applied.push(index);
    },
    blocked: () => undefined,
  };
  const applier = new Applier({ log, state, clock: systemClock }, toIndex(0), {
    onApplied: (index) => reported.push(index),
    onFailed: (error) => {
      throw error;
    },
  });
  return { applier, applied, reported };
}

async function turns(): Promise<void> {
  for (let i = 0; i < 100; i++) await Promise.resolve();
}

const upTo = (last: number): number[] => range(1, last).map(({ index }) => index);

test('I20 committed entries are applied once and in order, however many a read returns', async (t) => {
  const { applier, applied, reported } = open(8);
  applier.applyTo(toIndex(5));
  await turns();
  t.deepEqual(applied, upTo(5));
  t.deepEqual(reported, [3, 5]);
  applier.applyTo(toIndex(10));
  await turns();
  t.deepEqual(applied, upTo(10));
  t.is(applier.applied, toIndex(10));
});

test('I13 a commit index that grows during a read is not mistaken for applied', async (t) => {
  const { applier, applied } = open(4);
  applier.applyTo(toIndex(4));
  applier.applyTo(toIndex(7));
  t.is(applier.applied, toIndex(0));
  await turns();
  t.deepEqual(applied, upTo(7));
});

test('a repeated or lower commit index changes nothing', (t) => {
  const { applier, applied } = open(0);
  for (const index of [3, 3, 2]) applier.applyTo(toIndex(index));
  t.deepEqual(applied, upTo(3));
});

test('cached entries with many records are applied over several turns', async (t) => {
  const { applier, applied, reported } = open(0, 150);
  applier.applyTo(toIndex(4));
  applier.applyTo(toIndex(5));
  await turns();
  t.deepEqual(reported, [2]);
  while (applied.length < 5) await setImmediate();
  t.deepEqual([reported, applied], [[2, 4, 5], upTo(5)]);
});

test('entries from the disk are applied over several turns, and not after a seed has replaced the log', async (t) => {
  const { applier, applied } = open(3, 1000);
  applier.applyTo(toIndex(3));
  await turns();
  t.deepEqual(applied, [1]);
  await setImmediate();
  t.deepEqual(applied, [1, 2]);
  applier.restartAt(toIndex(10));
  await setImmediate();
  t.deepEqual([applied, applier.applied], [[1, 2], 10]);
});
