import test from 'ava';
import type { Check } from '../../src/cli/doctor/check.ts';
import { checkRegistrations, checkSite, type Topology } from '../../src/cli/doctor/site.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { group, member } from './cluster/members.ts';

const voter = member('a', { site: 'main' });
const standby = member('dr-0', { site: 'dr', role: 'learner', isStandby: true });
const config = {
  clusterName: 'prod',
  group: 'g0',
  name: 'dr-1',
  site: 'dr',
  namesrv: ['main:9876', 'dr:9876'],
  raft: { join: true },
};

function view(...names: readonly string[]): ClusterView {
  const brokers = names.map((name) => ({ name, clientAddress: '', peerAddress: '', live: true }));
  return { clusterName: 'prod', groups: [{ name: 'g0', term: 3, leader: 'a', brokers, topics: new Map() }] };
}

const topology: Topology = {
  views: new Map([['main:9876', view('a', 'dr-0')]]),
  groups: [group([voter, standby], { format: 7 })],
};
const textOf = (checks: readonly Check[]): string =>
  checks.map(({ found, next = 'ok' }) => `${found}: ${next}`).join('\n');
const check = (changes: Partial<typeof config>, cluster = topology): string =>
  textOf(checkSite({ ...config, ...changes }, cluster));

test('doctor reports whether a broker is a standby', (t) => {
  t.regex(check({}), /^dr-1 at site dr will be a standby.*: ok$/);
  t.regex(check({ name: 'dr-0', raft: { join: false } }), /^dr-0 at site dr is a standby.*: ok$/);
  t.regex(check({ site: 'main' }), /will be an ordinary member, because that site has a voter: ok$/);
  t.is(check({ group: 'g1', raft: { join: false } }), '', 'a new broker group may bootstrap');
});

test("doctor finds the mistakes in a standby's configuration", (t) => {
  t.regex(check({ raft: { join: false } }), /will be a standby.*: ok$/);
  t.regex(check({ clusterName: 'dr' }), /belongs to the cluster prod/);
  t.regex(check({ group: 'g1' }), /no NameServer lists the broker group g1/);
  t.regex(check({ name: 'a' }), /has a broker a in g0 at site main.*unique across both sites/);
  t.regex(check({ site: 'default' }), /site is not set/);
  t.regex(check({ namesrv: ['main:9876'] }), /only one NameServer: list the NameServers of both sites/);
  t.regex(check({}, { ...topology, groups: [group([voter], { format: 6 })] }), /finalize-upgrade/);
});

test("doctor finds a NameServer that lists only one site's brokers", (t) => {
  const views = new Map([...topology.views, ['dr:9876', view('dr-0')]]);
  t.regex(
    textOf(checkRegistrations({ ...topology, views })),
    /^the NameServer dr:9876 does not list a: add it to namesrv on a,[^\n]*$/,
  );
  t.deepEqual(checkRegistrations({ views, groups: [group([{ ...voter, alive: false }, standby])] }), []);
  t.deepEqual(checkRegistrations({ views, groups: [group([voter])] }), [], 'a cluster without standbys');
});
