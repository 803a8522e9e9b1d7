import test from 'ava';

import { Registry } from '../../src/namesrv/registry.ts';
import { clusterName, identity, report, topics } from './support.ts';
import type { BrokerGroupInfo } from '../../src/model/cluster.ts';

class Clock {
  ms = 1000;
  readonly now = (): number => this.ms;
}

function registryAt(clock: Clock): Registry {
  return new Registry({ clusterName, now: clock.now });
}

/** Advances time with a sweep every 250 ms, as in a NameServer. */
function pass(clock: Clock, registry: Registry, ms: number): void {
  for (let rest = ms; rest > 0; rest -= 250) {
    clock.ms += Math.min(250, rest);
    registry.sweep();
  }
}

function group(registry: Registry, name = 'g0'): BrokerGroupInfo | undefined {
  return registry.view.groups.find((each) => each.name === name);
}

const names = (route: BrokerGroupInfo | undefined): readonly string[] =>
  route?.brokers.map(({ name }) => name) ?? [];

test('groups and brokers are sorted by name whatever the order of arrival', (t) => {
  const registry = registryAt(new Clock());
  registry.join(identity('b2', 'zebra'), report(1, undefined));
  registry.join(identity('b1', 'zebra'), report(1, undefined));
  registry.join(identity('a', 'ant'), report(1, undefined));
  t.deepEqual(
    registry.view.groups.map(({ name }) => name),
    ['ant', 'zebra'],
  );
  t.deepEqual(names(group(registry, 'zebra')), ['b1', 'b2']);
});

test('the view is a new object only when something changed', (t) => {
  const registry = registryAt(new Clock());
  const leader = registry.join(identity('b0'), report(3, 'b0', { role: 'LEADER', topics: topics('x') }));
  const other = registry.join(identity('c0', 'g1'), report(1, undefined));
  const { view } = registry;
  registry.seen(leader);
  registry.seen(leader, report(3, 'b0', { role: 'LEADER', topics: topics('x') }));
  registry.join(identity('c0', 'g1'), report(1, undefined));
  registry.sweep();
  t.is(registry.view, view, 'equal reports keep the view');
  registry.leave(other);
  t.is(registry.view, view, 'a replaced registration cannot remove its successor');
  registry.seen(leader, report(4, 'b0', { role: 'LEADER', topics: topics('x') }));
  t.not(registry.view, view);
  t.is(registry.view.groups[1], view.groups[1], 'the other group keeps its object');
  t.is(registry.view.groups[0]?.topics, view.groups[0]?.topics, 'equal topics keep their map');
});

test('the highest term determines leader and topics, in any order of arrival', (t) => {
  const stale = report(7, 'b0', { role: 'LEADER', topics: topics('old') });
  const fresh = report(8, 'b1', { role: 'LEADER', topics: topics('new') });
  for (const staleFirst of [true, false]) {
    const registry = registryAt(new Clock());
    const join = [
      (): unknown => registry.join(identity('b0'), stale),
      (): unknown => registry.join(identity('b1'), fresh),
    ];
    for (const each of staleFirst ? join : join.toReversed()) each();
    t.is(group(registry)?.term, 8);
    t.is(group(registry)?.leader, 'b1');
    t.deepEqual([...(group(registry)?.topics.keys() ?? [])], ['new']);
  }
});

test('a stale leader does not win when the new leader is not registered any more', (t) => {
  const clock = new Clock();
  const registry = registryAt(clock);
  const stale = registry.join(identity('b0'), report(7, 'b0', { role: 'LEADER' }));
  const fresh = registry.join(identity('b1'), report(8, 'b1', { role: 'LEADER' }));
  registry.leave(fresh);
  t.is(group(registry)?.term, 8);
  t.is(group(registry)?.leader, undefined);
  for (let ms = 0; ms < 40_000; ms += 500) {
    registry.seen(stale);
    pass(clock, registry, 500);
  }
  t.is(group(registry)?.leader, 'b0', 'a term that nobody has reported for long is forgotten');
});

test('a higher term without a leader yet keeps the topics that the last leader reported', (t) => {
  const registry = registryAt(new Clock());
  registry.join(identity('b0'), report(7, 'b0', { role: 'LEADER', topics: topics('x', 'y') }));
  registry.join(identity('b1'), report(8, undefined, { topics: topics('x') }));
  t.is(group(registry)?.term, 8);
  t.is(group(registry)?.leader, undefined);
  t.is(group(registry)?.topics.size, 2);
});

test('a leader that is not registered is not named', (t) => {
  const registry = registryAt(new Clock());
  registry.join(identity('b1'), report(2, 'b0'));
  t.is(group(registry)?.leader, undefined);
  registry.join(identity('b0'), report(2, 'b0', { role: 'LEADER' }));
  t.is(group(registry)?.leader, 'b0');
});

