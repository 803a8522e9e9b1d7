import { assert } from '../../../src/errors/flotilla-error.ts';
import { redrive } from '../../../src/gateway/operations/dead-letters.ts';
import { ack, deadLetter, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { deadLetterKey } from '../../../src/model/resource-key.ts';
import type { Delivery } from '../../../src/store/api.ts';
import { messageIdOf } from '../../client/messages.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sendOf } from './calls.ts';
import { changeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { defaultGroupSettings } from '../../../src/model/groups.ts';

const topic = 'shipments';
const groups = ['mail', 'billing'];

/** One consumer group's view of one message. */
interface Shipment {
  /** How many copies the group rejects before it accepts one. */
  readonly failures: number;
  /** The queue positions of the copies that the group has received, in order. */
  readonly copies: string[];
}

/** Consumer groups that reject different messages of one topic. Each must receive its own redriven messages, and no others (C55). */
export class SimRedrives {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  /** Maps the queue position of each received copy to the first consumer group that received it as a redriven message. */
  readonly #recipients = new Map<string, string>();
  #sent = 0;
  /** The number of accepted messages, summed over the consumer groups. */
  #accepted = 0;
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'shipper');
  }

  /** Creates the topic and starts its consumer groups, so that retention keeps every message. */
  async prepare(): Promise<void> {
    const config = { name: topic, type: 'NORMAL', queues: 2, permission: 'READ_WRITE' } as const;
    await this.#calls.done(createTopic, () => config);
    for (const group of groups) await receiveAs(this.#calls, group, 0);
  }

  /** Runs until `stop` has been called and each consumer group has accepted every message. */
  async run(): Promise<void> {
    const format = (): number => this.#cluster.leader?.replica?.node.format ?? 0;
    while (!this.#isStopped && format() < dataFormats.groupRedrives) await this.#calls.sleep(300);
    if (this.#isStopped) return;
    // Neither retention nor expired leases may change which dead letters exist.
    const settings = { ...defaultGroupSettings, maxAttempts: 1000, deadLetterRetentionMs: Infinity };
    for (const group of groups)
      await this.#calls.done(changeGroup, () => ({ kind: 'set', group, settings }) as const);
    await Promise.all([this.#produce(), ...groups.map((group) => this.#work(group))]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #produce(): Promise<void> {
    while (!this.#isStopped) {
      const id = messageIdOf('shipment', this.#sent++);
      await this.#calls.done(send, () => sendOf(topic, id));
      await this.#calls.sleep(800);
    }
  }

  async #work(group: string): Promise<void> {
    const calls = new Calls(this.#cluster, `${group} worker`);
    const random = this.#cluster.choices.stream(`failures of ${group}`);
    const shipments = new Map<string, Shipment>();
    const accepted = new Set<string>();
    // A group that has finished keeps receiving, because it could still get the other group's redriven messages.
    while (!this.#isStopped || this.#accepted < groups.length * this.#sent) {
      for (const { record, handle } of await receiveAs(calls, group, 1000)) {
        const { value: id, queueId, queueOffset } = decodeRecord(record);
        const shipment = shipments.get(id) ?? { failures: random.pick([0, 0, 1, 2]), copies: [] };
        shipments.set(id, shipment);
        if (this.#fails(group, shipment, `${queueId}:${queueOffset}`))
          await calls.attempt(deadLetter, { group, topic, handle, attempts: 1 });
        else {
          if (!accepted.has(id)) this.#accepted += 1;
          accepted.add(id);
          await calls.attempt(ack, { group, topic, entries: [{ handle, messageId: '' }] });
        }
      }
      if (accepted.size < shipments.size) await redriveAs(calls, group);
    }
  }

  /** Checks a delivery, and returns whether the consumer group rejects it. A redelivery has the same position and result. */
  #fails(group: string, { failures, copies }: Shipment, position: string): boolean {
    if (!copies.includes(position)) copies.push(position);
    const redrives = copies.indexOf(position);
    const isOwn = redrives <= failures && (this.#recipients.get(position) ?? group) === group;
    assert(isOwn, `${group} received the message at ${position}, which it has not redriven (C55)`);
    if (redrives > 0) this.#recipients.set(position, group);
    if (redrives > 1) this.#cluster.effect('redriven message failed again');
    return redrives < failures;
  }
}

function receiveAs(calls: Calls, group: string, pollMs: number): Promise<readonly Delivery[]> {
  const lease = { invisibleMs: 3000, autoRenew: false, clientId: group, attemptId: '' };
  const filter = { kind: 'tag', expression: '*' } as const;
  return calls.done(receive, () => ({ group, topic, filter, batchSize: 4, pollMs, ...lease }));
}

async function redriveAs(calls: Calls, group: string): Promise<void> {
  const queue = { brokerGroup: 'g0', topic: deadLetterKey(group), queueId: 0 };
  const range = { from: 0, until: 2 ** 32, max: 64 };
  await calls.attempt(redrive, { ...queue, ...range, to: '', dryRun: false, isGroupOnly: true });
}
