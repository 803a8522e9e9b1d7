import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import { changeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { readMessages } from '../../../src/gateway/operations/read.ts';
import { ack, deadLetter, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic, deleteTopic } from '../../../src/gateway/operations/topics.ts';
import { prepareRequest } from '../../../src/gateway/validate/prepare.ts';
import { deadLetterKey } from '../../../src/model/resource-key.ts';
import type { Delivery, SendRequest, SendResult } from '../../../src/store/api.ts';
import { messageIdOf, MessageStamp, type MessageTraits } from '../../client/messages.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import { TopicLedger, type TopicSettings } from './ledger.ts';
import type { YearWorld } from './world.ts';

export interface Batch extends MessageTraits {
  /** @default 1 */
  readonly count?: number;
  /** @default 100 */
  readonly bodyBytes?: number;
}

const filter = { kind: 'tag', expression: '*' } as const;
/** An upper bound on the size of a record without its body. */
const headerBytes = 200;

/** Sends, consumes and administers topics, and records the results in the topics' ledgers. */
export class YearClient {
  readonly topics = new Map<string, TopicLedger>();
  acknowledged = 0;
  readonly #world: YearWorld;
  #sequence = 0;

  constructor(world: YearWorld) {
    this.#world = world;
  }

  /** Creates a topic whose consumer groups have each polled once. */
  async create(settings: TopicSettings, groups: readonly string[]): Promise<void> {
    const topic = new TopicLedger(settings);
    await this.#world.done(createTopic, topic.config);
    this.topics.set(topic.name, topic);
    for (const group of groups) await this.join(topic.name, group);
  }

  async join(topic: string, group: string): Promise<void> {
    await this.#receive(topic, group);
    this.#ledger(topic).groups.add(group);
  }

  async deleteTopic(topic: string): Promise<void> {
    this.topics.delete(topic);
    await this.#world.request(deleteTopic, () => topic, ['TOPIC_NOT_FOUND']);
  }

  async deleteGroup(group: string): Promise<void> {
    for (const topic of this.topics.values()) topic.removeGroup(group);
    await this.#world.done(changeGroup, { kind: 'delete', group });
  }

  /** Sends to a topic that holds little, which the broker must never refuse for lack of space (C47). Returns the message ids. */
  async send(topic: string, batch: Batch = {}): Promise<readonly string[]> {
    const { ids, outcome } = await this.trySend(topic, batch);
    if (outcome.kind === 'refused') assert(false, `a send to ${topic} was refused: ${outcome.message} (C47)`);
    return ids;
  }

  async trySend(
    topic: string,
    { count = 1, bodyBytes = 100, ...traits }: Batch,
  ): Promise<{ readonly ids: readonly string[]; readonly outcome: Outcome<SendResult> }> {
    const sentMs = this.#world.nowMs;
    const ids = Array.from({ length: count }, () => messageIdOf('y', this.#sequence++));
    const stamp = new MessageStamp(topic, bodyBytes, { bornMs: sentMs, ...traits });
    const request = (): SendRequest => {
      const prepared = prepareRequest(stamp.request(ids), { namespace: '', nowMs: sentMs });
      assert(prepared.ok, 'the simulated client sends well-formed messages');
      return { topic, records: prepared.records, count };
    };
    const outcome = await this.#world.request(send, request, ['DISK_FULL']);
    if (outcome.kind !== 'done') return { ids, outcome };
    this.acknowledged += count;
    // Delayed and uncommitted messages have no offset yet.
    if (traits.deliveryMs !== undefined || traits.half === true) return { ids, outcome };
    const { queueIds, queueOffsets } = outcome.value;
    const expiresMs = Number(traits.properties?.['JMSExpiration'] ?? Infinity);
    const facts = { bytes: headerBytes + bodyBytes, sentMs, expiresMs };
    ids.forEach((id, i) =>
      this.topics.get(topic)?.add({ id, queueId: queueIds[i] ?? 0, offset: queueOffsets[i] ?? 0, ...facts }),
    );
    return { ids, outcome };
  }

  /** Consumes a group's whole backlog, and returns the ids that it received. The `poison` messages become dead letters. */
  async consume(topic: string, group: string, poison: readonly string[] = []): Promise<ReadonlySet<string>> {
    const world = this.#world;
    const ledger = this.#ledger(topic);
    const received = new Set<string>();
    await world.eventually(async () => {
      const entries = [];
      for (const { record, handle } of await this.#receive(topic, group)) {
        const { queueId, queueOffset, value } = decodeRecord(record);
        const sent = ledger.at(queueId, queueOffset);
        assert((sent?.id ?? value) === value, `${group} received ${value} instead of ${sent?.id} (C41)`);
        sent?.unreadBy.delete(group);
        received.add(value);
        if (!poison.includes(value)) entries.push({ handle, messageId: '' });
        else
          await world.request(deadLetter, () => ({ group, topic, handle, attempts: 1 }), ['RECEIPT_INVALID']);
      }
      if (entries.length > 0) await world.done(ack, { group, topic, entries });
      return (await this.#hasLag(topic, group))
        ? `${group} cannot consume its backlog in ${topic} (C41)`
        : undefined;
    });
    const skipped = ledger.messages.find(({ unreadBy }) => unreadBy.has(group));
    assert(skipped === undefined, `${group} never received message ${skipped?.offset} of ${topic} (C41)`);
    if (poison.length > 0) await this.#recordDeadLetters(group, poison);
    return received;
  }

  /** An empty response does not prove that nothing is left, because a request that timed out may hold leases. */
  async #hasLag(name: string, group: string): Promise<boolean> {
    const topic = (await this.#world.leader()).store.state.topics.get(name);
    assert(topic !== undefined, `the topic ${name} has disappeared (C41)`);
    return topic.queueIds.some(
      (id) =>
        Math.max(topic.firstOffset(id), topic.progress(group, id)?.committed ?? 0) < topic.maxOffset(id),
    );
  }

  async #recordDeadLetters(group: string, ids: readonly string[]): Promise<void> {
    const topic = deadLetterKey(group);
    const ledger = this.topics.get(topic) ?? new TopicLedger({ name: topic });
    this.topics.set(topic, ledger);
    const missing = new Set(ids);
    const limits = { maxMessages: 256, maxBytes: 1 << 20, pollMs: 0 };
    let queueOffset = (ledger.messages.at(-1)?.offset ?? -1) + 1;
    await this.#world.eventually(async () => {
      const positions = [{ queueId: 0, queueOffset }];
      const result = await this.#world.done(readMessages, { topic, filter, positions, ...limits });
      queueOffset = result.positions[0]?.queueOffset ?? queueOffset;
      for (const record of result.records) {
        const { queueId, queueOffset: offset, value: id } = decodeRecord(record);
        if (missing.delete(id))
          ledger.add({
            id,
            queueId,
            offset,
            bytes: record.length,
            sentMs: this.#world.nowMs,
            expiresMs: Infinity,
          });
      }
      return missing.size === 0
        ? undefined
        : `${topic} lacks the dead letters ${[...missing].join(', ')} (C41)`;
    });
  }

  /** The consumers restart every day with a new client id, and never sign off. */
  #receive(topic: string, group: string): Promise<readonly Delivery[]> {
    const clientId = `${group}@${this.#world.day}`;
    const { leader } = this.#world.cluster;
    leader?.run(() => leader.session?.clientAlive(clientId));
    const lease = { batchSize: 32, invisibleMs: 4000, autoRenew: false, pollMs: 0 };
    return this.#world.done(receive, {
      group,
      topic,
      filter,
      clientId,
      attemptId: `a${this.#sequence++}`,
      ...lease,
    });
  }

  #ledger(name: string): TopicLedger {
    const topic = this.topics.get(name);
    assert(topic !== undefined, `the workload has not created ${name}`);
    return topic;
  }
}
