import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import { notInQueue, type RecallRequest, type Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { findInIncarnation } from '../../topics/topic-incarnations.ts';
import { addRecord } from '../command-work.ts';
import { EndWork } from './end-work.ts';
import type { PendingRecords } from './pending-records.ts';
import { beingMigrated, noTopic, notLeader } from '../refusals.ts';

const recallBytes = 64;

/** Handles recalls of delayed messages. */
export class RecallProcessor {
  readonly #delays: PendingRecords;

  constructor(delays: PendingRecords) {
    this.#delays = delays;
  }

  /**
   * Cancels a delayed message. A retry also succeeds. Refuses with RECALL_INVALID if the message is unknown or was already
   * delivered.
   */
  recall(request: RecallRequest, reply: Reply<null>): void {
    const { context } = this.#delays;
    if (context.closed) return reply(notLeader);
    const topic = context.state.topics.get(request.topic);
    if (topic === undefined)
      return context.reads.readTopic(request.topic, reply, () => noTopic(request.topic));
    const { idHash } = request;
    const work = new EndWork(this.#delays, {
      idHash,
      bytes: recallBytes,
      reply,
      add(draft) {
        addRecord(draft, encodeCommand({ kind: 'recall', idHash }));
        return undefined;
      },
      verdict: () => this.#verdict(request),
    });
    context.workQueue.submit(work);
  }

  #verdict({ topic: name, idHash }: RecallRequest): Outcome<null> {
    const { ids, delays, topics } = this.#delays.context.state;
    const topic = topics.get(name);
    if (topic === undefined) return noTopic(name);
    const waiting = delays.find(idHash, 0);
    if (delays.migrating.has(waiting)) return beingMigrated;
    if (waiting >= 0)
      return unknown(
        'the recall may be too late, because the message is being delivered; retry to get the result',
      );
    const slot = findInIncarnation(ids, topic, { data: idHash, at: 0 });
    if (slot < 0) return refused('RECALL_INVALID', 'no delayed message with this id is pending');
    if (ids.queueIdAt(slot) === notInQueue) return done(null);
    const place = `queue ${ids.queueIdAt(slot)} at offset ${ids.queueOffsetAt(slot)}`;
    return refused('RECALL_INVALID', `the message was already delivered to ${place}`);
  }
}
