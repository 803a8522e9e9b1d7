import test from 'ava';
import { BehaviorSubject } from 'rxjs';

import { ClusterDirectory, type LocalKnowledge } from '../../src/gateway/view/directory.ts';
import { emptyView } from '../../src/gateway/view/routes.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import type { WatchState } from '../../src/gateway/view/watch-client.ts';
import { clusterName, identity, topics } from './support.ts';
import type { BrokerGroupInfo, BrokerInfo, ClusterView } from '../../src/model/cluster.ts';

function broker(name: string, live: boolean): BrokerInfo {
  const { clientAddress, peerAddress } = identity(name);
  return { name, clientAddress, peerAddress, live };
}

function local(rest: Partial<LocalKnowledge> = {}): LocalKnowledge {
  return {
    group: 'g0',
    term: 5,
    leader: 'b1',
    brokers: [broker('b0', false), broker('b1', true), broker('b2', true)],
    topics: topics('x'),
    topicsVersion: 1,
    format: dataFormats.newest,
    brokerGroups: [],
    mode: 'open',
    ...rest,
  };
}

function remoteGroup(rest: Partial<BrokerGroupInfo> = {}): BrokerGroupInfo {
  const brokers = [broker('b0', true), broker('b1', true), broker('b2', true)];
  return { name: 'g0', term: 5, leader: 'b1', brokers, topics: topics('x'), ...rest };
}

interface Fixture {
  readonly directory: ClusterDirectory;
  readonly emitted: ClusterView[];
  readonly remote: (groups: readonly BrokerGroupInfo[], reachable?: boolean) => void;
}

/** The directory of broker b0, and the views that it has emitted. */
function fixture(): Fixture {
  const directory = new ClusterDirectory({ clusterName, selfName: 'b0' });
  const state$ = new BehaviorSubject<WatchState>({ view: emptyView(clusterName), reachable: false });
  directory.follow(state$);
  const emitted: ClusterView[] = [];
  directory.onChange((view) => emitted.push(view));
  const remote = (groups: readonly BrokerGroupInfo[], reachable = true): void => {
    state$.next({ view: { clusterName, groups }, reachable });
  };
  return { directory, emitted, remote };
}

function own(directory: ClusterDirectory): BrokerGroupInfo | undefined {
  return directory.view.groups.find(({ name }) => name === 'g0');
}

function liveBrokers(directory: ClusterDirectory): string {
  const brokers = own(directory)?.brokers ?? [];
  return brokers
    .filter((each) => each.live)
    .map(({ name }) => name)
    .join();
}

test('without a NameServer, a broker uses its local view of its group and counts itself as live', (t) => {
  const { directory } = fixture();
  t.deepEqual(directory.view, { clusterName, groups: [] });
  directory.setLocal(local({ brokers: [broker('b2', false), broker('b1', true), broker('b0', false)] }));
  t.like(own(directory), { term: 5, leader: 'b1' });
  t.is(liveBrokers(directory), 'b0,b1');
  t.deepEqual(
    own(directory)?.brokers.map(({ name }) => name),
    ['b0', 'b1', 'b2'],
  );
});

test('nothing is emitted without a change', (t) => {
  const { directory, emitted, remote } = fixture();
  directory.setLocal(local());
  remote([remoteGroup(), remoteGroup({ name: 'g1' })]);
  const count = emitted.length;
  const { view } = directory;
  directory.setLocal(local());
  directory.setLocal(local({ topicsVersion: 1, topics: topics('x') }));
  remote([remoteGroup(), ...view.groups.slice(1)]);
  t.is(emitted.length, count);
  t.is(directory.view, view);
});

test('a map that the store mutates in place is picked up when its version changes', (t) => {
  const { directory, emitted } = fixture();
  const shared = topics('x');
  directory.setLocal(local({ topics: shared }));
  const before = directory.view;
  for (const [name, config] of topics('y')) shared.set(name, config);
  shared.delete('x');
  t.deepEqual([...(before.groups[0]?.topics.keys() ?? [])], ['x'], 'a view never changes');
  directory.setLocal(local({ topics: shared, topicsVersion: 2 }));
  t.deepEqual([...(own(directory)?.topics.keys() ?? [])], ['y']);
  t.is(emitted.length, 2);
});

test('the higher term determines the leader', (t) => {
  const { directory, remote } = fixture();
  directory.setLocal(local({ term: 6, leader: 'b0' }));
  remote([remoteGroup({ term: 5, leader: 'b1' })]);
  t.like(own(directory), { term: 6, leader: 'b0' }, 'a NameServer that lags does not override');
  remote([remoteGroup({ term: 7, leader: 'b2' })]);
  t.like(own(directory), { term: 7, leader: 'b2' }, 'a partitioned broker trusts the NameServer');
  directory.setLocal(local({ term: 7, leader: undefined }));
  t.is(own(directory)?.leader, 'b2', 'in one term there is one leader');
  directory.setLocal(local({ term: 8, leader: undefined }));
  t.like(own(directory), { term: 8, leader: undefined });
});

