import { drawPlan, type SimPlan } from '../../../chaos/sim/plan.ts';
import { SimBucket } from '../../../chaos/sim/platform/sim-bucket.ts';
import { calmNetwork } from '../../../chaos/sim/platform/sim-network.ts';
import { SimObjectStore } from '../../../chaos/sim/platform/sim-object-store.ts';
import { Trace } from '../../../chaos/sim/trace.ts';
import { SimClients } from '../../../chaos/sim/world/clients.ts';
import { SimCluster } from '../../../chaos/sim/world/cluster.ts';
import { SimHistory } from '../../../chaos/sim/world/history.ts';
import type { NodeArchive } from '../../../chaos/sim/world/node-config.ts';
import type { SimNode } from '../../../chaos/sim/world/node.ts';
import { topicOf } from '../../../chaos/sim/world/topic.ts';
import { Incarnation } from '../../../chaos/sim/event-loop.ts';
import { ArchiveFolder } from '../../../src/commitlog/archive/folder.ts';
import { surveyHistory } from '../../../src/commitlog/archive/survey.ts';
import { verifyHistory } from '../../../src/commitlog/archive/verify.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { RestoreContext } from '../../../src/broker/archive/restore/replay.ts';
import { SimClock } from '../../../chaos/sim/platform/sim-clock.ts';

export const topic: string = topicOf('g0').name;
const segmentBytes = 65_536;
const plan: SimPlan = {
  seed: 1,
  faults: [],
  options: {
    ...drawPlan(1).options,
    nodes: 3,
    producers: 1,
    consumers: 1,
    forgottenAcks: 0,
    queues: 1,
    batchMax: 1,
    bodyBytes: 8000,
    pauseMs: 50,
    segmentBytes,
    checkpointMs: 500,
    retention: { maxAgeMs: 1e12, maxBytes: 3 * segmentBytes, minSegments: 0 },
    electionTimeoutMs: 2000,
    heartbeatIntervalMs: 400,
    syncUs: 100,
    network: calmNetwork,
    drift: [0, 0, 0],
    forwarding: false,
    preferredLeader: null,
    upgradeAtMs: undefined,
  },
};

export function replicaOf({ id, replica }: SimNode): NonNullable<SimNode['replica']> {
  assert(replica !== undefined, `${id} runs`);
  return replica;
}

export const problemsOf = ({ replica }: SimNode): string => replica?.archiver.problems.join('\n') ?? '';
export const copyBytes = ({ replica }: SimNode): number => replica?.queueFiles.totalBytes ?? 0;

export function keysOf(bucket: SimBucket, part = ''): string[] {
  return bucket.list({ prefix: '', limit: Infinity }).flatMap(({ key }) => (key.includes(part) ? key : []));
}

/** Three simulated brokers with an archive, and a backlog that nobody consumes. */
export class Scenario {
  readonly #failures: unknown[] = [];
  readonly cluster: SimCluster;
  readonly bucket: SimBucket;
  /** The brokers that see another store than `bucket`. */
  readonly mounts = new Map<SimNode, SimBucket>();
  /** The brokers' requests to the store. */
  readonly requests = { put: 0, get: 0, list: 0, delete: 0 };
  readonly #clients: SimClients;

  private constructor(options: SimPlan['options']) {
    this.cluster = new SimCluster(
      { ...plan, options },
      {
        trace: new Trace(0),
        sabotage: [],
        onFailure: (error) => this.#failures.push(error),
      },
    );
    this.bucket = new SimBucket(this.cluster.loop);
    this.#clients = new SimClients(this.cluster, new SimHistory(this.cluster.loop), options);
  }

  /** Starts the brokers and the producer, and waits for the first base. */
  static async start(intervalMs = 200, options: Partial<SimPlan['options']> = {}): Promise<Scenario> {
    const scenario = new Scenario({ ...plan.options, ...options });
    const clients = scenario.#clients;
    for (const node of scenario.cluster.nodes) scenario.#boot(node, intervalMs);
    clients.createTopic();
    await scenario.until(() => clients.topicMade && keysOf(scenario.bucket, '/bases/').length > 0);
    clients.startGroups();
    await scenario.pass(1000);
    for (const consumer of clients.consumers) consumer.pausedUntilUs = 1e12;
    return scenario;
  }

  static async withBacklog(): Promise<Scenario> {
    const scenario = await Scenario.start();
    await scenario.fill();
    return scenario;
  }

  get leader(): SimNode {
    const { leader } = this.cluster;
    assert(leader !== undefined, 'the broker group has a leader');
    return leader;
  }

  get follower(): SimNode {
    return this.cluster.node(this.leader.id === 'b0' ? 'b1' : 'b0');
  }

