import test, { type ExecutionContext } from 'ava';
import { restartWithClock } from '../../chaos/sim/faults/wrong-clocks.ts';
import { drawPlan } from '../../chaos/sim/plan.ts';
import { calmNetwork } from '../../chaos/sim/platform/sim-network.ts';
import { Trace } from '../../chaos/sim/trace.ts';
import { SimCluster } from '../../chaos/sim/world/cluster.ts';
import { followOwnGroup } from '../../src/broker/local-view.ts';
import type { Replica } from '../../src/broker/replica/replica.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { ClusterDirectory } from '../../src/gateway/view/directory.ts';
import { topicInView } from '../../src/gateway/view/topics.ts';
import type { Leader } from '../../src/store/leader/leader.ts';
import { plain } from '../store/support.ts';

interface Setup {
  readonly leader: Leader;
  readonly replicas: readonly Replica[];
  readonly pass: (ms: number) => Promise<void>;
}

async function setUp(t: ExecutionContext): Promise<Setup> {
  const { upgradeAtMs: _upgradeAtMs, ...drawn } = drawPlan(1).options;
  const timing = { electionTimeoutMs: 1000, heartbeatIntervalMs: 100, syncUs: 100, drift: [] };
  const cluster = new SimCluster(
    {
      seed: 1,
      options: { ...drawn, ...timing, nodes: 3, forwarding: false, preferredLeader: null },
      faults: [],
    },
    { trace: new Trace(0), sabotage: [], onFailure: (error) => t.fail(String(error)) },
  );
  cluster.network.conditions = calmNetwork;
  const { loop, nodes } = cluster;
  const pass = async (ms: number): Promise<void> => {
    loop.touch();
    await loop.runUntil(loop.now + 1000 * ms, () => true);
  };
  for (const node of nodes) restartWithClock(node, 0);
  await pass(5000);
  const leader = cluster.leader?.replica?.leader;
  assert(leader !== undefined, 'there is no leader');
  return { leader, replicas: nodes.flatMap(({ replica }) => replica ?? []), pass };
}

/** Returns a directory whose periodic refresh never runs. */
function follow(replica: Replica): ClusterDirectory {
  const directory = new ClusterDirectory({ clusterName: 'c' });
  const clock = { every: () => ({ [Symbol.dispose]: () => undefined }) };
  followOwnGroup({ config: { group: 'g0', name: 'self', members: [] }, clock, replica, directory });
  return directory;
}

test.serial('each replica shows a topic change in its view when it applies the entry', async (t) => {
  const { leader, replicas, pass } = await setUp(t);
  const directories = replicas.map(follow);
  const shown = (): unknown => directories.map(({ view }) => topicInView(view, plain.name)?.queues);
  leader.topics.create(plain, ({ kind }) => t.is(kind, 'done'));
  await pass(300);
  t.deepEqual(shown(), [2, 2, 2]);
  leader.topicUpdates.update({ name: plain.name, queues: 4 }, ({ kind }) => t.is(kind, 'done'));
  await pass(300);
  t.deepEqual(shown(), [4, 4, 4]);
  leader.topics.delete(plain.name, ({ kind }) => t.is(kind, 'done'));
  await pass(300);
  t.deepEqual(shown(), [undefined, undefined, undefined]);
});

test.serial('the view receives each new topic once, and does not compare all topics', async (t) => {
  const {
    leader,
    replicas: [replica],
    pass,
  } = await setUp(t);
  assert(replica !== undefined, 'there is no replica');
  const directory = follow(replica);
  directory.setLocal = () => t.fail('the directory compared all topics');
  let published = 0;
  replica.store.topicChanges$.subscribe(({ topics }) => void (published += topics.length));
  for (let at = 0; at < 2000; at++) {
    leader.topics.create({ ...plain, name: `t${at}` }, () => undefined);
    if (at % 100 === 99) await pass(300);
  }
  t.is(published, 2000);
  t.deepEqual(
    [...(directory.view.groups[0]?.topics.keys() ?? [])].sort(),
    [...replica.store.topics.keys()].sort(),
  );
});

test.serial('a view that has missed a change, as after a seed, copies all topics', async (t) => {
  const {
    leader,
    replicas: [replica],
    pass,
  } = await setUp(t);
  assert(replica !== undefined, 'there is no replica');
  const directory = follow(replica);
  const change = directory.changeLocalTopics.bind(directory);
  directory.changeLocalTopics = (delta) => delta.topics[0]?.name === 'missed' || change(delta);
  for (const name of ['missed', 'next']) {
    leader.topics.create({ ...plain, name }, () => undefined);
    await pass(300);
  }
  t.truthy(topicInView(directory.view, 'missed'));
});
