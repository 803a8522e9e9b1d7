import test, { type ExecutionContext } from 'ava';
import { Incarnation } from '../../chaos/sim/event-loop.ts';
import { drawPlan } from '../../chaos/sim/plan.ts';
import { SimDisk } from '../../chaos/sim/platform/sim-disk.ts';
import { calmNetwork } from '../../chaos/sim/platform/sim-network.ts';
import { Trace } from '../../chaos/sim/trace.ts';
import { SimCluster } from '../../chaos/sim/world/cluster.ts';
import { dataDir } from '../../chaos/sim/world/node-config.ts';
import type { SimNode } from '../../chaos/sim/world/node.ts';
import type { Replica } from '../../src/broker/replica/replica.ts';
import { positionName } from '../../src/commitlog/format/bytes.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { inspectLog } from '../../src/commitlog/offline/inspect.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { readWhole, withFile, writeWholeDurably } from '../../src/runtime/disk.ts';
import { plain, sendGroup } from '../store/support.ts';

const segmentBytes = 65_536;
const passMs = 620_000;
const floorSnapshot = paths.boundaryState(dataDir, segmentBytes);
const ignore = (): void => undefined;

type Damage = (disk: SimDisk, path: string) => void;

const flip =
  (at: number): Damage =>
  (disk, path) => {
    const content = Buffer.from(readWhole(disk, path));
    const byte = at < 0 ? content.length + at : at;
    content.writeUInt8(content.readUInt8(byte) ^ 0x40, byte);
    withFile(disk, path, 'write', (file) => file.write(content, 0));
  };
const damages: Record<string, Damage> = {
  'a flipped bit near the start': flip(15),
  'a flipped bit near the end': flip(-20),
  'a truncation': (disk, path) => withFile(disk, path, 'write', (file) => file.truncate(10)),
  'a deletion': (disk, path) => disk.remove(path),
};

/** A simulated broker group whose log has several segments, of which the first is deleted. */
class Group {
  readonly cluster: SimCluster;

  constructor(t: ExecutionContext, nodes: 1 | 3) {
    const options = {
      ...drawPlan(1).options,
      nodes,
      segmentBytes,
      checkpointMs: 500,
      retention: { maxAgeMs: 1e12, maxBytes: 1e12, minSegments: 0 },
      electionTimeoutMs: 1000,
      heartbeatIntervalMs: 200,
      syncUs: 100,
      network: calmNetwork,
      drift: [],
      forwarding: false,
      preferredLeader: null,
      upgradeAtMs: undefined,
    };
    this.cluster = new SimCluster(
      { seed: 1, options, faults: [] },
      { trace: new Trace(0), sabotage: [], onFailure: (error) => t.fail(String(error)) },
    );
  }

  get node(): SimNode {
    assert(this.cluster.leader !== undefined, 'there is no leader');
    return this.cluster.leader;
  }
  get leader(): Replica {
    assert(this.node.replica !== undefined, 'the leader is down');
    return this.node.replica;
  }
  get disk(): SimDisk {
    return new SimDisk(this.node.platter, new Incarnation(), this.cluster.loop);
  }

  /** Returns the follower that has missed the messages, if the group has one. */
  async fill(): Promise<SimNode | undefined> {
    await this.restart();
    await this.pass(4000);
    const away = this.cluster.nodes.find((node) => node !== this.node);
    away?.destroy();
    const { leader, log } = this.leader;
    leader?.topics.create({ ...plain, queues: 1, retentionMs: Infinity }, ignore);
    for (let i = 0; i < 18; i++) {
      await this.pass(100);
      leader?.sends.send(sendGroup({ id: `m${i}`, body: 'x'.repeat(15_000) }), ignore);
    }
    for (const floor of log.boundaries().slice(0, 1)) leader?.moveFloor(floor, ignore);
    await this.pass(2000);
    assert(log.floor.end === segmentBytes, 'the floor has not moved');
    return away;
  }

  async restart(): Promise<void> {
    for (const node of this.cluster.nodes) {
      node.losePower();
      node.start();
    }
    await this.pass(10_000, () => this.cluster.leader?.replica?.leader !== undefined);
  }

  async pass(ms: number, isDone = (): boolean => false): Promise<boolean> {
    const { loop } = this.cluster;
    for (let passedMs = 0; passedMs < ms && !isDone(); passedMs += 100) {
      loop.touch();
      await loop.runUntil(loop.now + 100_000, () => true);
    }
    return isDone();
  }
}

for (const [name, damage] of Object.entries(damages)) {
  test.serial(`a follower catches up after ${name} of the leader's snapshot`, async (t) => {
    const group = new Group(t, 3);
    const away = await group.fill();
    const { disk, leader, cluster } = group;
    const intact = Buffer.from(readWhole(disk, floorSnapshot));
    damage(disk, floorSnapshot);
    away?.heal();
    t.true(await group.pass(20_000, () => away?.replica?.store.appliedIndex === leader.store.appliedIndex));
    t.deepEqual(readWhole(disk, floorSnapshot), intact);
    t.like(leader.scrubber?.counters, { found: 1, repaired: 1 });
    cluster.compare();
  });

  test.serial(`a single running broker repairs its files after ${name}`, async (t) => {
    const group = new Group(t, 1);
    await group.fill();
    const { disk } = group;
    const derived = [
      paths.identity(dataDir),
      paths.boundaryState(dataDir, 2 * segmentBytes),
      paths.boundaryState(dataDir, 3 * segmentBytes),
      paths.segmentIndex(dataDir, segmentBytes),
      `${paths.messageIndex(dataDir)}/${positionName(segmentBytes)}`,
    ];
    const queue = `${dataDir}/consumequeue/orders/0/${positionName(0)}`;
    const contents = (): unknown => ({
      files: derived.map((path) => readWhole(disk, path).toString('hex')),
      // The first four messages are below the floor.
      units: readWhole(disk, queue).toString('hex', 4 * 20),
      log: inspectLog({ disk, dir: dataDir }),
    });
    const intact = contents();
    const slots = [paths.hardState, paths.flushMark, paths.floor].map((path) => path(dataDir));
    for (const path of [...derived, ...slots, queue]) damage(disk, path);
    await group.pass(passMs);
    t.deepEqual(contents(), intact);
    await group.restart();
    t.is(group.leader.store.state.topics.get(plain.name)?.maxOffset(0), 18);
  });
}

test.serial('a snapshot without a copy is reported until the operator restores it', async (t) => {
  const group = new Group(t, 1);
  await group.fill();
  const intact = Buffer.from(readWhole(group.disk, floorSnapshot));
  writeWholeDurably(group.disk, floorSnapshot, Buffer.alloc(intact.length));
  await group.restart();
  await group.pass(15_000);
  t.regex(group.leader.scrubber?.problems.join() ?? '', /state-0+65536 is damaged.*from a backup/);
  t.like(group.leader.scrubber?.counters, { found: 1, repaired: 0 });
  writeWholeDurably(group.disk, floorSnapshot, intact);
  await group.pass(11_000);
  t.deepEqual(group.leader.scrubber?.problems, []);
});

test.serial('damage to either slot of the floor file keeps the floor', async (t) => {
  const group = new Group(t, 1);
  await group.fill();
  const { disk } = group;
  for (const toggle of [flip(0), flip(4096)]) {
    toggle(disk, paths.floor(dataDir));
    t.is(inspectLog({ disk, dir: dataDir }).floor?.end, segmentBytes);
    toggle(disk, paths.floor(dataDir));
  }
});
