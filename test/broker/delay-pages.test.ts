import test, { type ExecutionContext } from 'ava';
import { loneNode } from '../../chaos/sim/archive/restored-broker.ts';
import { Incarnation } from '../../chaos/sim/event-loop.ts';
import { correctClock } from '../../chaos/sim/faults/wrong-clocks.ts';
import { inlineWriter } from '../../chaos/sim/platform/inline-writer.ts';
import { SimClock, wallMsAt } from '../../chaos/sim/platform/sim-clock.ts';
import { SimDisk } from '../../chaos/sim/platform/sim-disk.ts';
import { noLock } from '../../chaos/sim/world/node-config.ts';
import type { SimNode } from '../../chaos/sim/world/node.ts';
import { readLog } from '../../src/broker/local-replica.ts';
import { copyBackup, finishRestore } from '../../src/commitlog/backup/restore.ts';
import { runBackup } from '../../src/commitlog/backup/run-backup.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { CallLimits } from '../../src/gateway/call-limits.ts';
import { messageType } from '../../src/model/message/fields.ts';
import { newHistoryRecord } from '../../src/store/begin-history.ts';
import { idHashOf } from '../store/delay/support.ts';
import { bodyOf, later, sendGroup } from '../store/support.ts';
import { Group } from './simulated-group.ts';

const yearMs = 365 * 86_400_000;
const ids = Array.from({ length: 24 }, (_, i) => `m${i}`);
const ignore = (): void => undefined;
const limitsOf = (node: SimNode): CallLimits => ({
  deadlineMs: node.clockMs + 10_000,
  signal: new AbortController().signal,
});

/** A broker group with delayed messages in pages. They are due in the order of `ids`. */
class Scene {
  readonly group: Group;
  readonly #t: ExecutionContext;
  readonly #dueMs: number;

  constructor(t: ExecutionContext, group: Group) {
    this.#t = t;
    this.group = group;
    this.#dueMs = wallMsAt(group.cluster.loop.now) + 90_000;
  }

  /** Sends every second message, and waits until retention has moved their pages to queue files. */
  static async open(t: ExecutionContext): Promise<Scene> {
    const retention = { maxAgeMs: 3_600_000, maxBytes: 1, minSegments: 1 };
    const group = await Group.start(t, { nodes: 1, retention });
    const scene = new Scene(t, group);
    await scene.send(0);
    const { store, log } = group.leader;
    const { commit } = group.leader.node.status();
    for (let round = 0; group.leader.node.status().floor < commit; round++) {
      assert(round < 300, 'retention does not delete the segment of the pages');
      const filler = sendGroup({ id: `filler${round}`, body: 'x'.repeat(log.identity.segmentBytes / 16) });
      await group.call(({ sends }, reply) => sends.send(filler, reply));
    }
    t.is(store.state.delayed.paged.messages, ids.length / 2);
    return scene;
  }

  async send(parity: number): Promise<void> {
    const specs = ids.map((id, i) => ({
      id,
      topic: later.name,
      type: messageType.DELAY,
      deliveryMs: this.#dueMs + i,
    }));
    const request = { ...sendGroup(...specs.filter((_, i) => i % 2 === parity)), queue: 0 };
    await this.group.call(({ sends }, reply) => sends.send(request, reply));
    await this.group.pass(1000);
  }

  /** Runs the simulation until the promise settles. */
  async finish<T>(promise: Promise<T> | undefined): Promise<T | undefined> {
    const state = { isSettled: false };
    void Promise.allSettled([promise]).then(() => (state.isSettled = true));
    while (!state.isSettled) await this.group.pass(100);
    return promise;
  }

