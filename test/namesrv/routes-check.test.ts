import test from 'ava';
import { Registry } from '../../src/namesrv/registry.ts';
import { routesCheck } from '../../src/namesrv/routes-check.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { clusterName, identity, report } from './support.ts';

test('a new NameServer receives clients once every broker group has registered, and keeps them in an outage', (t) => {
  const registry = new Registry({ clusterName });
  const { failure } = routesCheck(() => registry.view, new FakeClock());
  const leader = { role: 'LEADER', brokerGroups: ['g0', 'g1'] } as const;
  t.truthy(failure());
  const first = registry.join(identity('a', 'g0'), report(1, 'a', leader));
  t.truthy(failure());
  registry.join(identity('b', 'g1'), report(1, 'b', leader));
  t.is(failure(), undefined);
  registry.leave(first);
  t.is(failure(), undefined);
});

test('a NameServer without brokers receives clients after two minutes', (t) => {
  const clock = new FakeClock();
  const { failure } = routesCheck(() => ({ clusterName, groups: [] }), clock);
  clock.advance(119_000);
  t.truthy(failure());
  clock.advance(1000);
  t.is(failure(), undefined);
});
