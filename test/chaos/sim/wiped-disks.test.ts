import test from 'ava';
import { drawPlan, type SimPlan } from '../../../chaos/sim/plan.ts';
import { Trace } from '../../../chaos/sim/trace.ts';
import { SimClients } from '../../../chaos/sim/world/clients.ts';
import { SimCluster } from '../../../chaos/sim/world/cluster.ts';
import { SimHistory } from '../../../chaos/sim/world/history.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { stepsToOne } from '../../../src/raft/core/membership/recovery.ts';
import { toIndex } from '../../../src/raft/core/types.ts';
import { singleRecordDraft } from '../../../src/commitlog/format/record.ts';
import { newHistoryRecord } from '../../../src/store/begin-history.ts';

const drawn = drawPlan(1);
const calm = { delayUs: 300, jitterDoublings: 0, loss: 0, duplicate: 0, zombieMs: 0, corrupt: 0, fifo: true };
const plan: SimPlan = {
  seed: 1,
  faults: [],
  options: {
    ...drawn.options,
    nodes: 3,
    producers: 2,
    consumers: 1,
    pauseMs: 10,
    electionTimeoutMs: 500,
    heartbeatIntervalMs: 50,
    network: calm,
    drift: [0, 0, 0],
  },
};

/** Three brokers under load, whose power was then cut at the same moment. */
class Scenario {
  readonly failures: unknown[] = [];
  readonly cluster = new SimCluster(plan, {
    trace: new Trace(0),
    sabotage: [],
    onFailure: (error) => this.failures.push(error),
  });
  readonly history = new SimHistory(this.cluster.loop);
  readonly #clients = new SimClients(this.cluster, this.history, plan.options);

  async load(): Promise<void> {
    for (const node of this.cluster.nodes) node.start();
    this.#clients.createTopic();
    await this.until(() => this.#clients.topicMade);
    this.#clients.startGroups();
    this.#clients.startLoad();
    await this.until(() => this.history.acknowledged > 50 && this.#bound);
  }

  /** Whether every broker's log records which disks are members. */
  get #bound(): boolean {
    return this.cluster.nodes.every(
      ({ replica }) =>
        replica?.node.status().config.members.every(({ diskId }) => diskId !== undefined) === true,
    );
  }

  /** Cuts the power of all brokers and wipes some of their disks. */
  restart(wiped: readonly number[]): void {
    const { nodes } = this.cluster;
    for (const node of nodes) node.losePower();
    for (const i of wiped) nodes[i]?.platter.swap();
    for (const node of nodes) node.start();
  }

  async pass(ms: number): Promise<void> {
    const { loop } = this.cluster;
    loop.touch();
    await loop.runUntil(loop.now + ms * 1000, () => this.failures.length === 0);
  }

  async until(condition: () => boolean): Promise<void> {
    for (let waitedMs = 0; !condition(); waitedMs += 20) {
      if (waitedMs > 60_000 || this.failures.length > 0)
        throw new Error(`never: ${this.cluster.describe()}; ${String(this.failures[0])}`);
      await this.pass(20);
    }
  }
}

test('no acknowledged message is lost when all brokers lose power and one of three disks is gone (R0)', async (t) => {
  for (const wiped of [0, 1, 2]) {
    const scenario = new Scenario();
    await scenario.load();
    const { commit } = scenario.cluster;
    const { acknowledged } = scenario.history;
    scenario.restart([wiped]);
    await scenario.until(() => scenario.history.acknowledged > acknowledged + 20);
    t.true(scenario.cluster.commit > commit);
    t.not(scenario.cluster.leader, scenario.cluster.nodes[wiped]);
    const peers = scenario.cluster.leader?.replica?.node.status().peers;
    t.is(peers?.find(({ id }) => id === `b${wiped}`)?.match, toIndex(0), 'its stored entries do not count');
    t.deepEqual(scenario.failures, []);
  }
});

test('a group that lost two of three disks does not start, and keeps the third (R0)', async (t) => {
  const scenario = new Scenario();
  await scenario.load();
  const [b0, b1, b2] = scenario.cluster.nodes;
  assert(b0 !== undefined && b1 !== undefined && b2 !== undefined, 'there are three brokers');
  // Without this setting, a majority with empty disks would bootstrap a new group, as on a first start.
  for (const node of [b0, b1]) node.joins = true;
  scenario.restart([0, 1]);
  await scenario.until(() => b2.replica !== undefined);
  const { term, last } = b2.replica?.node.status() ?? {};
  const { acknowledged } = scenario.history;
  for (let second = 0; second < 20; second++) {
    await scenario.pass(1000);
    t.is(scenario.cluster.leader, undefined);
    t.like(b2.replica?.node.status(), { term, last });
  }
  t.is(scenario.history.acknowledged, acknowledged);
  for (const { replica } of [b0, b1]) t.like(replica?.node.status(), { last: 0, role: 'follower' });
  t.deepEqual(scenario.failures, []);
});

test('R61 a broker that is recovered after the loss of two disks keeps every acknowledged message that it had', async (t) => {
  const scenario = new Scenario();
  await scenario.load();
  const { nodes } = scenario.cluster;
  const durable = ({ replica }: (typeof nodes)[number]): number => replica?.node.status().durable ?? 0;
  // Committed entries are on two disks, so the longest log has all of them.
  const [left, ...lost] = nodes.toSorted((a, b) => durable(b) - durable(a));
  assert(left !== undefined, 'there are three brokers');
  for (const node of lost) node.joins = true;
  scenario.restart(lost.map((node) => nodes.indexOf(node)));
  await scenario.until(
    () => left.replica?.node.status().aloneRefusal === undefined && left.replica !== undefined,
  );
  const { commit } = scenario.cluster;
  const { acknowledged } = scenario.history;
  const { node, self } = left.replica ?? {};
  assert(node !== undefined && self !== undefined, 'it runs');
  const seat = { id: self.id, role: 'voter', diskId: self.diskId, address: undefined } as const;
  const first = singleRecordDraft(newHistoryRecord(scenario.cluster.choices.stream('history')), 0);
  t.is(node.recover(stepsToOne(node.config, seat, dataFormats.newest), first), undefined);
  await scenario.until(() => scenario.history.acknowledged > acknowledged + 20);
  t.is(scenario.cluster.leader, left);
  t.true(scenario.cluster.commit > commit);
  t.deepEqual(scenario.failures, []);
});
