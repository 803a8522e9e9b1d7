import { assert } from '../../../src/errors/flotilla-error.ts';
import { commitOffsets, pull, queryOffset } from '../../../src/gateway/operations/classic-queues.ts';
import { ack, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { messageIdOf } from '../../client/messages.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import { Calls, sendOf } from '../sessions/calls.ts';
import type { SimCluster } from '../world/cluster.ts';

export const topic = 'recovered';
const filter = { kind: 'tag', expression: '*' } as const;
const leaseMs = 1000;
const pollMs = 300;

/** The clients that keep running through a recovery, with the offsets and receipts of the lost history (C44). */
export class RecoveryClients {
  readonly #cluster: SimCluster;
  /** The messages that each consumer group has received. */
  readonly #received = new Map<string, Set<string>>();
  /** Maps each receipt, without its deadline, to its message. */
  readonly #receipts = new Map<string, string>();
  #sent = 0;
  /** While true, the classic consumers make no requests, so that the producer can refill the queue past their offsets. */
  isPaused = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** Returns the ids of the acknowledged messages. */
  async produce(count: number): Promise<readonly string[]> {
    const calls = this.#calls('producer');
    const ids = Array.from({ length: count }, () => messageIdOf('recovery', this.#sent++));
    for (const id of ids) await calls.done(send, () => sendOf(topic, id));
    return ids;
  }

  /** Returns the consumer groups that lack any of the messages. */
  lacking(ids: readonly string[]): readonly string[] {
    return [...this.#received].filter(([, got]) => !ids.every((id) => got.has(id))).map(([group]) => group);
  }

  /** Like a classic client, queries its offset once and then keeps it in memory. */
  async pull(group: string): Promise<never> {
    const [calls, received] = [this.#calls(group), this.#join(group)];
    const queue = { brokerGroup: this.#cluster.group, group, topic, queue: 0 };
    let { offset = 0 } = await calls.done(queryOffset, () => queue);
    for (;;) {
      await calls.sleep(50);
      if (this.isPaused) continue;
      await calls.attempt(commitOffsets, { ...queue, commits: [{ ...queue, offset }] });
      const pulled = await calls.attempt(pull, {
        ...queue,
        offset,
        filter,
        maxMessages: 32,
        maxBytes: 1 << 20,
        pollMs,
      });
      if (pulled.kind !== 'done') continue;
      if (pulled.value.next < offset) this.#cluster.effect('recovery: classic consumer moved back');
      for (const { record } of pulled.value.records) received.add(decodeRecord(record).value);
      offset = pulled.value.next;
    }
  }

  async lease(group: string): Promise<never> {
    const [calls, received] = [this.#calls(group), this.#join(group)];
    const lease = { invisibleMs: leaseMs, autoRenew: false, clientId: group, attemptId: '' };
    for (;;) {
      const deliveries = await calls.done(receive, () => ({
        group,
        topic,
        filter,
        batchSize: 8,
        pollMs,
        ...lease,
      }));
      for (const { handle, record } of deliveries) {
        const { value } = decodeRecord(record);
        const receipt = handle.slice(0, handle.lastIndexOf('.'));
        const first = this.#receipts.get(receipt) ?? value;
        assert(first === value, `the receipt of the lost message ${first} would acknowledge ${value} (C44)`);
        this.#receipts.set(receipt, value);
        received.add(value);
      }
      const entries = deliveries.map(({ handle }) => ({ handle, messageId: '' }));
      if (entries.length > 0) await calls.done(ack, () => ({ group, topic, entries }));
    }
  }

  #join(group: string): Set<string> {
    const received = new Set<string>();
    this.#received.set(group, received);
    return received;
  }

  /** Clients use the group's leader, and the gateways of all broker groups. */
  #calls(name: string): Calls {
    const cluster = this.#cluster;
    const servers = (): readonly string[] => {
      const gateways = [...cluster.world.servers.values()].filter(({ gateway }) => gateway !== undefined);
      const others = gateways.filter(({ id }) => !cluster.nodes.some((node) => node.id === id));
      const { leader, nodes } = cluster;
      return [...(leader === undefined ? nodes : [leader]), ...others].map(({ id }) => id);
    };
    return new Calls(cluster, `recovery ${name}`, { servers, attemptMs: 2 * pollMs });
  }
}