  /** Stops the producer when the given size is archived. */
  async fill(bytes: number = 8 * segmentBytes): Promise<void> {
    await this.until(
      () => (this.cluster.leader?.replica?.store.state.archive.bytesOf() ?? 0) >= bytes,
      200_000,
    );
    for (const producer of this.#clients.producers) producer.stop();
    await this.pass(3000);
  }

  /** Changes the settings of running brokers. */
  configure(
    settings: Partial<NodeArchive['settings']>,
    nodes: readonly SimNode[] = this.cluster.nodes,
  ): void {
    for (const { options } of nodes) Object.assign(options.archive?.settings ?? {}, settings);
  }

  async evict(nodes: readonly SimNode[] = this.cluster.nodes): Promise<void> {
    this.configure({ maxLocalBytes: 0 }, nodes);
    await this.until(() => nodes.every((node) => copyBytes(node) === 0));
  }

  /** Deletes objects, or replaces their content. */
  spoil(keys: readonly string[], data?: Buffer): void {
    assert(keys.length > 0, 'there is an object to spoil');
    for (const key of keys) this.bucket.change({ client: 'test', key, data });
  }

  async restart(nodes: readonly SimNode[] = this.cluster.nodes): Promise<void> {
    for (const node of nodes) node.crash();
    for (const node of nodes) node.start();
    await this.until(
      () => this.cluster.leader?.session !== undefined && nodes.every(({ replica }) => replica !== undefined),
    );
  }

  /** Reads the whole queue on one broker, and returns the number of messages that it did not get. */
  async unreadable(node: SimNode): Promise<number> {
    const { store } = replicaOf(node);
    const end = store.state.topics.get(topic)?.maxOffset(0) ?? Infinity;
    for (let offset = store.state.topics.get(topic)?.firstOffset(0) ?? 0; ;) {
      const records = await this.finish(store.readQueue(topic, 0, offset, 256).catch(() => []));
      if (records.length === 0) return end - offset;
      offset += records.length;
    }
  }

  /** Returns the problems that `flotilla backup verify` would find in the current history. */
  async verify(): Promise<string[]> {
    const { current } = replicaOf(this.leader).store.state.archive;
    assert(current !== undefined, 'a history has begun');
    const store = this.#connect(
      this.bucket.snapshot(() => true),
      new Incarnation(),
    );
    const [folder, { signal }] = [new ArchiveFolder(store, current), new AbortController()];
    const { problems, periods } = await this.finish(surveyHistory(folder, signal));
    const damage = await this.finish(
      verifyHistory(folder, {
        signal,
        folderOf: (history) => new ArchiveFolder(store, history),
        onBytes: () => undefined,
      }),
    );
    return [...problems, ...damage, ...(periods.length === 0 ? ['no time can be restored'] : [])];
  }

  /** Returns what the leader needs to restore a topic from the present content of the archive. */
  restoreContext(): RestoreContext {
    const { store, leader } = replicaOf(this.leader);
    const clock = new SimClock(this.cluster.loop, new Incarnation(), this.leader.hardware);
    assert(leader !== undefined, 'the leader has a session');
    const objects = this.#connect(
      this.bucket.snapshot(() => true),
      new Incarnation(),
    );
    const { signal } = new AbortController();
    return { clock, store, leader, signal, folderOf: (history) => new ArchiveFolder(objects, history) };
  }

  async relocate(): Promise<string> {
    return (await this.finish(replicaOf(this.leader).archiver.relocate(false))).kind;
  }

  async finish<T>(task: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): boolean => (isSettled = true);
    task.then(settle, settle);
    await this.until(() => isSettled);
    return task;
  }

  pass(ms: number): Promise<void> {
    const { loop } = this.cluster;
    const endUs = loop.now + ms * 1000;
    return this.until(() => loop.now >= endUs, ms + 1000);
  }

  async until(condition: () => boolean, withinMs = 30_000): Promise<void> {
    const { loop, nodes } = this.cluster;
    loop.touch();
    await loop.runUntil(loop.now + withinMs * 1000, () => this.#failures.length === 0 && !condition());
    assert(
      condition(),
      `timed out on ${String(condition)}: ${[...this.#failures, ...nodes.map(problemsOf)].map(String).join('; ')}`,
    );
  }

  #connect(bucket: SimBucket, incarnation: Incarnation): SimObjectStore {
    return new SimObjectStore(bucket, {
      name: 'test',
      incarnation,
      random: this.cluster.choices.stream('store'),
    });
  }

  #boot(node: SimNode, intervalMs: number): void {
    const archive: NodeArchive = {
      settings: { url: 's3://sim', intervalMs, restoreWindowMs: 86_400_000, maxLocalBytes: Infinity },
      watch: () => undefined,
      connect: (incarnation) => {
        const store = (kind: keyof Scenario['requests']): SimObjectStore => {
          this.requests[kind] += 1;
          return this.#connect(this.mounts.get(node) ?? this.bucket, incarnation);
        };
        return {
          put: (...request) => store('put').put(...request),
          get: (...request) => store('get').get(...request),
          list: (...request) => store('list').list(...request),
          delete: (...request) => store('delete').delete(...request),
          [Symbol.asyncDispose]: () => Promise.resolve(),
        };
      },
    };
    Object.assign(node.options, { archive });
    node.start();
  }
}
