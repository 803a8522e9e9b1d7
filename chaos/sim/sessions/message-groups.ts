import { assert } from '../../../src/errors/flotilla-error.ts';
import { commit } from '../../../src/gateway/operations/commit.ts';
import { ack, giveBackLeases, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { prepareEncoded } from '../../../src/gateway/validate/prepare-encoded.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { encodeMessage } from '../../../src/model/message/encode-message.ts';
import { encodeJmsGroup } from '../../../src/model/message/jms-group.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import type { Delivery, SendRequest } from '../../../src/store/api.ts';
import { hostedPrefix } from '../../../src/store/consumers/lease-limits.ts';
import { messageIdOf } from '../../client/messages.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sendOf } from './calls.ts';
import { ackOf, group, receiveFrom } from './transfers.ts';

const source = 'payments';
const journal = 'journal';
const accounts = 5;

/** Sticky consumers that commit the payments of each account in order, although they roll back, stall and crash (C52). */
export class SimMessageGroups {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  /** Maps the id of each commit's journal entry to the numbers of its payments. */
  readonly #commits = new Map<string, readonly number[]>();
  #payments = 0;
  #committed = 0;
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'accountant');
  }

  /** Creates the topics and starts their consumer group, so that retention keeps every message. */
  async prepare(): Promise<void> {
    for (const [name, queues] of [
      [source, 2],
      [journal, 1],
    ] as const) {
      await this.#calls.done(
        createTopic,
        () => ({ name, type: 'NORMAL', queues, permission: 'READ_WRITE' }) as const,
      );
      await receiveFrom(this.#calls, name, 1);
    }
  }

  /** Runs until `stop` has been called and the journal has every payment. */
  async run(): Promise<void> {
    await Promise.all([this.#produce(), this.#work('teller0'), this.#work('teller1'), this.#audit()]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #isOver(): boolean {
    return this.#isStopped && this.#committed === this.#payments;
  }

  /** Like a front, the producer sends no grouped message before the broker group's data format supports it. */
  async #produce(): Promise<void> {
    const format = (): number => this.#cluster.leader?.replica?.node.format ?? 0;
    while (!this.#isStopped && format() < dataFormats.messageGroups) await this.#calls.sleep(300);
    while (!this.#isStopped) {
      const number = this.#payments++;
      await this.#calls.done(send, () => paymentOf(number));
      await this.#calls.sleep(300);
    }
  }

  async #work(name: string): Promise<void> {
    const calls = new Calls(this.#cluster, name);
    const random = this.#cluster.choices.stream(name);
    const misbehaves = (chance: number): boolean => !this.#isStopped && random.chance(chance);
    for (let life = 0, round = 0; !this.#isOver; round++) {
      const held = await receiveTwice(calls, `${hostedPrefix}${name}/${life}`, round);
      if (misbehaves(0.02)) await calls.sleep(random.between(9000, 12_000));
      if (held === undefined) life++;
      else if (misbehaves(0.1) || !(await this.#commit(calls, held))) await rollBack(calls, held);
    }
  }

  /** Returns false if a lease was lost. */
  async #commit(calls: Calls, held: readonly Delivery[]): Promise<boolean> {
    if (held.length === 0) return true;
    const id = messageIdOf('entry', this.#commits.size);
    this.#commits.set(
      id,
      held.map(({ record }) => Number(messageView.messageId(record, 0))),
    );
    const request = { key: Buffer.from(id), sends: [sendOf(journal, id)], acks: [ackOf(source, held)] };
    for (;;) {
      const outcome = await calls.attempt(commit, request);
      if (outcome.kind === 'done') return true;
      if (outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID') return false;
      await calls.sleep(30);
    }
  }

  async #audit(): Promise<void> {
    const entries = new Map<number, string>();
    const expected = Array.from({ length: accounts }, (_, account) => account);
    for (let offset = 0; !this.#isOver;) {
      const deliveries = await receiveFrom(this.#calls, journal, 32);
      for (const { record } of deliveries)
        entries.set(messageView.queueOffset(record, 0), messageView.messageId(record, 0));
      if (deliveries.length > 0) await this.#calls.done(ack, () => ackOf(journal, deliveries));
      for (; entries.has(offset); offset++)
        for (const number of this.#commits.get(entries.get(offset) ?? '') ?? []) {
          const next = expected[number % accounts];
          assert(number === next, `payment ${number} was committed instead of ${next} (C52)`);
          expected[number % accounts] = number + accounts;
          this.#committed += 1;
        }
    }
  }
}

function paymentOf(number: number): SendRequest {
  const message = encodeMessage({ topic: source, id: String(number), body: 'payment', bornMs: 0 });
  const account = encodeJmsGroup(String(number % accounts));
  return prepareEncoded({ message: Buffer.concat([message, account]) }, 0);
}

/** Receives a second batch while it holds the first. Returns undefined if an outcome is unknown, which makes the consumer crash. */
async function receiveTwice(calls: Calls, clientId: string, round: number): Promise<Delivery[] | undefined> {
  const held: Delivery[] = [];
  const wanted = { group, topic: source, filter: { kind: 'tag', expression: '*' }, batchSize: 4 } as const;
  for (const [at, pollMs] of [1000, 0].entries()) {
    const batch = 2 * round + at;
    const lease = {
      invisibleMs: 60_000,
      autoRenew: true,
      clientId,
      attemptId: `${clientId}.${batch}`,
      issuedMs: batch,
    };
    const outcome = await calls.attempt(receive, { pollMs, ...wanted, ...lease });
    if (outcome.kind === 'unknown') return undefined;
    if (outcome.kind === 'done') held.push(...outcome.value);
    else await calls.sleep(100);
  }
  return held;
}

async function rollBack(calls: Calls, held: readonly Delivery[]): Promise<void> {
  for (const { handle } of held)
    await calls.done(giveBackLeases, () => ({
      group,
      topic: source,
      handle,
      count: 1,
      invisibleMs: 0,
      isUntouched: true,
    }));
}
