import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '../../src/client/index.ts';
import { listSegments } from '../../src/commitlog/format/paths.ts';
import { inParallel } from '../../src/lifecycle/in-parallel.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { killOnAbort } from '../support/child.ts';
import { PackSender } from '../support/packs.ts';
import { Rig } from '../support/rig.ts';
import { until } from '../support/until.ts';

export const mib: number = 2 ** 20;
export const bodyBytes = 1024;
/** The topic whose messages no reader holds. */
export const busyTopic = 'busy';
export const packsInFlight = 4;

export interface CappedOptions {
  readonly dataDir: string;
  readonly brokers: 1 | 3;
  readonly maxBytes: number;
  readonly measureMs: number;
  readonly signal: AbortSignal;
  readonly env: Readonly<Record<string, string>>;
  /** Additional `KEY=VALUE` settings. */
  readonly sets?: readonly string[];
}

/** A broker group with `commitLog.retention.maxBytes`, so that new traffic moves older backlogs into queue files. */
export class CappedCluster extends Rig implements AsyncDisposable {
  readonly maxBytes: number;
  readonly #abortListener: Disposable;

  private constructor(cluster: LocalCluster, { maxBytes, measureMs, signal }: CappedOptions) {
    super(cluster, measureMs);
    this.maxBytes = maxBytes;
    this.#abortListener = killOnAbort(cluster, signal);
  }

  static async start(options: CappedOptions): Promise<CappedCluster> {
    const { dataDir, brokers, maxBytes, env } = options;
    const sets = [`commitLog.retention.maxBytes=${maxBytes}B`, ...(options.sets ?? [])];
    const cluster = await LocalCluster.start({ dataDir, brokers, env, sets, logLevel: 'warn' });
    const capped = new CappedCluster(cluster, options);
    await cluster.createTopic({ name: busyTopic, queues: 8, unconsumed: 'drop' });
    return capped;
  }

  get broker(): LocalBroker {
    const [broker] = this.cluster.brokers;
    if (broker === undefined) throw new Error('the cluster has no broker');
    return broker;
  }

  get segments(): readonly number[] {
    return listSegments({ disk: systemDisk, dir: this.broker.dataDir });
  }

  /** Creates topics that each have a consumer group without consumers. */
  async createHeld(topics: readonly string[], queues: number): Promise<void> {
    await using flotilla = await connect({ addresses: await this.leaderAddress() });
    await inParallel(topics, 128, async (topic) => {
      await flotilla.admin.createTopic({ name: topic, queues });
      await flotilla.admin.resetGroup({ group: `forgotten-${topic}`, topic, to: 'earliest', create: true });
    });
  }

  /** Sends at least `bytes` of message bodies in packs, and returns the number of messages. */
  async fill(topic: string, bytes: number, inFlight: number = packsInFlight): Promise<number> {
    await using sender = await PackSender.connect(await this.leaderAddress(), { topic, bodyBytes });
    let messages = 0;
    const sendPacks = async (): Promise<void> => {
      while (messages * bodyBytes < bytes) {
        const stored = await sender.sendPack();
        if (stored === 0) throw new Error(`the broker refused messages for ${topic}`);
        messages += stored;
      }
    };
    await Promise.all(Array.from({ length: inFlight }, sendPacks));
    return messages;
  }

  /** Writes to the busy topic, and waits until retention has deleted every segment that existed before. */
  async replaceLog(inFlight?: number): Promise<void> {
    const newest = this.segments.at(-1) ?? 0;
    await this.fill(busyTopic, 1.25 * this.maxBytes, inFlight);
    await until('retention to delete the old segments', () => !this.segments.includes(newest), 100);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this[Symbol.dispose]();
    await this.cluster[Symbol.asyncDispose]();
    this.#abortListener[Symbol.dispose]();
    await systemDisk.removeTree(this.cluster.dataDir);
  }
}

/** Returns the disk space that a file or a folder tree occupies, like `du`. */
export function allocatedBytes(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  const names = stats?.isDirectory() === true ? readdirSync(path) : [];
  return names.reduce((sum, name) => sum + allocatedBytes(join(path, name)), 512 * (stats?.blocks ?? 0));
}
