import { randomBytes } from 'node:crypto';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { smallSegmentBytes } from '../../src/local-cluster/options.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { limitCpu } from './cpu-limit.ts';
import { FrameSender } from './frames.ts';
import type { MessageIds } from './ids.ts';
import { closedLoad, during } from './load.ts';
import { processUse } from './proc.ts';
import { queueCount } from './rig.ts';

/** The number of frames in flight per broker. */
const framesInFlight = 16;
const body = randomBytes(1024);
const topic = 'bench-shared';
const ownTopicOf = (group: string): string => `bench-own-${group}`;

/**
 * How the load is sent. `streams` ignores slice ownership, so brokers forward most messages. `SDK` learns the owners and sends to
 * them directly. `apart` uses the SDK with one topic per broker group, which shows the upper bound when nothing is shared.
 */
export type Sender = 'streams' | 'SDK' | 'apart';

interface Rate {
  readonly messages: number;
  readonly perSecond: number;
}

/** Single-broker groups that share one topic, with a produce stream to each broker and an SDK client. */
export class LimitedCluster implements AsyncDisposable {
  readonly #cluster: LocalCluster;
  readonly #streams: readonly FrameSender[];
  readonly #flotilla: Flotilla;
  readonly #resources: ResourceStack;

  private constructor(
    cluster: LocalCluster,
    parts: {
      readonly streams: readonly FrameSender[];
      readonly flotilla: Flotilla;
      readonly resources: ResourceStack;
    },
  ) {
    this.#cluster = cluster;
    this.#streams = parts.streams;
    this.#flotilla = parts.flotilla;
    this.#resources = parts.resources;
  }

  static async start(groups: number, ids: MessageIds): Promise<LimitedCluster> {
    await using resources = new ResourceStack();
    const options = { brokers: 1, groups, segmentBytes: smallSegmentBytes, logLevel: 'warn' } as const;
    const cluster = resources.use(await LocalCluster.start(options));
    await cluster.createTopic({ name: topic, queues: queueCount }, groups > 1 ? ['all'] : []);
    for (const { group } of cluster.brokers)
      await cluster.createTopic({ name: ownTopicOf(group), queues: queueCount }, [group]);
    const addresses = cluster.brokers.map(({ clientAddress }) => clientAddress);
    const streams = addresses.map((address) =>
      resources.use(new FrameSender(address, ids, { topic, bodyBytes: body.length })),
    );
    const flotilla = resources.use(await connect({ addresses }));
    return new LimitedCluster(cluster, { streams, flotilla, resources: resources.move() });
  }

  /**
   * Limits each broker to this percentage of one core.
   * @throws HostError if the host cannot set the limit
   */
  limit(percent: number): Promise<void> {
    return limitCpu(this.#cluster, percent, this.#resources);
  }

  /** Sends as fast as the brokers acknowledge. */
  async load(
    ms: number,
    sender: Sender,
  ): Promise<{ readonly perSecond: number; readonly brokerMicros: number }> {
    const before = this.#cpuMicros();
    const { messages, perSecond } = await this.#send(ms, sender);
    return { perSecond, brokerMicros: (this.#cpuMicros() - before) / messages };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources[Symbol.asyncDispose]();
  }

  #send(ms: number, sender: Sender): Promise<Rate> {
    if (sender === 'streams') return this.#sendFrames(ms);
    const own = this.#cluster.brokers.map(({ group }) => ownTopicOf(group));
    return this.#sendValues(ms, sender === 'SDK' ? [topic] : own);
  }

  /** Each stream always sends to the same broker. */
  async #sendFrames(ms: number): Promise<Rate> {
    const loads = await Promise.all(
      this.#streams.map((stream) => closedLoad(framesInFlight, ms, () => stream.sendFrame())),
    );
    return {
      messages: loads.reduce((sum, load) => sum + load.messages, 0),
      perSecond: loads.reduce((sum, load) => sum + load.perSecond, 0),
    };
  }

  async #sendValues(ms: number, topics: readonly string[]): Promise<Rate> {
    const startedAt = performance.now();
    const sent = await Promise.all(topics.map((name) => this.#flotilla.sendAll(name, during(ms, body))));
    const messages = sent.reduce((sum, count) => sum + count, 0);
    return { messages, perSecond: (messages * 1000) / (performance.now() - startedAt) };
  }

  #cpuMicros(): number {
    const pids = this.#cluster.brokers.flatMap(({ pid }) => (pid === undefined ? [] : [pid]));
    return pids.reduce((sum, pid) => sum + processUse(pid).cpuMicros, 0);
  }
}
