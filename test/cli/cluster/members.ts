import type { BrokerGroupFacts } from '../../../src/client/admin/findings.ts';
import type { BrokerStatus } from '../../../src/model/brokers.ts';
import type { GroupMember, GroupMembers } from '../../../src/model/members.ts';

/** A healthy member. */
export function member(name: string, rest: Partial<GroupMember> = {}): GroupMember {
  return {
    name,
    role: 'voter',
    site: 'default',
    isStandby: false,
    address: `${name}:1`,
    diskId: `disk-${name}`,
    seenDiskId: `disk-${name}`,
    leads: false,
    state: 'replicate',
    matchIndex: 100,
    lagEntries: 0,
    lagBytes: 0,
    lagMs: 0,
    lastContactMs: 10,
    alive: true,
    busy: false,
    caughtUp: true,
    knownFormat: 2,
    mode: 'open',
    ...rest,
  };
}

export function group(members: readonly GroupMember[], rest: Partial<GroupMembers> = {}): GroupMembers {
  return {
    group: 'g0',
    term: 3,
    leader: 'a',
    version: 2,
    index: 5,
    committed: true,
    commitIndex: 100,
    lastIndex: 100,
    format: 2,
    members,
    ...rest,
  };
}

/** Three healthy members, led by `a`. */
export const voters = [member('a', { leads: true, state: 'leader' }), member('b'), member('c')];

/** The status that a healthy follower reports. */
export function status(name: string, rest: Partial<BrokerStatus> = {}): BrokerStatus {
  return {
    name,
    group: 'g0',
    role: 'follower',
    term: 3,
    leader: 'a',
    lastIndex: 100,
    durableIndex: 100,
    commitIndex: 100,
    appliedIndex: 100,
    floorIndex: 0,
    durability: 'fsync',
    ready: true,
    membership: 'voter',
    faulty: false,
    damagedRanges: 0,
    seeding: undefined,
    problems: [],
    clockMs: 0,
    ...rest,
  };
}

/** What is known of a healthy broker group. */
export function facts(rest: Partial<BrokerGroupFacts> = {}): BrokerGroupFacts {
  return {
    group: { name: 'g0', term: 3, leader: 'a', brokers: [], topics: new Map() },
    statuses: ['a', 'b', 'c'].map((name) => status(name)),
    members: group(voters),
    ...rest,
  };
}
