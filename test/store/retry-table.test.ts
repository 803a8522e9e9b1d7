import { deepStrictEqual } from 'node:assert';
import test from 'ava';
import * as fc from '../support/fast-check.ts';
import { hashOf } from '../../src/store/consumers/hashed-ids.ts';
import { neverDelivered, noMessageGroup, type Lease } from '../../src/store/consumers/lease.ts';
import { RetryTable } from '../../src/store/consumers/retry-table.ts';

function leaseOf(offset: number): Lease {
  return {
    ...neverDelivered,
    attempt: offset % 3,
    generation: 2 ** 45 + offset,
    deadlineMs: (offset * 7919) % 1000,
    operationId: '',
    messageGroup: offset % 4 === 0 ? noMessageGroup : 0xffff_ffff - (offset % 50),
    ...(offset % 5 === 0 && { crashes: { level: 3, excused: 2, isCurrent: offset % 2 === 0 } }),
  };
}

function check(table: RetryTable, offsets: ReadonlySet<number>): void {
  const all = [...offsets].toSorted((a, b) => a - b).map((offset) => [offset, leaseOf(offset)] as const);
  const firsts = new Map(all.toReversed().map(([offset, { messageGroup }]) => [messageGroup, offset]));
  const heads = all.filter(
    ([offset, { messageGroup }]) => messageGroup === noMessageGroup || firsts.get(messageGroup) === offset,
  );
  const deadlines = heads.map(([, { deadlineMs }]) => deadlineMs);
  deepStrictEqual([...table], all);
  deepStrictEqual(
    [...table.due(100)],
    heads.filter(([, { deadlineMs }]) => deadlineMs <= 100),
  );
  deepStrictEqual(table.nextDueMs, Math.min(...deadlines));
  deepStrictEqual(table.nextDueAfter(100), Math.min(...deadlines.filter((ms) => ms > 100)));
  deepStrictEqual(table.blocked, all.length - heads.length);
  deepStrictEqual(table.count(300, 1200), all.filter(([offset]) => offset >= 300 && offset < 1200).length);
  const inRange = all.filter(([offset]) => offset >= 300 && offset < 1200);
  deepStrictEqual(
    [...table.offsets(300, 1200)],
    inRange.map(([offset]) => offset),
  );
  deepStrictEqual(table.ofClients(new Set([hashOf('')]), -1, [300, 1200], Infinity), inRange);
  const unexpired = all.filter(
    ([offset, { attempt, deadlineMs }]) => offset >= 300 && attempt > 0 && deadlineMs > 2,
  );
  deepStrictEqual(table.countUnexpired(300, 2), unexpired.length);
}

test('the table and its captures match a model while blocks split and merge', (t) => {
  const step = fc.tuple(fc.boolean(), fc.nat(1000), fc.nat(900), fc.integer({ min: 1, max: 3 }));
  const property = fc.property(fc.array(step, { minLength: 6, maxLength: 10 }), (steps) => {
    const [table, offsets] = [new RetryTable(), new Set<number>()];
    for (const [adds, first, count, stride] of steps) {
      const [captured, before] = [table.capture(), new Set(offsets)];
      const shared = table.copy();
      for (let offset = first; offset < first + count; offset += stride)
        if (!adds) deepStrictEqual(table.delete(offset), offsets.delete(offset));
        else if (!offsets.has(offset)) {
          offsets.add(offset);
          table.add(offset, leaseOf(offset));
        }
      check(table, offsets);
      const copy = new RetryTable();
      for (const rows of adds ? captured : [Buffer.concat(captured)]) copy.load(rows);
      check(copy, before);
      check(shared, before);
    }
  });
  t.notThrows(() => fc.assert(property, { numRuns: 15, endOnFailure: true }));
});