  /** Checks that the broker can recall a message of each send, and delivers the others once, in order and on time. */
  async check({ replica }: SimNode): Promise<void> {
    const [t, { group }] = [this.#t, this];
    assert(replica?.leader !== undefined, 'the broker does not lead');
    const { store, leader } = replica;
    t.is(store.state.delayed.paged.messages, ids.length);
    for (const id of ids.slice(0, 2)) {
      const recall = new Promise((reply) =>
        leader.recalls.recall({ topic: later.name, idHash: idHashOf(id) }, reply),
      );
      t.like(await this.finish(recall), { kind: 'done' });
    }
    await group.pass(this.#dueMs - 500 - wallMsAt(group.cluster.loop.now));
    t.is(store.state.delayed.size, ids.length - 2);
    await group.pass(1500);
    const records = await this.finish(store.readQueue(later.name, 0, 0, 100));
    t.deepEqual(records?.map(bodyOf), ids.slice(2));
  }
}

test.serial(
  'a directory backup restores the pages in queue files, and those that a later run added',
  async (t) => {
    const scene = await Scene.open(t);
    const { cluster, leader } = scene.group;
    const node = loneNode(cluster, { id: 'restored', cluster: 'restored' });
    const incarnation = new Incarnation();
    const disk = new SimDisk(node.platter, incarnation, cluster.loop);
    const [backup, home] = [
      { disk, dir: '/backup' },
      { disk, dir: node.dataDir },
    ];
    const { clusterId, groupId: group, segmentBytes, format } = leader.log.identity;
    const source: Parameters<typeof runBackup>[1] = {
      describe: async () => ({
        cluster: clusterId,
        group,
        segmentBytes,
        format,
        floor: leader.log.floorPayload(),
        endIndex: leader.node.status().commit,
      }),
      read: (part) => readLog(leader, part),
    };
    const events = { onQueueFiles: ignore, onLog: ignore, onRestart: ignore };
    disk.makeDirectory(backup.dir);
    await scene.finish(runBackup(backup, source, events));
    await scene.send(1);
    await scene.finish(runBackup(backup, source, events));
    copyBackup(backup, home, ignore);
    const [clock, random] = [
      new SimClock(cluster.loop, incarnation, node.hardware),
      cluster.choices.stream('restore'),
    ];
    const firstRecord = newHistoryRecord(random, { takesOver: false, histories: [] });
    const deps = {
      firstRecord,
      lock: noLock,
      clock,
      random,
      writer: inlineWriter({ disk, clock, syncMs: () => 1 }),
    };
    await scene.finish(finishRestore(home, { cluster: 'restored', group, name: node.id }, deps));
    node.start();
    await scene.group.pass(5000);
    await scene.check(node);
  },
);

test.serial(
  'a standby receives pages by seed and by replication, and delivers them after a site failover',
  async (t) => {
    const scene = await Scene.open(t);
    const { cluster } = scene.group;
    const [primary, standby] = [cluster.node('b0'), cluster.addNode('dr')];
    standby.start();
    await scene.group.pass(1000);
    const seat = { name: standby.id, address: standby.address };
    t.like(await scene.finish(primary.admin?.add(seat, limitsOf(primary))), { kind: 'done' });
    await scene.group.pass(5000);
    await scene.send(1);
    cluster.abandon([primary]);
    primary.destroy();
    await scene.group.pass(15_000);
    cluster.continueFrom(standby);
    t.like(await scene.finish(standby.admin?.recover(limitsOf(standby), { keepSite: true })), {
      kind: 'done',
    });
    await scene.group.pass(1000);
    await scene.check(standby);
  },
);

for (const restarts of [true, false])
  test.serial(
    `S50 pages that were written while the clock was behind are on time after a ${restarts ? 'restart' : 'step'}`,
    async (t) => {
      const scene = await Scene.open(t);
      const node = scene.group.cluster.node('b0');
      await scene.group.restart(-yearMs);
      await scene.send(1);
      correctClock(node, restarts);
      await scene.group.pass(5000);
      await scene.check(node);
    },
  );

test.serial('S50 pages are not early after the correction of a clock that was ahead', async (t) => {
  const scene = await Scene.open(t);
  const node = scene.group.cluster.node('b0');
  await scene.group.restart(30_000);
  await scene.send(1);
  correctClock(node, false);
  await scene.group.pass(5000);
  t.false(scene.group.leader.store.state.timeline.isEmpty);
  await scene.check(node);
});
