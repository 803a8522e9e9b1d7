import { createHash } from 'node:crypto';
import test from 'ava';
import {
  firstQueueOf,
  formerOwnerOf,
  groupOfQueue,
  inOrderFor,
  isNewPart,
  ownerOf,
  partOfQueue,
  placed,
  readPlacement,
  settled,
  shareOf,
  sliceCount,
  sliceOf,
  spread,
  writeTargetOf,
  writePlacement,
  type Placement,
} from '../../src/model/placement.ts';
import { DecodeError, Reader, Writer } from '../../src/bytes/bytes.ts';
import { seed } from '../support/seed.ts';

const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `g${at}`);
const slices = Array.from({ length: sliceCount }, (_, slice) => slice);
const noGroup = (): boolean => false;

function bytesOf(placement: Placement): Buffer {
  const writer = new Writer();
  writePlacement(writer, placement);
  return writer.finish();
}

test('slices are assigned evenly for any number of broker groups', (t) => {
  for (let count = 1; count <= sliceCount; count++) {
    const placement = placed(names(count), 1);
    const owned = placement.groups.map(
      (_group, part) => slices.filter((slice) => ownerOf(placement, slice) === part).length,
    );
    t.true(Math.max(...owned) - Math.min(...owned) <= 1, `${count} groups: ${owned.join(' ')}`);
    t.deepEqual(
      owned.map((own) => own / sliceCount),
      placement.groups.map((_group, part) => shareOf(placement, part)),
    );
  }
});

test('a placement round-trips through its encoding, and one with unowned slices is refused', (t) => {
  const placement = placed(['g0', 'zweite Gruppe', 'g2'], Date.now());
  t.deepEqual(readPlacement(new Reader(bytesOf(placement))), placement);
  t.throws(() => readPlacement(new Reader(bytesOf({ ...placement, owners: [0, 0] }))), {
    instanceOf: DecodeError,
    message: 'a placement has 0 slices',
  });
  t.throws(() => readPlacement(new Reader(bytesOf({ ...placement, owners: [3, 120] }))), {
    instanceOf: DecodeError,
  });
  const later = bytesOf(placement);
  later[0] = 4;
  t.throws(() => readPlacement(new Reader(later)), { message: 'a placement has the unknown layout 4' });
  const wanted = { ...placement, home: 2, goal: ['all'] };
  t.deepEqual(readPlacement(new Reader(bytesOf(wanted))), wanted);
  t.throws(() => readPlacement(new Reader(bytesOf({ ...wanted, home: 3 }))), { instanceOf: DecodeError });
  const moving = spread(placement, ['g0'], 7);
  t.deepEqual(readPlacement(new Reader(bytesOf(moving))), moving);
  t.throws(() => readPlacement(new Reader(bytesOf({ ...moving, formerOwners: [0, 119] }))), {
    instanceOf: DecodeError,
  });
});

test('as few slices as possible move, and the groups of the topic then have equally many', (t) => {
  const counts = [1, 2, 3, 5, 7, 120];
  for (const from of counts)
    for (const to of counts) {
      const placement = placed(names(from), 1);
      const next = spread(placement, names(to), 2);
      const moved = slices.filter((slice) => ownerOf(next, slice) !== ownerOf(placement, slice));
      const owned = names(to).map(
        (_group, part) => slices.filter((slice) => ownerOf(next, slice) === part).length,
      );
      t.is(next.groups.length, Math.max(from, to), 'a group without slices keeps its part');
      t.true(Math.max(...owned) - Math.min(...owned) <= 1, `${from} to ${to}: ${owned.join(' ')}`);
      const surplus = placement.groups.map((_group, part) =>
        Math.max(0, Math.round(shareOf(placement, part) * sliceCount) - (owned[part] ?? 0)),
      );
      t.is(
        moved.length,
        surplus.reduce((sum, one) => sum + one, 0),
        `${from} to ${to}`,
      );
      for (const slice of slices) {
        const former = moved.includes(slice) ? next.groups[ownerOf(placement, slice)] : undefined;
        t.is(formerOwnerOf(next, slice), former);
      }
      t.is(formerOwnerOf(settled(next), 0), undefined);
      t.true(settled(next).version > next.version);
    }
});

test('a part is new while all of its slices came with the last move', (t) => {
  const next = spread(placed(['g0', 'g1'], 1), ['g0', 'g1', 'g2'], 2);
  t.deepEqual(
    next.groups.map((_group, part) => isNewPart(next, part)),
    [false, false, true],
  );
  t.false(isNewPart(settled(next), 2));
  const idle = settled(spread(next, ['g0'], 3));
  t.false(isNewPart(spread(idle, ['g0', 'g1'], 5), 1), 'it may have messages from before');
});

test('messages spread evenly over the slices', (t) => {
  t.log(`seed ${seed}`);
  const counts = slices.map(() => 0);
  for (let message = 0; message < 120_000; message++) {
    const slice = sliceOf(createHash('md5').update(`${seed} ${message}`).digest(), 0);
    counts[slice] = (counts[slice] ?? 0) + 1;
  }
  // 1,000 each; a deviation of 8 sigma does not happen.
  t.true(Math.min(...counts) > 750 && Math.max(...counts) < 1250, counts.join(' '));
});

test('while an owner is unavailable the others share its slices, and nothing else moves', (t) => {
  const placement = placed(names(4), 1);
  const isAway = (group: string): boolean => group === 'g1';
  const newOwners = new Map<string, number>();
  for (const slice of slices) {
    const [before, now] = [writeTargetOf(placement, slice, noGroup), writeTargetOf(placement, slice, isAway)];
    if (before !== 'g1') t.is(now, before);
    else newOwners.set(now, (newOwners.get(now) ?? 0) + 1);
  }
  t.deepEqual(Object.fromEntries(newOwners), { g0: 10, g2: 10, g3: 10 });
  t.is(
    writeTargetOf(placement, 0, () => true),
    'g0',
    'no other group is available either',
  );
});

test('the order of the broker groups depends only on the topic name', (t) => {
  const groups = names(5);
  const homes = new Set<string | undefined>();
  for (let topic = 0; topic < 100; topic++) {
    const order = inOrderFor(`t${topic}`, groups);
    t.deepEqual(inOrderFor(`t${topic}`, groups.toReversed()), order);
    t.deepEqual(order.toSorted(), groups);
    homes.add(order[0]);
  }
  t.is(homes.size, groups.length);
});

test('a queue id identifies its broker group', (t) => {
  const placement = placed(names(3), 1);
  for (const [part, group] of placement.groups.entries())
    for (const queueId of [firstQueueOf(part), firstQueueOf(part + 1) - 1]) {
      t.is(partOfQueue(queueId), part);
      t.is(groupOfQueue(placement, queueId), group);
    }
});
