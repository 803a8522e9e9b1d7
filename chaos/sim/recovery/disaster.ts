import { disturbedMs } from '../archive/plan.ts';
import type { Stream } from '../choices.ts';
import type { SimOptions } from '../plan.ts';
import { SimClients } from '../world/clients.ts';
import type { SimCluster } from '../world/cluster.ts';
import { SimHistory } from '../world/history.ts';
import type { SimNode } from '../world/node.ts';
import { OperatorLink, type ChangeEnd, type OperatorRequest } from '../world/operator-link.ts';
import { RecoveryClients, topic } from './clients.ts';
import { untilStopped } from './old-site.ts';
import { finish, start, type Timeline } from './timeline.ts';

export const changeMs = 5000;

/** The steps that a forced recovery and a site failover share. Clients keep running through all of them. */
export class Disaster {
  readonly cluster: SimCluster;
  readonly time: Timeline;
  readonly clients: RecoveryClients;
  readonly random: Stream;
  readonly #options: SimOptions;

  constructor(cluster: SimCluster, time: Timeline, options: SimOptions) {
    this.cluster = cluster;
    this.time = time;
    this.clients = new RecoveryClients(cluster);
    this.random = cluster.choices.stream('recovery');
    this.#options = options;
  }

  /** Creates a topic and starts its consumers. */
  async prepare(): Promise<void> {
    const { cluster, clients, time } = this;
    const config = { name: topic, type: 'NORMAL', suffix: `-${topic}`, placement: undefined } as const;
    const options = { ...this.#options, queues: 1 };
    const admin = new SimClients(cluster, new SimHistory(cluster.loop), options, config);
    admin.createTopic();
    await time.until('the topic of the recovery is created', () => admin.topicMade);
    start(cluster, clients.pull('classic'));
    start(cluster, clients.lease('leases'));
    await this.exchange();
    await time.until('the survivor has the topic', () => cluster.converged);
  }

  /** Sends a few messages, and waits until every consumer group has them. */
  async exchange(): Promise<void> {
    const ids = await this.produce();
    await this.time.until(
      'the consumers catch up before the recovery',
      () => this.clients.lacking(ids).length === 0,
    );
  }

  produce(): Promise<readonly string[]> {
    const sending = this.clients.produce(this.random.between(1, 6));
    return finish(this.time, 'sends are acknowledged around a recovery', sending);
  }

  /** Sends a request to the leader, with retries. */
  request(request: OperatorRequest): Promise<ChangeEnd> {
    const link = new OperatorLink(this.cluster, this.random);
    return finish(this.time, 'a membership change ends', link.send(request, changeMs));
  }

  /** Destroys these brokers. With an archive, they may instead keep running where only the object store can reach them. */
  lose(nodes: readonly SimNode[]): void {
    const { cluster } = this;
    const { archive } = cluster.world;
    cluster.abandon(nodes);
    cluster.network.separate(nodes.map(({ id }) => id));
    archive?.disturb(disturbedMs);
    const keepsRunning =
      archive?.archived(cluster.group) !== undefined && cluster.choices.stream('old site').chance(0.5);
    if (!keepsRunning) for (const node of nodes) node.destroy();
  }

  /** Waits until the lost brokers that still run have stopped, and repairs the network. */
  async clearAway(nodes: readonly SimNode[]): Promise<void> {
    const { cluster } = this;
    if (nodes.some(({ absent }) => !absent)) await untilStopped(cluster, this.time, nodes);
    cluster.abandon([]);
    cluster.network.heal();
  }

  /** Resumes the consumers, which must receive the messages that the new history has acknowledged (C44). */
  async verify(fresh: readonly string[]): Promise<void> {
    const { cluster, clients, time } = this;
    clients.isPaused = false;
    await time.until(
      'C44 every consumer group receives the messages of the new history',
      () => clients.lacking(fresh).length === 0,
    );
    await time.until('the recovered replicas converge', () => cluster.converged);
    cluster.compare();
  }
}
