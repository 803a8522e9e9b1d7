import { assert } from '../../../src/errors/flotilla-error.ts';
import { commit } from '../../../src/gateway/operations/commit.ts';
import { ack, giveBackLeases, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic, describeTopic } from '../../../src/gateway/operations/topics.ts';
import type { AckRequest, CommitRequest, Delivery } from '../../../src/store/api.ts';
import { messageIdOf } from '../../client/messages.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sendOf } from './calls.ts';

const source = 'transfers';
const targets = ['debits', 'credits'];
export const group = 'bank';
const leaseMs = 1500;

/** One commit, which acknowledges its inputs and sends one message to each target topic. */
interface Transfer {
  readonly inputs: readonly string[];
  readonly foundIn: Set<string>;
  outcome: 'done' | 'refused' | 'unknown';
}

/** Workers that move each message of one topic to two others exactly once, although their leases expire and their requests race (C35). */
export class SimTransfers {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  /** The commits, by the id of their messages. */
  readonly #transfers = new Map<string, Transfer>();
  /** Maps each input to the commit that moved it. */
  readonly #movedBy = new Map<string, string>();
  /** The queue positions at which the auditor has found messages, in all target topics. */
  readonly #places = new Set<string>();
  #inputs = 0;
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'auditor');
  }

  /** Creates the topics and starts their consumer group, so that retention keeps every message. */
  async prepare(): Promise<void> {
    for (const name of [source, ...targets]) {
      await this.#calls.done(
        createTopic,
        () => ({ name, type: 'NORMAL', queues: 2, permission: 'READ_WRITE' }) as const,
      );
      await receiveFrom(this.#calls, name, 1);
    }
  }

  /** Runs until `stop` has been called and every input has been moved, and then checks the result. */
  async run(): Promise<void> {
    await Promise.all([
      this.#produce(),
      this.#work('worker0'),
      this.#work('worker1'),
      this.#auditUntil(() => this.#isOver),
    ]);
    let stored = 0;
    for (const topic of targets)
      for (const { maxOffset } of (await this.#calls.done(describeTopic, () => topic)).queues)
        stored += maxOffset;
    await this.#auditUntil(() => this.#places.size >= stored);
    let found = 0;
    for (const [id, { outcome, foundIn }] of this.#transfers) {
      const allowed = { done: [targets.length], refused: [0], unknown: [0, targets.length] }[outcome];
      assert(
        allowed.includes(foundIn.size),
        `commit ${id} was ${outcome}, but reached ${foundIn.size} topics (C35)`,
      );
      found += foundIn.size;
    }
    assert(found === this.#places.size, 'a commit stored its messages twice (C35)');
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #isOver(): boolean {
    return this.#isStopped && this.#movedBy.size === this.#inputs;
  }

  async #produce(): Promise<void> {
    while (!this.#isStopped) {
      const id = messageIdOf('input', this.#inputs++);
      await this.#calls.done(send, () => sendOf(source, id));
      await this.#calls.sleep(150);
    }
  }

  async #work(name: string): Promise<void> {
    const calls = new Calls(this.#cluster, name);
    const random = this.#cluster.choices.stream(name);
    const misbehaves = (): boolean => !this.#isStopped && random.chance(0.1);
    while (!this.#isOver) {
      const deliveries = await receiveFrom(calls, source, random.between(1, 8));
      const handle = deliveries.at(-1)?.handle;
      if (handle === undefined) continue;
      if (misbehaves()) await calls.sleep(random.between(leaseMs - 100, leaseMs + 100));
      const rivals: Promise<unknown>[] = [];
      if (misbehaves())
        rivals.push(
          calls.attempt(giveBackLeases, { group, topic: source, handle, count: 1, invisibleMs: 0 }),
        );
      if (misbehaves()) rivals.push(this.#transfer(calls, deliveries.slice(-1)));
      await Promise.all([...rivals, this.#transfer(calls, deliveries)]);
    }
  }

  async #transfer(calls: Calls, deliveries: readonly Delivery[]): Promise<void> {
    const id = messageIdOf('commit', this.#transfers.size);
    const inputs = deliveries.map(({ record }) => decodeRecord(record).value);
    const transfer: Transfer = { inputs, foundIn: new Set(), outcome: 'refused' };
    this.#transfers.set(id, transfer);
    const sends = targets.map((topic) => sendOf(topic, id));
    const request: CommitRequest = { key: Buffer.from(id), sends, acks: [ackOf(source, deliveries)] };
    for (;;) {
      const outcome = await calls.attempt(commit, request);
      if (outcome.kind === 'done' && transfer.outcome === 'unknown') this.#cluster.effect('commit retried');
      if (outcome.kind !== 'refused') transfer.outcome = outcome.kind;
      if (outcome.kind === 'done') return;
      if (outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID')
        return this.#cluster.effect('commit lost its lease');
      await calls.sleep(30);
    }
  }

  async #auditUntil(isComplete: () => boolean): Promise<void> {
    while (!isComplete())
      for (const topic of targets) {
        const deliveries = await receiveFrom(this.#calls, topic, 32);
        for (const { record } of deliveries) this.#found(topic, record);
        if (deliveries.length > 0) await this.#calls.done(ack, () => ackOf(topic, deliveries));
      }
  }

  #found(topic: string, record: Buffer): void {
    const { value: id, queueId, queueOffset } = decodeRecord(record);
    const transfer = this.#transfers.get(id);
    assert(transfer !== undefined, `${topic} holds ${id}, which nobody sent (C4)`);
    transfer.foundIn.add(topic);
    this.#places.add(`${topic}/${queueId}/${queueOffset}`);
    for (const input of transfer.inputs) {
      const first = this.#movedBy.get(input) ?? id;
      assert(first === id, `${input} was moved by both ${first} and ${id} (C35)`);
      this.#movedBy.set(input, id);
    }
  }
}

export function receiveFrom(calls: Calls, topic: string, batchSize: number): Promise<readonly Delivery[]> {
  const lease = { invisibleMs: leaseMs, autoRenew: false, clientId: group, attemptId: '' };
  const filter = { kind: 'tag', expression: '*' } as const;
  return calls.done(receive, () => ({ group, topic, filter, batchSize, pollMs: 300, ...lease }));
}

export function ackOf(topic: string, deliveries: readonly Delivery[]): AckRequest {
  return { group, topic, entries: deliveries.map(({ handle }) => ({ handle, messageId: '' })) };
}
