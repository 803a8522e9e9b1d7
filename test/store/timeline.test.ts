import test from 'ava';
import { Timeline } from '../../src/store/timeline.ts';
import * as fc from '../support/fast-check.ts';

const hourMs = 3_600_000;
const startMs = 1_800_000_000_000;

interface Entry {
  readonly position: number;
  readonly storedMs: number;
  readonly trueMs: number;
}

/** Writes two entries with each clock error, and finally two with the right clock. */
function write(errorsMs: readonly number[]): { timeline: Timeline; entries: Entry[] } {
  let timeline = new Timeline();
  const entries: Entry[] = [];
  for (const errorMs of [...errorsMs, 0].flatMap((ms) => [ms, ms])) {
    const position = entries.length;
    const trueMs = startMs + 1000 * position;
    const toMs = trueMs + errorMs;
    const fromMs = entries.at(-1)?.storedMs ?? 0;
    const offsetMs = Math.max(0, timeline.offsetMs - (toMs - fromMs - 1000));
    if (offsetMs !== timeline.offsetMs) timeline = timeline.with({ position, fromMs, toMs, offsetMs });
    entries.push({ position, storedMs: toMs, trueMs });
  }
  return { timeline: Timeline.decode(timeline.encode()), entries };
}

const errors = (maxLength: number): fc.Arbitrary<number[]> =>
  fc.array(fc.constantFrom(...[0, 1, -1, 8, -8, 90_000, -90_000].map((hours) => hours * hourMs)), {
    maxLength,
    size: 'max',
  });

test('S51 after any clock errors, no message looks older than it is, and ages follow the order of the log', (t) => {
  fc.assert(
    fc.property(errors(60), (errorsMs) => {
      const { timeline, entries } = write([0, ...errorsMs]);
      const times = entries.map(({ position, storedMs }) => timeline.latestMs(position, storedMs));
      return entries.every(({ trueMs }, at) => (times[at] ?? 0) >= Math.max(trueMs, times[at - 1] ?? 0));
    }),
  );
  t.pass();
});

test('S51 messages from a clock that was ahead age from its correction, and older ones keep their age', (t) => {
  const { timeline, entries } = write([0, 90_000 * hourMs]);
  t.deepEqual(
    entries.map(({ position, storedMs }) => timeline.latestMs(position, storedMs) - startMs),
    [0, 1000, 4000, 4000, 4000, 5000],
  );
});

test('a search for a correct store time starts exactly at its message, whatever errors surround it', (t) => {
  fc.assert(
    fc.property(errors(20), (errorsMs) => {
      const { timeline, entries } = write([0, ...errorsMs]);
      const correct = entries.filter(({ storedMs, trueMs }) => storedMs === trueMs);
      return correct.every((wanted) =>
        entries.every(
          ({ position, storedMs }) =>
            timeline.isSince(wanted.trueMs, position, storedMs) === position >= wanted.position,
        ),
      );
    }),
  );
  t.pass();
});
