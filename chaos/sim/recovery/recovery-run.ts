import type { Stream } from '../choices.ts';
import type { SimOptions } from '../plan.ts';
import { SimClients } from '../world/clients.ts';
import type { SimCluster } from '../world/cluster.ts';
import { SimHistory } from '../world/history.ts';
import type { SimNode } from '../world/node.ts';
import { OperatorLink, type OperatorRequest } from '../world/operator-link.ts';
import { RecoveryClients, topic } from './clients.ts';

interface Timeline {
  pass(ms: number): Promise<void>;
  /** Advances time until the condition holds, and fails the run if it never does. */
  until(what: string, so: () => boolean): Promise<void>;
}

const never = new AbortController().signal;
const changeMs = 5000;

/**
 * Destroys all brokers of a group but one that lags, and forces a recovery while clients keep running. This is a run's last phase,
 * so that the checks of the earlier phases need not tolerate any loss.
 */
export class RecoveryRun {
  readonly #cluster: SimCluster;
  readonly #time: Timeline;
  readonly #clients: RecoveryClients;
  readonly #random: Stream;

  constructor(cluster: SimCluster, time: Timeline) {
    this.#cluster = cluster;
    this.#time = time;
    this.#clients = new RecoveryClients(cluster);
    this.#random = cluster.choices.stream('recovery');
  }

  async run(options: SimOptions): Promise<void> {
    const [cluster, clients, random] = [this.#cluster, this.#clients, this.#random];
    await this.#time.until('the replicas converge before a recovery', () => cluster.converged);
    const { leader, members, seats } = cluster;
    // The others must be able to commit without the survivor, so that the recovery loses entries.
    const candidates = members.filter(
      (node) => node !== leader && seats.configs.every((config) => seats.survives(config, node)),
    );
    if (candidates.length === 0 || leader === undefined) return;
    const survivor = random.pick(candidates);
    await this.#prepare(options);
    await this.#loseAllBut(survivor);
    clients.isPaused = random.chance(0.7);
    await this.#recover(survivor);
    const fresh = await this.#produce();
    if (random.chance(0.3)) survivor.losePower();
    if (random.chance(0.5)) await this.#readmit(leader);
    clients.isPaused = false;
    await this.#time.until(
      'C44 every consumer group receives the messages of the new history',
      () => clients.lacking(fresh).length === 0,
    );
    await this.#time.until('the recovered replicas converge', () => cluster.converged);
    cluster.compare();
  }

  async #prepare(options: SimOptions): Promise<void> {
    const cluster = this.#cluster;
    const config = { name: topic, type: 'NORMAL', suffix: `-${topic}`, placement: undefined } as const;
    const admin = new SimClients(cluster, new SimHistory(cluster.loop), { ...options, queues: 1 }, config);
    admin.createTopic();
    await this.#time.until('the topic of the recovery is created', () => admin.topicMade);
    this.#start(this.#clients.pull('classic'));
    this.#start(this.#clients.lease('leases'));
    await this.#exchange();
    await this.#time.until('the survivor has the topic', () => cluster.converged);
  }

  async #loseAllBut(survivor: SimNode): Promise<void> {
    const cluster = this.#cluster;
    const others = cluster.nodes.filter((node) => node !== survivor);
    for (const { id } of others) {
      cluster.network.cut(id, survivor.id);
      cluster.network.cut(survivor.id, id);
    }
    this.#start(this.#clients.pull('unknown-to-survivor'));
    await this.#exchange();
    for (const node of others) {
      node.absent = true;
      node.losePower();
    }
    cluster.continueFrom(survivor);
  }

  /** Repeats the command until the survivor leads. A power loss may interrupt the first attempt. */
  async #recover(survivor: SimNode): Promise<void> {
    const mayRecover = (): boolean =>
      survivor.replica !== undefined && survivor.replica.node.status().aloneRefusal === undefined;
    const leads = (): boolean => survivor.session !== undefined;
    for (let losesPower = this.#random.chance(0.3); !leads(); losesPower = false) {
      await this.#time.until('the survivor accepts a recovery', () => leads() || mayRecover());
      const recovery = survivor.admin?.recover({ deadlineMs: survivor.clockMs + changeMs, signal: never });
      if (recovery !== undefined) this.#start(recovery);
      await this.#time.pass(losesPower ? this.#random.below(20) : 100);
      if (losesPower) survivor.losePower();
    }
    this.#cluster.network.heal();
    this.#cluster.effect('forced recovery');
  }

  /** Adds a lost broker again with an empty disk, and makes it the leader. */
  async #readmit(node: SimNode): Promise<void> {
    const link = new OperatorLink(this.#cluster, this.#random);
    node.replaceDisk();
    node.heal();
    const steps: readonly OperatorRequest[] = [
      (admin, limits) => admin.add({ name: node.id, address: node.address }, limits),
      (admin, limits) => admin.promote(node.id, limits),
      (admin, limits) => admin.transferLeader(node.id, limits),
    ];
    for (const step of steps) await this.#finish('a membership change ends', link.send(step, changeMs));
    if (this.#cluster.leader === node) this.#cluster.effect('recovery: a new member leads');
  }

  async #exchange(): Promise<void> {
    const ids = await this.#produce();
    await this.#time.until(
      'the consumers catch up before the recovery',
      () => this.#clients.lacking(ids).length === 0,
    );
  }

  #produce(): Promise<readonly string[]> {
    return this.#finish(
      'sends are acknowledged around a recovery',
      this.#clients.produce(this.#random.between(1, 6)),
    );
  }

  async #finish<T>(what: string, task: Promise<T>): Promise<T> {
    let isDone = false;
    this.#start(task.then(() => (isDone = true)));
    await this.#time.until(what, () => isDone);
    return task;
  }

  #start(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.#cluster.fail(error));
  }
}
