import { assert, toError } from '../../../src/errors/flotilla-error.ts';
import { minOffset } from '../../../src/store/sources.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import type { SimNode } from '../world/node.ts';
import type { TopicLedger } from './ledger.ts';
import type { LiveReplica, YearWorld } from './world.ts';

const readTimeoutMs = 5000;

/** Compares the messages that the brokers keep, delete and report with the ledgers (C41, C51). No client may be active meanwhile. */
export class MessageChecks {
  readonly #world: YearWorld;
  readonly #topics: ReadonlyMap<string, TopicLedger>;
  /** The leader at the previous check, and the discards that it had reported for each topic. */
  #previous:
    { readonly leader: LiveReplica['leader']; readonly reported: ReadonlyMap<string, number> } | undefined;

  constructor(world: YearWorld, topics: ReadonlyMap<string, TopicLedger>) {
    this.#world = world;
    this.#topics = topics;
  }

  /** Checks the deletions since the previous call. Discard counts are not replicated, so they are checked only within a term. */
  async checkDeletions(): Promise<void> {
    const { store, leader } = await this.#world.leader();
    const reported = new Map<string, number>();
    for (const { topic, count } of store.discards.totals)
      reported.set(topic, (reported.get(topic) ?? 0) + count);
    const before = this.#previous?.leader === leader ? this.#previous?.reported : undefined;
    this.#previous = { leader, reported };
    for (const [name, ledger] of this.#topics) {
      const unread = this.#removeDeleted(ledger, store);
      if (unread === 0 || before === undefined) continue;
      const count = (reported.get(name) ?? 0) - (before.get(name) ?? 0);
      assert(
        count >= unread,
        `${unread} unread messages of ${name} were deleted, but ${count} were reported (C51)`,
      );
      this.#world.cluster.effect(`discards reported: ${name}`);
    }
  }

  /** Reads every kept message from every running broker. A read may fail until a repair ends, but must never skip a message. */
  async checkReplicas(): Promise<void> {
    const world = this.#world;
    const { commit, nodes } = world.cluster;
    for (const node of nodes.filter(({ absent }) => !absent))
      await world.eventually(() => {
        if (node.replica === undefined || node.replica.node.applied < commit)
          return `${node.id} does not catch up: ${world.cluster.describe()} (I27)`;
        // The reads of a process that dies never settle.
        const timeout = world.sleep(readTimeoutMs).then(() => `a read on ${node.id} does not finish (C41)`);
        return Promise.race([this.#readAll(node, node.replica), timeout]);
      });
  }

  /** Returns the number of discards that the deletions amount to. */
  #removeDeleted(ledger: TopicLedger, { state, queues }: LiveReplica['store']): number {
    const topic = state.topics.get(ledger.name);
    assert(topic !== undefined, `the topic ${ledger.name} has disappeared (C41)`);
    let unread = 0;
    for (const message of ledger.messages) {
      const { queueId, offset } = message;
      if (offset >= minOffset(topic, queues, queueId)) continue;
      const promise = ledger.promiseFor(message, this.#world.nowMs);
      assert(
        promise === undefined,
        `message ${offset} of ${ledger.name}/${queueId} was deleted, although ${promise} (C41)`,
      );
      unread += ledger.discardsFor(message);
      ledger.remove(message);
    }
    return unread;
  }

  async #readAll({ id }: SimNode, replica: LiveReplica): Promise<string | undefined> {
    if (replica.queueFiles.totalBytes > 0) this.#world.cluster.effect('queue files read');
    for (const ledger of this.#topics.values())
      for (let queueId = 0; queueId < ledger.config.queues; queueId++) {
        const error = await readQueue(replica, ledger, queueId);
        if (error !== undefined) return `${id} cannot read ${ledger.name}/${queueId}: ${error.message} (C41)`;
      }
    return undefined;
  }
}

async function readQueue(
  { store, self }: LiveReplica,
  ledger: TopicLedger,
  queueId: number,
): Promise<Error | undefined> {
  const topic = store.state.topics.get(ledger.name);
  assert(topic !== undefined, `${self.id} lacks the topic ${ledger.name} (C41)`);
  const first = (): number => minOffset(topic, store.queues, queueId);
  const queue = `${ledger.name}/${queueId} on ${self.id}`;
  for (let next = first(); next < topic.maxOffset(queueId); next = Math.max(next, first())) {
    const records = await store.readQueue(ledger.name, queueId, next, 256).catch(toError);
    if (records instanceof Error) return records;
    assert(
      records.length > 0 || next < first(),
      `a read of ${queue} returns nothing at offset ${next} (C41)`,
    );
    for (const { queueOffset, value } of records.map((record) => decodeRecord(record))) {
      assert(queueOffset === next || queueOffset <= first(), `a read of ${queue} skips offset ${next} (C41)`);
      const id = ledger.at(queueId, queueOffset)?.id ?? value;
      assert(id === value, `${queue} has ${value} instead of ${id} at offset ${queueOffset} (C41)`);
      next = queueOffset + 1;
    }
  }
  return undefined;
}
