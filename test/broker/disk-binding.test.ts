import test from 'ava';
import type { Member } from '../../src/raft/core/types.ts';
import { keepDisksBound } from '../../src/broker/members/disk-binding.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { FakeNode } from './fake-node.ts';

const voter = (id: string, diskId?: string): Member => ({ id, role: 'voter', diskId, address: `${id}:1` });

const learner = (id: string, diskId?: string): Member => ({ ...voter(id, diskId), role: 'learner' });

function setUp(
  members: readonly Member[],
  addresses: ReadonlyMap<string, string> = new Map(),
): {
  clock: FakeClock;
  node: FakeNode;
  seen: Map<string, string>;
  /** The new addresses of members that have moved. */
  places: Map<string, string>;
  /** The data format of each disk. */
  formats: Map<string, number>;
  sites: Map<string, string>;
  binding: Disposable;
} {
  const clock = new FakeClock();
  const node = new FakeNode(members);
  const seen = new Map<string, string>();
  const places = new Map<string, string>();
  const formats = new Map([['a', 1]]);
  const sites = new Map<string, string>();
  const transport = {
    formatsOf: (peer: string) => {
      const disk = formats.get(peer);
      return disk === undefined ? undefined : { known: 2, disk };
    },
    found: (peer: string) => {
      const diskId = seen.get(peer);
      return diskId === undefined
        ? undefined
        : { diskId, address: places.get(peer) ?? `${peer}:1`, site: sites.get(peer) };
    },
  };
  const self = {
    id: 'a',
    diskId: 'disk-a',
    get format(): number {
      return formats.get('a') ?? 1;
    },
  };
  const binding = keepDisksBound({ clock, node, transport, self, addresses });
  return { clock, node, seen, places, formats, sites, binding };
}

test('R0 the leader binds all members to their disks, once it has seen the last of them', (t) => {
  const { clock, node, seen } = setUp([voter('a'), voter('b'), voter('c')]);
  seen.set('b', 'disk-b');
  clock.advance(5000);
  t.deepEqual(node.proposed, [], 'c was not seen');
  seen.set('c', 'disk-c');
  clock.advance(100);
  const members = [voter('a', 'disk-a'), voter('b', 'disk-b'), voter('c', 'disk-c')];
  t.deepEqual(node.proposed, [{ version: 2, members }]);
  node.config = { version: 2, members };
  clock.advance(5000);
  t.is(node.proposed.length, 1);
});

test('R0 a bound member keeps its disk, even if another disk appears under its name', (t) => {
  const { clock, node, seen } = setUp([voter('a', 'first-a'), voter('b', 'first-b'), voter('c')]);
  seen.set('b', 'other-b').set('c', 'disk-c');
  clock.advance(100);
  t.deepEqual(
    node.proposed[0]?.members.map((member) => member.diskId),
    ['first-a', 'first-b', 'disk-c'],
  );
});

test('R0 disks are also bound while entries are in flight, as they always are under load', (t) => {
  const { clock, node, seen } = setUp([voter('a'), voter('b')]);
  seen.set('b', 'disk-b');
  node.last = node.commit + 1;
  clock.advance(100);
  t.deepEqual(node.proposed, [{ version: 2, members: [voter('a', 'disk-a'), voter('b', 'disk-b')] }]);
});

test('only a leader with no pending change binds disks, and never after disposal', (t) => {
  const { clock, node, seen, binding } = setUp([voter('a'), voter('b')]);
  seen.set('b', 'disk-b');
  node.configIndex = node.commit + 1;
  clock.advance(1000);
  t.deepEqual(node.proposed, []);
  node.configIndex = node.commit;
  node.become('follower', 'b');
  clock.advance(1000);
  t.deepEqual(node.proposed, []);
  binding[Symbol.dispose]();
  node.become('leader', 'a');
  clock.advance(1000);
  t.deepEqual(node.proposed, []);
  t.is(clock.pending, 0);
});

test('R59 a learner is bound as soon as it reports its disk, even if a voter was never seen', (t) => {
  const { clock, node, seen } = setUp([voter('a', 'disk-a'), voter('b'), learner('c')]);
  clock.advance(1000);
  t.deepEqual(node.proposed, []);
  seen.set('c', 'disk-c');
  clock.advance(100);
  t.deepEqual(node.proposed[0]?.members, [voter('a', 'disk-a'), voter('b'), learner('c', 'disk-c')]);
});

test('R58 addresses known only from configuration files are written to the log', (t) => {
  const nameless = [voter('a', 'disk-a'), voter('b', 'disk-b')].map((member) => ({
    ...member,
    address: undefined,
  }));
  const { clock, node } = setUp(
    nameless,
    new Map([
      ['a', 'a:1'],
      ['b', 'b:1'],
    ]),
  );
  clock.advance(100);
  t.deepEqual(node.proposed, [{ version: 2, members: [voter('a', 'disk-a'), voter('b', 'disk-b')] }]);
});

test('the leader logs the new address of a moved member, and its own configured address', (t) => {
  const members = [voter('a', 'disk-a'), voter('b', 'disk-b'), voter('c', 'disk-c')];
  const { clock, node, seen, places } = setUp(
    members,
    new Map([
      ['a', 'moved-a:1'],
      ['c', 'file-c:1'],
    ]),
  );
  seen.set('b', 'disk-b');
  places.set('b', 'moved-b:1');
  clock.advance(100);
  const moved = members.map((member) =>
    member.id === 'c' ? member : { ...member, address: `moved-${member.id}:1` },
  );
  t.deepEqual(
    node.proposed,
    [{ version: 2, members: moved }],
    'c has not been found at the address in the file',
  );
  node.config = { version: 2, members: moved };
  clock.advance(5000);
  t.is(node.proposed.length, 1, 'once');
});

test('a group upgrades its format once all disks, including those of learners, were created in it', (t) => {
  const members = [voter('a', 'disk-a'), voter('b', 'disk-b'), learner('c', 'disk-c')];
  const { clock, node, formats } = setUp(members);
  formats.set('a', 2).set('b', 2);
  clock.advance(5000);
  t.deepEqual(node.proposed, [], 'c has reported nothing');
  formats.set('c', 1);
  clock.advance(5000);
  t.deepEqual(node.proposed, [], 'an older program could open the disk of c');
  formats.set('c', 2);
  clock.advance(100);
  t.deepEqual(node.proposed, [{ version: 2, members, format: 2 }]);
  node.config = { version: 2, members, format: 2 };
  clock.advance(5000);
  t.is(node.proposed.length, 1);
});

test('R64 the leader records sites from data format 7 on, and keeps the site of a member that it has not reached', (t) => {
  const members = [voter('a', 'disk-a'), voter('b', 'disk-b'), { ...voter('c', 'disk-c'), site: 'third' }];
  const { clock, node, seen, sites } = setUp(members);
  const sitesAfter = (format: number, recorded = members): readonly unknown[] | undefined => {
    node.proposed.length = 0;
    node.config = { version: 1, members: recorded, format };
    clock.advance(100);
    return node.proposed[0]?.members.map(({ site }) => site);
  };
  seen.set('b', 'disk-b');
  sites.set('b', 'dr');
  t.is(sitesAfter(6), undefined);
  t.deepEqual(sitesAfter(7), [undefined, 'dr', 'third']);
  sites.set('b', 'default');
  t.deepEqual(sitesAfter(7, members.with(1, { ...voter('b', 'disk-b'), site: 'dr' })), [
    undefined,
    undefined,
    'third',
  ]);
});