test('topics come from the leader, either through a NameServer or locally', (t) => {
  const { directory, remote } = fixture();
  directory.setLocal(local());
  remote([remoteGroup({ topics: topics('x', 'y') })]);
  t.is(own(directory)?.topics.size, 2, 'a follower that lags shows what the leader registered');
  remote([remoteGroup({ topics: topics('x', 'y'), leader: undefined })]);
  t.is(own(directory)?.topics.size, 1, 'without a leader there the own replica is as good');
  remote([remoteGroup({ topics: topics('x', 'y') })]);
  directory.setLocal(local({ term: 6, leader: 'b0', topics: topics('z'), topicsVersion: 4 }));
  t.deepEqual([...(own(directory)?.topics.keys() ?? [])], ['z']);
  remote([remoteGroup({ term: 6, leader: 'b0', topics: topics('x') })]);
  t.deepEqual(
    [...(own(directory)?.topics.keys() ?? [])],
    ['z'],
    'the state that a NameServer returns is older',
  );
});

test('a follower that the driver cannot reach and the NameServer removed is not live', (t) => {
  const { directory, remote } = fixture();
  directory.setLocal(local({ brokers: [broker('b0', true), broker('b1', true), broker('b2', false)] }));
  remote([remoteGroup()]);
  t.is(liveBrokers(directory), 'b0,b1,b2', 'the NameServer is notified');
  remote([remoteGroup({ brokers: [broker('b0', true), broker('b1', true)] })]);
  t.is(liveBrokers(directory), 'b0,b1');
  t.is(own(directory)?.brokers.length, 3, 'it is still a member');
  remote([remoteGroup({ brokers: [] })]);
  t.is(liveBrokers(directory), 'b0,b1', 'the driver reaches b1, and the broker itself is alive');
});

test('while no NameServer responds, the last view is kept and local updates continue', (t) => {
  const { directory, remote } = fixture();
  const groups = [remoteGroup(), remoteGroup({ name: 'g1', leader: 'c0', brokers: [broker('c0', true)] })];
  directory.setLocal(local());
  remote(groups);
  t.is(liveBrokers(directory), 'b0,b1,b2');
  remote(groups, false);
  t.like(directory.view.groups[1], { name: 'g1', leader: 'c0', brokers: [{ name: 'c0', live: true }] });
  directory.setLocal(
    local({ term: 6, leader: 'b2', brokers: [broker('b0', true), broker('b1', false), broker('b2', true)] }),
  );
  t.like(own(directory), { term: 6, leader: 'b2' });
  t.is(liveBrokers(directory), 'b0,b2', 'an old view does not keep the dead alive');
});

test('a broker group known from the local log is reported missing, with its last known topics', (t) => {
  const { directory, remote } = fixture();
  directory.setLocal(local({ brokerGroups: ['g0', 'g1'] }));
  t.like(directory.view.groups[1], { name: 'g1', brokers: [], hasUnknownTopics: true });
  remote([remoteGroup(), remoteGroup({ name: 'g1', topics: topics('y') })]);
  const silent = { leader: undefined, brokers: [], topics: topics(), hasUnknownTopics: true };
  for (const groups of [[], [remoteGroup({ name: 'g1', ...silent })]]) {
    remote([remoteGroup(), ...groups]);
    t.like(directory.view.groups[1], { name: 'g1', leader: undefined, brokers: [], hasUnknownTopics: false });
    t.deepEqual([...(directory.view.groups[1]?.topics.keys() ?? [])], ['y']);
  }
  remote([remoteGroup()]);
  directory.setLocal(local({ brokerGroups: ['g0'] }));
  t.is(directory.view.groups.length, 1, 'it is forgotten');
});

test('disposing ends the emissions', (t) => {
  const { directory, emitted, remote } = fixture();
  directory[Symbol.dispose]();
  remote([remoteGroup()]);
  t.is(emitted.length, 0);
});

test('a removed broker relies only on the NameServer', (t) => {
  const { directory, remote } = fixture();
  directory.setLocal(local({ term: 9, leader: 'b0' }));
  remote([remoteGroup({ term: 8, leader: 'b1' })]);
  t.is(own(directory)?.leader, 'b0');
  directory.setLocal(undefined);
  t.like(own(directory), { term: 8, leader: 'b1' });
});
