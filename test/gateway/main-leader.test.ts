import test from 'ava';
import { mainLeaderOf } from '../../src/gateway/view/topics.ts';
import type { BrokerGroupInfo } from '../../src/model/cluster.ts';
import { placed, spread, type Placement } from '../../src/model/placement.ts';
import { topic } from './forward/harness.ts';

const names = ['g0', 'g1'];

/** Two broker groups with the brokers `g0-a`, `g0-b`, `g1-a` and `g1-b`; the first ones lead. */
function leaderOf(
  holders: readonly string[],
  { placement, drained = '' }: { readonly placement?: Placement; readonly drained?: string } = {},
): string | undefined {
  const config = placement === undefined ? topic('t') : { ...topic('t'), placement };
  const groups = names.map((name): BrokerGroupInfo => {
    const brokers = ['a', 'b'].map((suffix) => {
      const broker = `${name}-${suffix}`;
      const address = `${broker}:8081`;
      const isDrained = broker === drained;
      return { name: broker, clientAddress: address, peerAddress: address, live: true, drained: isDrained };
    });
    const topics = new Map(holders.includes(name) ? [['t', config]] : []);
    return { name, term: 1, leader: `${name}-a`, brokers, topics };
  });
  return mainLeaderOf({ clusterName: 'test', groups }, 't')?.name;
}

test('the messages of a topic are at the leader of its broker group', (t) => {
  t.is(leaderOf(['g1']), 'g1-a');
  t.is(leaderOf([]), undefined);
  t.is(leaderOf(['g1'], { drained: 'g1-a' }), undefined, 'clients are directed away from it');
});

test('a shared topic has a main leader only if one broker group gets most of its messages', (t) => {
  const half = placed(names, 1);
  t.is(leaderOf(names, { placement: half }), undefined);
  t.is(leaderOf(names, { placement: spread(half, ['g1'], 2) }), 'g1-a');
  t.is(leaderOf(names), undefined, 'dead letters may be in all');
});
