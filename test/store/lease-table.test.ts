import test from 'ava';
import { LeaseTable } from '../../src/store/consumers/lease-table.ts';

test('a lease table behaves like a map that is sorted by offset', (t) => {
  let seed = 1;
  const random = (below: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % below;
  for (const base of [0, 2 ** 40 + 3]) {
    const table = new LeaseTable<{ step: number }>();
    const model = new Map<number, { step: number }>();
    for (let step = 0; step < 1000; step++) {
      const [first, count, action] = [base + random(600), 1 + random(90), random(100)];
      const lease = { step };
      if (action < 40) table.set(first, lease, count);
      else table.delete(first, count);
      for (let offset = first; offset < first + count; offset++)
        if (action < 40) model.set(offset, lease);
        else model.delete(offset);
      if (action === 99) {
        table.delete(base, 700);
        model.clear();
      }
      const probe = base + random(700);
      let end = probe;
      while (end < probe + count && model.get(end) === model.get(probe)) end += 1;
      t.is(table.runEnd(probe, probe + count), end);
      const sorted = [...model].toSorted(([a], [b]) => a - b);
      t.is(
        JSON.stringify([table.size, table.get(probe), table.has(probe), [...table]]),
        JSON.stringify([model.size, model.get(probe), model.has(probe), sorted]),
      );
      t.is([...table.keys()].join(), sorted.map(([offset]) => offset).join());
      t.is([...table.values()].length, model.size);
    }
  }
});

test('leases can be deleted while the table is iterated', (t) => {
  const table = new LeaseTable<object>();
  for (let offset = 60; offset < 200; offset++) table.set(offset, {});
  let visited = 0;
  for (const offset of table.keys()) {
    table.delete(offset);
    visited += 1;
  }
  t.deepEqual([visited, table.size], [140, 0]);
});

test('adding many leases below an existing one takes linear time', (t) => {
  const table = new LeaseTable<object>();
  table.set(1_000_000, {});
  const before = process.cpuUsage();
  for (let offset = 0; offset < 1_000_000; offset += 125) table.set(offset, {});
  t.is([...table.keys()].indexOf(1_000_000), 8000);
  t.true(process.cpuUsage(before).user < 1_000_000);
});
