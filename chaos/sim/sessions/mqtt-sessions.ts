import { listSessions } from '../../../src/gateway/operations/session-rows.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sessionTopic as topic } from './calls.ts';
import { SimFront } from './front.ts';
import { Ledger } from './ledger.ts';
import { SimSubscriber } from './subscriber.ts';

/** Two fronts that publish and take over each other's sessions, and a subscriber that is mostly offline (C30 to C34). */
export class SimMqttSessions {
  readonly #cluster: SimCluster;
  readonly #ledger = new Ledger();
  readonly #calls: Calls;
  readonly #subscriber: SimSubscriber;
  readonly #fronts: readonly SimFront[];
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'session admin');
    this.#subscriber = new SimSubscriber(cluster, this.#ledger);
    this.#fronts = ['front0', 'front1'].map((name) => new SimFront(cluster, this.#ledger, name));
  }

  /** Creates the topic and the subscriber's session. */
  async prepare(): Promise<void> {
    const config = { name: topic, type: 'NORMAL', queues: 1, permission: 'READ_WRITE' } as const;
    await this.#calls.done(createTopic, () => config);
    while (!this.#subscriber.hasSubscribed) await this.#subscriber.visit();
  }

  async run(): Promise<void> {
    await Promise.all([
      ...this.#fronts.map((front) => front.run()),
      this.#repeat(4000, () => this.#subscriber.visit()),
      this.#repeat(200, () => this.#subscriber.readRetained()),
    ]);
  }

  stop(): void {
    this.#isStopped = true;
    for (const front of this.#fronts) front.stop();
  }

  /** Waits until the leader has disconnected the abandoned sessions, and checks the topic's messages. */
  async check(): Promise<void> {
    while (!(await this.#isDisconnected())) await this.#calls.sleep(500);
    await this.#subscriber.catchUp();
    this.#ledger.check();
  }

  async #isDisconnected(): Promise<boolean> {
    const request = { topic, prefix: '', state: 'any', after: '', limit: 100 } as const;
    const { sessions } = await this.#calls.done(listSessions, () => request);
    return sessions.every(({ broker, hasWill }) => broker === '' && !hasWill);
  }

  async #repeat(pauseMsMax: number, act: () => Promise<unknown>): Promise<void> {
    const random = this.#cluster.choices.stream(`pauses up to ${pauseMsMax}`);
    while (!this.#isStopped) {
      await act();
      await this.#calls.sleep(random.below(pauseMsMax));
    }
  }
}
