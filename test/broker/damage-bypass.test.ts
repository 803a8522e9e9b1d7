import test from 'ava';
import { drawPlan, type SimPlan } from '../../chaos/sim/plan.ts';
import { calmNetwork } from '../../chaos/sim/platform/sim-network.ts';
import { Trace } from '../../chaos/sim/trace.ts';
import { SimClients } from '../../chaos/sim/world/clients.ts';
import { SimCluster } from '../../chaos/sim/world/cluster.ts';
import { SimHistory } from '../../chaos/sim/world/history.ts';
import type { SimNode } from '../../chaos/sim/world/node.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { assert } from '../../src/errors/flotilla-error.ts';

const segmentBytes = 65_536;
const plan: SimPlan = {
  seed: 1,
  faults: [],
  options: {
    ...drawPlan(1).options,
    nodes: 3,
    producers: 1,
    consumers: 1,
    forgottenAcks: 1,
    queues: 1,
    batchMax: 1,
    bodyBytes: 6000,
    pauseMs: 100,
    segmentBytes,
    checkpointMs: 600_000,
    retention: { maxAgeMs: 1e12, maxBytes: 1e12, minSegments: 0 },
    electionTimeoutMs: 500,
    heartbeatIntervalMs: 100,
    syncUs: 100,
    network: calmNetwork,
    drift: [0, 0, 0],
    upgradeAtMs: undefined,
  },
};

function floorOf({ replica }: SimNode): number {
  return replica?.log.floor.end ?? 0;
}

class Scenario {
  readonly failures: unknown[] = [];
  readonly cluster = new SimCluster(plan, {
    trace: new Trace(0),
    sabotage: [],
    onFailure: (error) => this.failures.push(error),
  });

  /** Restarts a follower whose first segment is damaged and not applied, after its peers have deleted that segment. */
  async damageFollower(): Promise<{ victim: SimNode; leader: SimNode }> {
    const { cluster } = this;
    const clients = new SimClients(cluster, new SimHistory(cluster.loop), plan.options);
    for (const node of cluster.nodes) node.start();
    clients.createTopic();
    await this.until(() => clients.topicMade);
    clients.startGroups();
    clients.startLoad();
    const { leader } = cluster;
    const victim = cluster.nodes.find((node) => node !== leader);
    assert(victim !== undefined && leader !== undefined, 'the group has a leader and a follower');
    await this.until(() => (victim.replica?.log.boundaries().length ?? 0) > 3);
    assert(victim.replica?.store.persistedIndex === 0, 'the follower must replay its whole log');
    victim.crash();
    const floor = leader.replica?.log.boundaries()[1];
    assert(floor !== undefined, 'the log has several segments');
    leader.replica?.leader?.moveFloor(floor, () => undefined);
    await this.until(() => cluster.nodes.every((node) => node === victim || floorOf(node) > 0));
    victim.platter.rotten = true;
    victim.platter.names.get(paths.segment(victim.dataDir, 0))?.rot(20, 1);
    victim.start();
    await this.until(() => (victim.replica?.log.repair.stats.damaged ?? 0) > 0);
    return { victim, leader };
  }

  /** Runs the simulation, and checks the condition after every event. */
  async until(condition: () => boolean): Promise<void> {
    const { loop } = this.cluster;
    loop.touch();
    await loop.runUntil(loop.now + 20e6, () => this.failures.length === 0 && !condition());
    assert(condition(), `timed out: ${this.cluster.describe()}; ${String(this.failures[0])}`);
  }

  async firstMessage({ replica }: SimNode): Promise<Buffer | undefined> {
    assert(replica !== undefined, 'the broker runs');
    const [queue] = replica.queueFiles.queues();
    assert(queue !== undefined, 'the broker has queue files');
    let isDone = false;
    const read = replica.store.readQueue(queue.topic, queue.queueId, 0, 1).finally(() => {
      isDone = true;
    });
    await this.until(() => isDone);
    return (await read)[0];
  }
}

const powerLosses: Record<string, ((victim: SimNode) => boolean) | undefined> = {
  'no power loss': undefined,
  'a power loss while the floor moves': ({ replica }) => replica?.log.floorMoving === true,
  'a power loss after the floor has moved': (victim) => floorOf(victim) > 0,
};

for (const [name, isDue] of Object.entries(powerLosses))
  test.serial(
    `S17 a replica recovers from damaged entries that its peers have deleted, with ${name}`,
    async (t) => {
      const scenario = new Scenario();
      const { victim, leader } = await scenario.damageFollower();
      if (isDue !== undefined) {
        await scenario.until(() => isDue(victim));
        victim.losePower();
        victim.start();
      }
      await scenario.until(
        () => scenario.cluster.converged && victim.replica?.log.repair.stats.damaged === 0,
      );
      scenario.cluster.compare();
      t.deepEqual(victim.replica?.log.floor, leader.replica?.log.floor);
      const message = await scenario.firstMessage(victim);
      t.truthy(message);
      t.deepEqual(message, await scenario.firstMessage(leader));
      t.deepEqual(scenario.failures, []);
    },
  );
