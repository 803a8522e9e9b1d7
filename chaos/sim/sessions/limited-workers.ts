import { assert } from '../../../src/errors/flotilla-error.ts';
import { changeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { ack, giveBackLeases, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { defaultGroupSettings } from '../../../src/model/groups.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import type { Delivery, ReceiveRequest } from '../../../src/store/api.ts';
import { parseHandle } from '../../../src/store/consumers/handle.ts';
import { messageIdOf } from '../../client/messages.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sendOf } from './calls.ts';
import { hasLag } from './lag.ts';

const group = 'callers';
const topics = ['calls0', 'calls1'];
const limits = { maxInFlight: 3, maxDeliveryRate: 8 };
const jobsPerTopic = 6;
const leaseMs = 5000;

/** Workers on two topics of a consumer group with limits. They must stay within the limits, and yet finish every job (S177). */
export class SimLimitedWorkers {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  /** The jobs that no worker has begun to acknowledge. */
  readonly #unfinished = new Set<string>();
  /** The end of each running job's lease, on the leader's clock. */
  readonly #running = new Map<Delivery, number>();
  #deliveries = 0;
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'call center');
  }

  /** Runs until `stop` has been called and every job is finished. */
  async run(): Promise<void> {
    while ((this.#cluster.leader?.replica?.node.format ?? 0) < dataFormats.deliveryLimits) {
      if (this.#isStopped) return;
      await this.#calls.sleep(300);
    }
    await this.#prepare();
    for (let number = 0; !this.#isStopped; await this.#calls.sleep(2000)) {
      for (const topic of topics)
        for (let i = 0; i < jobsPerTopic; i++) {
          const id = messageIdOf('call', number++);
          this.#unfinished.add(id);
          await this.#calls.done(send, () => sendOf(topic, id));
        }
      await this.#round();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Also starts the consumer group, so that retention keeps every job. */
  async #prepare(): Promise<void> {
    const settings = { ...defaultGroupSettings, maxAttempts: 1000, ...limits };
    await this.#calls.done(changeGroup, () => ({ kind: 'set', group, settings }) as const);
    for (const name of topics) {
      const config = { name, type: 'NORMAL', queues: 2, permission: 'READ_WRITE' } as const;
      await this.#calls.done(createTopic, () => config);
      await this.#calls.done(receive, () => ({ ...requestOf(name, 'call center', ''), pollMs: 0 }));
    }
  }

  async #round(): Promise<void> {
    const { loop } = this.#cluster;
    const [startUs, before] = [loop.now, this.#deliveries];
    await Promise.all(topics.flatMap((topic) => [0, 1].map((i) => this.#work(topic, `${topic}-${i}`))));
    // One second covers the burst and the drift of the leaders' clocks.
    const allowed = limits.maxDeliveryRate * ((loop.now - startUs) / 1e6 + 1);
    const count = this.#deliveries - before;
    assert(count <= allowed, `the group received ${count} jobs while its rate allowed ${allowed} (S177)`);
  }

  async #work(topic: string, name: string): Promise<void> {
    const calls = new Calls(this.#cluster, name);
    const random = this.#cluster.choices.stream(name);
    // The retry of an ack fails after the lease's end, whether or not the first attempt took effect.
    while (this.#unfinished.size > 0 || this.#hasLag()) {
      const outcome = await calls.attempt(
        receive,
        requestOf(topic, name, `${name}/${this.#cluster.loop.now}`),
      );
      const jobs = outcome.kind === 'done' ? outcome.value : [];
      for (const job of jobs) this.#start(job);
      await calls.sleep(30 + random.below(300));
      for (const job of jobs) {
        const { handle } = job;
        this.#running.delete(job);
        if (random.chance(0.15))
          await calls.done(giveBackLeases, () => ({ group, topic, handle, count: 1, invisibleMs: 500 }));
        else {
          this.#unfinished.delete(messageView.messageId(job.record, 0));
          await calls.done(ack, () => ({ group, topic, entries: [{ handle, messageId: '' }] }));
        }
      }
    }
  }

  #hasLag(): boolean {
    return topics.some((name) => hasLag(this.#cluster, name, group));
  }

  /** Compares the leases on the leader's clock, because a lease that has expired there frees its slot. */
  #start(job: Delivery): void {
    const endMs = parseHandle(job.handle)?.deadlineMs ?? 0;
    this.#deliveries += 1;
    this.#running.set(job, endMs);
    const ends = [...this.#running.values()];
    const latestStartMs = Math.max(...ends) - leaseMs;
    const held = ends.filter((otherMs) => otherMs > latestStartMs).length;
    assert(held <= limits.maxInFlight, `the workers hold ${held} jobs at once (S177)`);
  }
}

function requestOf(topic: string, clientId: string, attemptId: string): ReceiveRequest {
  const lease = { clientId, attemptId, autoRenew: false, invisibleMs: leaseMs };
  return { group, topic, filter: { kind: 'tag', expression: '*' }, batchSize: 8, pollMs: 1000, ...lease };
}
