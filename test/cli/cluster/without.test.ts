import test from 'ava';
import { clusterFindings } from '../../../src/client/admin/cluster-findings.ts';
import type { BrokerGroupFacts } from '../../../src/client/admin/findings.ts';
import { findingsWithout } from '../../../src/client/admin/without.ts';
import type { BrokerInfo } from '../../../src/model/cluster.ts';
import { facts, group, member, status, voters } from './members.ts';

const place = (name: string, live = true): BrokerInfo => ({
  name,
  clientAddress: `${name}:1`,
  peerAddress: `${name}:2`,
  live,
});
const noClients = { count: 0, ids: [] };
const places = ['a', 'b', 'c'].map((name) => place(name));
const idle = facts({
  group: { ...facts().group, brokers: places },
  statuses: ['a', 'b', 'c'].map((name) => status(name, { clients: noClients })),
});

function found(broker: string, rest: Partial<BrokerGroupFacts> = {}): readonly string[] {
  return findingsWithout({ ...idle, ...rest }, broker).map(({ level, what }) => `${level}: ${what}`);
}

test('an idle follower of a healthy broker group can stop', (t) => {
  t.deepEqual(found('b'), []);
  const learner = group([...voters, member('d', { role: 'learner' })]);
  t.deepEqual(found('d', { members: learner }), []);
});

test('the remaining brokers must form a majority', (t) => {
  const members = group(voters.map((voter) => (voter.name === 'c' ? { ...voter, alive: false } : voter)));
  t.deepEqual(found('b', { members }), [
    'critical: 1 of 3 voters would remain, but 2 are needed, so writes would stop',
  ]);
  t.deepEqual(found('c', { members }), [], 'it is gone already');
  const [alone] = findingsWithout({ ...idle, members: group(voters.slice(0, 1)) }, 'a');
  t.regex(alone?.next ?? '', /cluster add --promote/);
});

test('the remaining brokers must be up to date', (t) => {
  for (const late of [{ caughtUp: false }, { busy: true }]) {
    const members = group(voters.map((voter) => (voter.name === 'c' ? { ...voter, ...late } : voter)));
    t.deepEqual(found('b', { members }), ['critical: writes would stall until "c" caught up']);
  }
});

test('the leader and the last routable broker cannot stop without impact', (t) => {
  t.deepEqual(found('a'), ['warning: it is the leader, so sends would stall until a new leader is elected']);
  const brokers = [place('a', false), place('b'), place('c', false)];
  t.deepEqual(found('b', { group: { ...idle.group, brokers } }), [
    'critical: it is the last broker of its group that clients are routed to',
  ]);
});

test('a drained broker is in no route, and the advice is to wait', (t) => {
  const drained = (...names: readonly string[]) => ({
    members: group(
      voters.map((each) => ({ ...each, mode: names.includes(each.name) ? 'drained' : 'open' }) as const),
    ),
    group: {
      ...idle.group,
      brokers: places.map((each) => ({ ...each, drained: names.includes(each.name) })),
    },
  });
  t.deepEqual(found('c', drained('a', 'b')), [
    'critical: it is the last broker of its group that clients are routed to',
  ]);
  t.deepEqual(found('b', drained('a', 'b')), []);
  const busy = { statuses: [status('b', { clients: { count: 1, ids: ['x'] } })] };
  const next = (rest: Partial<BrokerGroupFacts>): string =>
    findingsWithout({ ...idle, ...busy, ...rest }, 'b')[0]?.next ?? '';
  t.regex(next({}), /cluster drain b --wait/);
  t.regex(next(drained('b')), /^wait/);
});

test('active clients are counted, and an unreported count is not shown as zero', (t) => {
  const findingsFor = (clients: { count: number; ids: readonly string[] } | undefined): readonly string[] =>
    found('b', { statuses: [status('b', { clients })] });
  t.deepEqual(findingsFor({ count: 2, ids: ['x', 'y'] }), ['warning: clients that use it: 2 (x, y)']);
  t.deepEqual(findingsFor({ count: 9, ids: ['x', 'y'] }), ['warning: clients that use it: 9 (x, y, ...)']);
  t.deepEqual(findingsFor(undefined), [
    'warning: the number of its clients is unknown: it runs an older release',
  ]);
  t.deepEqual(found('b', { statuses: [] }), [
    'warning: the number of its clients is unknown: it does not respond',
  ]);
  const brokers = places.map((each) => ({ ...each, live: each.name !== 'b' }));
  t.deepEqual(found('b', { statuses: [], group: { ...idle.group, brokers } }), [], 'it is not there');
});

test('a broker is looked up in all broker groups', async (t) => {
  const silent = (): Promise<undefined> => Promise.resolve(undefined);
  const groups = ['g0', 'g1'].map((name) => ({
    ...idle.group,
    name,
    brokers: [place('a'), place(`${name}-b`)],
  }));
  const check = (without: string): Promise<unknown> => clusterFindings(groups, silent, { without });
  await t.throwsAsync(check('a'), { code: 'INVALID_ARGUMENT', message: /several broker groups.*g0, g1/ });
  await t.throwsAsync(check('g1-c'), { code: 'MEMBER_NOT_FOUND', message: /did you mean/i });
  await t.throwsAsync(check('g1'), { code: 'MEMBER_NOT_FOUND', message: /is a broker group.*a, g1-b/ });
  t.like(await check('g1-b'), [{ group: 'g1', level: 'critical' }]);
});
