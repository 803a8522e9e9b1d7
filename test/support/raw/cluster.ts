import test, { type ExecutionContext } from 'ava';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { startInProcess, type InProcessOptions } from '../in-process-cluster.ts';
import { within } from '../wait.ts';
import { RawClient } from './client.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';

/** The kinds of process that a client can connect to. */
export const places = ['leader', 'follower', 'namesrv'] as const;
export type EntryPoint = (typeof places)[number];

interface Options extends Pick<InProcessOptions, 'segmentBytes' | 'sets' | 'clocksOf'> {
  /** Whether the servers run in the test's thread. @default true only with `clocksOf` */
  readonly inProcess?: boolean;
}

/** Three brokers and a NameServer that the tests of one file share. */
class RawCluster {
  readonly cluster: LocalCluster;
  readonly admin: AdminClient;
  #clients = 0;

  private constructor(cluster: LocalCluster) {
    this.cluster = cluster;
    this.admin = new AdminClient({ addresses: cluster.brokers.map((broker) => broker.clientAddress) });
  }

  static async start(options: Options): Promise<RawCluster> {
    const { inProcess = options.clocksOf !== undefined } = options;
    const all = { brokers: 3, segmentBytes: 4 << 20, ...options } as const;
    return new RawCluster(await (inProcess ? startInProcess(all) : LocalCluster.start(all)));
  }

  async stop(): Promise<void> {
    this.admin[Symbol.dispose]();
    await this.cluster.stop();
  }

  /** Returns the address of a process that currently has this role. */
  async address(place: EntryPoint): Promise<string> {
    if (place === 'namesrv') return this.cluster.namesrvAddresses[0] ?? '';
    const leader = await this.cluster.leader();
    const broker = this.cluster.brokers.find(({ name }) => (name === leader) === (place === 'leader'));
    if (broker === undefined) throw new Error(`no ${place}`);
    return broker.clientAddress;
  }

  /** Creates a client with a unique id, and closes it when the test ends. */
  async client(t: ExecutionContext, place: EntryPoint): Promise<RawClient> {
    this.#clients += 1;
    const clientId = `raw-${this.#clients}`;
    const client = new RawClient(await this.address(place), clientId);
    t.teardown(() => client[Symbol.dispose]());
    return client;
  }

  /** Creates a topic. On return, only the leader is guaranteed to know about it. */
  async freshTopic(name: string, overrides: Partial<TopicConfig> = {}): Promise<string> {
    const config = { type: 'NORMAL', queues: 4, permission: 'READ_WRITE', ...overrides, name } as const;
    await this.admin.createTopic(config);
    return name;
  }

  /** Creates a topic and waits until every process reports it. */
  async topic(name: string, overrides: Partial<TopicConfig> = {}): Promise<string> {
    await this.freshTopic(name, overrides);
    for (const address of this.addresses) await this.#shows(address, name);
    return name;
  }

  /** The client addresses of all processes. */
  get addresses(): string[] {
    return [...this.cluster.brokers.map((broker) => broker.clientAddress), ...this.cluster.namesrvAddresses];
  }

  /** Returns the ids of the first 100 messages of a queue on one replica. */
  async stored(address: string, topic: string, queueId: number): Promise<string[]> {
    using admin = new AdminClient({ addresses: [address] });
    const messages = await admin.readQueue(topic, queueId, { offset: 0, maxMessages: 100 });
    return messages.map(({ messageId }) => messageId);
  }

  async #shows(address: string, topic: string): Promise<void> {
    using admin = new AdminClient({ addresses: [address] });
    const isShown = async (): Promise<boolean> =>
      (await admin.clusterStatus()).groups.some((group) => group.topics.has(topic));
    await within(20_000, isShown, `${address} shows topic ${topic}`);
  }

  /** Returns the end offset of each queue. */
  async offsets(topic: string): Promise<number[]> {
    const { queues } = await this.admin.describeTopic(topic);
    return queues.map(({ maxOffset }) => maxOffset);
  }
}

/**
 * Shares one cluster among all tests in the calling file. Tests get it by calling the returned function.
 * @param options `sets` holds configuration overrides for the processes, as `key=value`
 */
export function sharedCluster(options: Options = {}): () => RawCluster {
  let shared: RawCluster | undefined;
  test.before(async (t) => {
    t.timeout(300_000);
    shared = await RawCluster.start(options);
  });
  test.after.always(async () => shared?.stop());
  return () => {
    if (shared === undefined) throw new Error('the cluster did not start');
    return shared;
  };
}