test('silence of 1.5 s removes a broker, within 2 s', (t) => {
  const clock = new Clock();
  const registry = registryAt(clock);
  const silent = registry.join(identity('b0'), report(1, undefined));
  const alive = registry.join(identity('b1'), report(1, undefined));
  pass(clock, registry, 1500);
  t.true(registry.seen(alive));
  t.deepEqual(names(group(registry)), ['b0', 'b1'], 'three missed heartbeats are not too many');
  pass(clock, registry, 500);
  t.deepEqual(names(group(registry)), ['b1']);
  t.false(registry.seen(silent), 'the removed broker must register in full');
  t.is(registry.brokers, 1);
});

test('a pause of the NameServer itself removes no broker', (t) => {
  const clock = new Clock();
  const registry = registryAt(clock);
  registry.join(identity('b0'), report(1, undefined));
  pass(clock, registry, 500);
  clock.ms += 60_000;
  registry.sweep();
  t.deepEqual(names(group(registry)), ['b0']);
  pass(clock, registry, 2000);
  t.deepEqual(names(group(registry)), [], 'afterwards silence counts again');
});

test('a group without brokers keeps its topics for a while, then it is forgotten', (t) => {
  const clock = new Clock();
  const registry = registryAt(clock);
  registry.leave(registry.join(identity('b0'), report(1, 'b0', { role: 'LEADER', topics: topics('x') })));
  t.deepEqual(names(group(registry)), []);
  t.is(group(registry)?.leader, undefined);
  t.is(group(registry)?.topics.size, 1);
  pass(clock, registry, 31_000);
  t.deepEqual(registry.view.groups, []);
});

test('a group that has left the cluster is removed as soon as all other groups report it', (t) => {
  const clock = new Clock();
  const registry = registryAt(clock);
  const [both, one] = [{ brokerGroups: ['g0', 'g1'] }, { brokerGroups: ['g0'] }];
  const others = ['b0', 'b1'].map((name) => registry.join(identity(name), report(1, 'b0', both)));
  registry.leave(registry.join(identity('c0', 'g1'), report(1, 'c0', { role: 'LEADER', ...both })));
  for (const other of others) {
    t.not(group(registry, 'g1'), undefined);
    registry.seen(other, report(1, 'b0', one));
    pass(clock, registry, 250);
  }
  t.is(group(registry, 'g1'), undefined);
  registry.leave(registry.join(identity('c1', 'g1'), report(1, 'c1', { role: 'LEADER' })));
  t.is(group(registry, 'g1'), undefined, 'also a new one of its name, which has learned that');
  registry.leave(registry.join(identity('d0', 'g2'), report(1, 'd0', { role: 'LEADER' })));
  pass(clock, registry, 250);
  t.not(group(registry, 'g2'), undefined, 'a group that is not yet known is not treated as removed');
});

test('a group that other groups know stays listed until they report it gone', (t) => {
  const clock = new Clock();
  const registry = registryAt(clock);
  const known = { brokerGroups: ['g0', 'g1'] };
  const other = registry.join(identity('b0'), report(1, 'b0', { role: 'LEADER', ...known }));
  t.like(
    group(registry, 'g1'),
    { leader: undefined, brokers: [], hasUnknownTopics: true },
    'an unknown name',
  );
  const lead = report(1, 'c0', { role: 'LEADER', topics: topics('x'), ...known });
  registry.leave(registry.join(identity('c0', 'g1'), lead));
  const wait = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 500) {
      registry.seen(other);
      pass(clock, registry, 500);
    }
  };
  wait(90_000);
  t.like(group(registry, 'g1'), { leader: undefined, brokers: [], hasUnknownTopics: false });
  t.deepEqual([...(group(registry, 'g1')?.topics.keys() ?? [])], ['x']);

  registry.leave(other);
  pass(clock, registry, 20_000);
  t.is(group(registry, 'g1')?.topics.size, 1, 'the process that knows it restarts');
  const back = registry.join(identity('b0'), report(2, 'b0', { role: 'LEADER', ...known }));
  pass(clock, registry, 500);
  t.is(group(registry, 'g1')?.topics.size, 1);
  registry.seen(back, report(2, 'b0', { role: 'LEADER', brokerGroups: ['g0'] }));
  pass(clock, registry, 500);
  t.is(group(registry, 'g1'), undefined);
});

test('wrong clusters, empty names and too many brokers are refused', (t) => {
  const registry = new Registry({ clusterName, maxBrokers: 1 });
  t.throws(() => registry.join({ ...identity('b0'), cluster: 'other' }, report(1, undefined)), {
    message: /serves cluster test/,
  });
  t.throws(() => registry.join({ ...identity('b0'), peerAddress: '' }, report(1, undefined)), {
    message: /both addresses/,
  });
  registry.join(identity('b0'), report(1, undefined));
  t.notThrows(() => registry.join(identity('b0'), report(2, undefined)), 'a known broker may register again');
  t.throws(() => registry.join(identity('b1'), report(1, undefined)), {
    message: /limit of \d+ registered brokers/,
  });
  t.is(registry.brokers, 1);
});
