import type { ScanFilter } from '../../../model/filter/filter-scheduler.ts';
import { isResumed, type Lease } from '../../consumers/lease.ts';
import { addRedelivery } from '../../commands/leases.ts';
import type { Allowance } from '../../queues/allowance.ts';
import type { QueueReader, StoredRun } from '../../queues/queue-reader.ts';
import type { ReadAhead } from '../../queues/read-ahead.ts';
import type { QueueIndex, QueueUnits } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { Picked } from './picked.ts';
import { isVisibleTo } from '../../../model/message/recipient.ts';

interface Queue {
  readonly topic: TopicState;
  readonly queueId: number;
  readonly allowance: Allowance;
}

interface Wanted {
  readonly offsets: readonly number[];
  /** What to add to each message's attempt number. */
  readonly step: number;
  /** Whether consecutive messages of a pack are delivered together. */
  readonly inRuns: boolean;
  /** Applies only to the messages of a deferred range, which no receive has tested yet. */
  readonly filter?: ScanFilter | undefined;
}

/** Consecutive messages whose leases have the same generation and attempt number. */
interface LeasedRange extends Pick<Lease, 'generation' | 'attempt'> {
  readonly first: number;
  end: number;
  readonly isUntested: boolean;
}

/** The maximum number of ConsumeQueue entries fetched at once. */
const unitsStep = 1024;

/** Picks messages that already have a lease. */
export class Redeliveries {
  readonly #queues: Pick<QueueIndex, 'read'>;
  readonly #reader: QueueReader;

  constructor(queues: Pick<QueueIndex, 'read'>, reader: QueueReader) {
    this.#queues = queues;
    this.#reader = reader;
  }

  /** Adds the wanted messages to `picked` in order, until one does not fit. Omits the messages that retention has deleted. */
  async pick(queue: Queue, wanted: Wanted, picked: Picked): Promise<void> {
    const { topic, queueId, allowance } = queue;
    const { offsets, step } = wanted;
    let units: QueueUnits | undefined;
    // The ranges capture the leases before any await, so that the lease command cannot replace a newer lease.
    const ranges = rangesOf(offsets, picked);
    for (const [index, { first, end, generation, attempt, isUntested }] of ranges.entries()) {
      const test = filterFor(wanted, isUntested);
      for (let offset = first; offset < end;) {
        if (!covers(units, offset)) {
          const read = this.#queues.read(
            topic.config.name,
            queueId,
            offset,
            unbrokenCount(ranges, index, offset),
          );
          units = read instanceof Promise ? await read : read;
        }
        const stored = this.#read(queue, units, offset, runMax(wanted, test, end - offset));
        const run = stored instanceof Promise ? await stored : stored;
        if (run === undefined) offset += 1;
        else if (isForOtherGroup(run, picked) || (test && !(await test.matches(run.record)))) {
          // The message was skipped or deferred, and was redriven to another consumer group or does not match.
          discard(picked, offset, generation);
          offset += 1;
        } else if (take(picked, allowance, { offset, attempt: attempt + step, replaced: generation, ...run }))
          offset += run.count;
        else return;
      }
    }
  }

  #read(
    { topic, queueId, allowance }: Queue,
    units: QueueUnits | undefined,
    offset: number,
    most: number,
  ): StoredRun | undefined | Promise<StoredRun | undefined> {
    if (units === undefined || units.count === 0) return undefined;
    const i = offset - units.from;
    if (most > 1) {
      const ahead = (): ReadAhead => ({ cursors: [{ units, i }], messages: most, bytes: allowance.bytes });
      return this.#reader.run(topic, queueId, units, { i, most, ahead });
    }
    const stored = this.#reader.next({ topic, queueId, units }, i);
    return stored instanceof Promise
      ? stored.then((record) => record && { record, count: 1 })
      : { record: stored, count: 1 };
  }
}

function rangesOf(offsets: readonly number[], { progress }: Picked): LeasedRange[] {
  const ranges: LeasedRange[] = [];
  if (progress === undefined) return ranges;
  for (const offset of offsets) {
    const lease = progress.leases.get(offset);
    const { generation = 0, attempt = 0 } = lease ?? {};
    const last = ranges.at(-1);
    if (last?.end === offset && last.generation === generation && last.attempt === attempt) last.end += 1;
    else ranges.push({ first: offset, end: offset + 1, generation, attempt, isUntested: isResumed(lease) });
  }
  return ranges;
}

function filterFor({ filter }: Wanted, isUntested: boolean): ScanFilter | undefined {
  return isUntested ? filter : undefined;
}

/** Returns how many of the remaining messages of a range one read may return. A filter tests them one at a time. */
function runMax({ inRuns }: Wanted, test: ScanFilter | undefined, remaining: number): number {
  return inRuns && test === undefined ? remaining : 1;
}

function isForOtherGroup({ record }: StoredRun, { progress }: Picked): boolean {
  return !isVisibleTo(record, progress?.ref.group);
}

function discard(picked: Picked, offset: number, generation: number): void {
  (picked.discarded ??= []).push(offset, generation);
}

function covers(units: QueueUnits | undefined, offset: number): boolean {
  return units !== undefined && offset >= units.from && offset < units.from + units.count;
}

/** Counts up to `unitsStep` wanted messages that follow each other without a gap, from an offset in the range at `index`. */
function unbrokenCount(ranges: readonly LeasedRange[], index: number, offset: number): number {
  let end = ranges[index]?.end ?? offset;
  for (let next = index + 1; ranges[next]?.first === end && end - offset < unitsStep; next++)
    end = ranges[next]?.end ?? end;
  return Math.min(unitsStep, end - offset);
}

/** Adds a pick, or returns false if it does not fit. */
function take({ picks, redeliveries }: Picked, allowance: Allowance, pick: Picked['picks'][number]): boolean {
  const { offset, count, replaced, attempt, record } = pick;
  if (!allowance.fits(record.length)) return false;
  allowance.take(record.length, count);
  for (let i = 0; i < count; i++) addRedelivery(redeliveries, offset + i, replaced, attempt);
  picks.push(pick);
  return true;
}
