import test from 'ava';
import { reportIdleness } from '../../src/broker/idle.ts';
import { outdatedText } from '../../src/broker/readiness.ts';
import { silentSink } from '../../src/commitlog/log-sink.ts';
import { toTerm } from '../../src/raft/core/types.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { FakeNode } from './fake-node.ts';

const newLeader = { id: 'b', term: toTerm(1_000_000_001) };

class OutdatedBroker {
  readonly node = new FakeNode([]);
  readonly clock = new FakeClock();
  readonly warnings: string[] = [];
  readonly reporter = reportIdleness(
    { node: this.node, membership: 'removed' },
    { ...silentSink, warn: (_fields, message) => void this.warnings.push(message) },
    this.clock,
  );

  constructor(laterLeader?: FakeNode['laterLeader']) {
    Object.assign(this.node, { outdated: true, laterLeader }).remove();
  }
}

test('R61 an outdated broker that no leader replicates to warns immediately, and only once', (t) => {
  const { node, clock, warnings } = new OutdatedBroker();
  t.deepEqual(warnings, [outdatedText]);
  node.remove();
  clock.advance(60_000);
  t.is(warnings.length, 1);
});

test('R65 an outdated broker that a leader replicates to warns only if it fails to enter the epoch', (t) => {
  const [entering, refused] = [new OutdatedBroker(newLeader), new OutdatedBroker(newLeader)];
  entering.clock.advance(1000);
  entering.node.become('follower', newLeader.id);
  for (const { clock } of [entering, refused]) clock.advance(60_000);
  t.deepEqual(entering.warnings, []);
  t.deepEqual(refused.warnings, [outdatedText]);
});

test('a stopping broker cancels its deferred warning', (t) => {
  const { node, clock, reporter } = new OutdatedBroker(newLeader);
  reporter[Symbol.dispose]();
  t.is(clock.pending, 0);
  t.false(node.watched);
});
