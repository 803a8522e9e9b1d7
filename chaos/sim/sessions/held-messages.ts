import { assert } from '../../../src/errors/flotilla-error.ts';
import { ack, changeInvisible, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { prepareEncoded } from '../../../src/gateway/validate/prepare-encoded.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { encodeMessage } from '../../../src/model/message/encode-message.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import type { Delivery } from '../../../src/store/api.ts';
import { extensionPrefix } from '../../../src/store/consumers/lease.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls } from './calls.ts';

const keys = { group: 'holders', topic: 'heldBookings' };
const busyAccount = 'busy';
/** The value of `limits.blockedPerQueue` in a run with this workload. */
export const blockedPerQueue = 4;
const holdMs = 600_000;
const emptyPollsMax = 20;

/** A consumer holds one booking of a busy account. The other accounts must continue, and the busy one must keep its order (S120). */
export class SimHeldMessages {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  readonly #unfinished = new Set<string>();
  #sent = 0;
  #receives = 0;
  /** How many of the busy account's bookings a consumer has processed. */
  #processed = 0;
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'holder');
  }

  /** Runs until `stop` has been called and every booking is acknowledged. */
  async run(): Promise<void> {
    while ((this.#cluster.leader?.replica?.node.format ?? 0) < dataFormats.blockedParking) {
      if (this.#isStopped) return;
      await this.#calls.sleep(300);
    }
    const config = { name: keys.topic, type: 'FIFO', queues: 1, permission: 'READ_WRITE' } as const;
    await this.#calls.done(createTopic, () => config);
    await this.#receive('holder', 1);
    const random = this.#cluster.choices.stream('held messages');
    for (let round = 0; !this.#isStopped; round++) {
      await this.#round(`other${round}`, random.between(2, 4) * blockedPerQueue);
      await this.#calls.sleep(1000);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #round(other: string, backlog: number): Promise<void> {
    await this.#send(busyAccount, String(this.#sent++));
    const held = await this.#hold(other);
    for (let i = 0; i < backlog; i++) await this.#send(busyAccount, String(this.#sent++));
    await this.#send(other, other);
    await this.#work(
      () => this.#unfinished.has(other),
      `${other} waits for a held booking of another account`,
    );
    await this.#finish(held);
    await this.#work(() => this.#unfinished.size > 0, 'the parked bookings are not delivered');
  }

  /** Takes a short lease and extends it, because a late copy of a receive would hold a long lease without a consumer. */
  async #hold(operation: string): Promise<readonly Delivery[]> {
    const [delivery] = await this.#receive('holder', 1);
    if (delivery === undefined) return [];
    const request = {
      handle: delivery.handle,
      invisibleMs: holdMs,
      operationId: extensionPrefix + operation,
    };
    for (; ; await this.#calls.sleep(30)) {
      const outcome = await this.#calls.attempt(changeInvisible, { ...request, ...keys });
      if (outcome.kind === 'done') return [{ ...delivery, handle: outcome.value }];
      if (outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID') return [];
    }
  }

  async #work(isWaiting: () => boolean, problem: string): Promise<void> {
    for (let emptyPolls = 0; isWaiting();) {
      const deliveries = await this.#receive('worker', 3);
      emptyPolls = deliveries.length === 0 ? emptyPolls + 1 : 0;
      assert(emptyPolls <= emptyPollsMax, `${problem} (S120)`);
      await this.#finish(deliveries);
    }
  }

  async #finish(deliveries: readonly Delivery[]): Promise<void> {
    if (deliveries.length === 0) return;
    const ids = deliveries.map(({ record }) => messageView.messageId(record, 0));
    for (const number of ids.map(Number).filter(Number.isInteger)) {
      assert(number <= this.#processed, `booking ${number} overtook booking ${this.#processed} (S120)`);
      this.#processed = Math.max(this.#processed, number + 1);
    }
    const entries = deliveries.map(({ handle }) => ({ handle, messageId: '' }));
    await this.#calls.done(ack, () => ({ entries, ...keys }));
    for (const id of ids) this.#unfinished.delete(id);
  }

  async #send(messageGroup: string, id: string): Promise<void> {
    this.#unfinished.add(id);
    const fields = { topic: keys.topic, id, body: 'booking', bornMs: 0, messageGroup };
    await this.#calls.done(send, () => prepareEncoded({ message: encodeMessage(fields) }, 0));
  }

  #receive(clientId: string, batchSize: number): Promise<readonly Delivery[]> {
    const lease = {
      clientId,
      attemptId: `${clientId}/${this.#receives++}`,
      autoRenew: false,
      invisibleMs: 2000,
    };
    const filter = { kind: 'tag', expression: '*' } as const;
    return this.#calls.done(receive, () => ({ filter, batchSize, pollMs: 1000, ...keys, ...lease }));
  }
}
