import { recordKind } from '../../../commitlog/format/layout.ts';
import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import {
  expiredOffset,
  notInQueue,
  type EndTransactionRequest,
  type Reply,
  type Resolution,
} from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { findInIncarnation } from '../../topics/topic-incarnations.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { EndWork } from './end-work.ts';
import { PendingRecords, Placement } from './pending-records.ts';
import { beingMigrated, noTopic, notLeader } from '../refusals.ts';
import type { SendProcessor } from '../send/sends.ts';

const rollbackBytes = 64;
const unreadable = refused('STORAGE_FAILED', "the transaction's message cannot be read; retry later");

/**
 * Commits and rolls back transactions, by writing one log record per transaction. The leader writes the record only if the
 * applied state shows the transaction as open and no log entry in flight already ends the transaction. Each transaction therefore
 * ends exactly once, however often the leader changes.
 */
export class TransactionProcessor {
  readonly context: LeaderContext;
  readonly pending: PendingRecords;

  constructor(context: LeaderContext, sends: SendProcessor) {
    this.context = context;
    const { messages } = context.state.transactions;
    this.pending = new PendingRecords(context, sends, { messages, kind: recordKind.half });
  }

  /**
   * Commits or rolls back a transaction. A retry with the same resolution also succeeds. Refuses with TRANSACTION_INVALID if the
   * transaction is unknown or ended differently.
   */
  end(request: EndTransactionRequest, reply: Reply<null>): void {
    const { context, pending } = this;
    if (context.closed) return reply(notLeader);
    const topic = context.state.topics.get(request.topic);
    if (topic === undefined)
      return context.reads.readTopic(request.topic, reply, () => noTopic(request.topic));
    const slot = pending.messages.find(request.idHash, 0);
    if (request.resolution === 'rollback' || slot < 0) return this.#push(request, undefined, reply);
    pending.read(pending.at(slot), (record) => {
      if (record === undefined) reply(context.closed ? notLeader : unreadable);
      else this.#push(request, record, reply);
    });
  }

  #push(request: EndTransactionRequest, record: Buffer | undefined, reply: Reply<null>): void {
    const { pending } = this;
    const { idHash, resolution } = request;
    let placement: Placement | undefined;
    const work = new EndWork(pending, {
      idHash,
      bytes: rollbackBytes + (record?.length ?? 0),
      reply,
      add(draft, waiting) {
        if (resolution === 'rollback') {
          addRecord(draft, encodeCommand({ kind: 'rollback', idHash, expired: false }));
          return undefined;
        }
        const topic = pending.topicOf(waiting);
        // The message record was not read if the transaction's message was stored only after this commit request arrived.
        if (record === undefined || topic === undefined) return unreadable;
        const refusal = pending.sends.refusal();
        if (refusal !== undefined) return refusal;
        placement = new Placement(pending, waiting, Buffer.from(record));
        placement.add(draft, topic);
        draft.essential = false;
        return undefined;
      },
      undo: () => placement?.undo(),
      verdict: () => this.#verdict(request),
    });
    this.context.workQueue.submit(work);
  }

  #verdict({ topic: name, idHash, resolution }: EndTransactionRequest): Outcome<null> {
    const { ids, topics } = this.context.state;
    const topic = topics.get(name);
    if (topic === undefined) return noTopic(name);
    const { messages } = this.pending;
    const open = messages.find(idHash, 0);
    if (messages.migrating.has(open)) return beingMigrated;
    if (open >= 0)
      return unknown(
        'the transaction is already being committed, rolled back or expired; retry to get the result',
      );
    const slot = findInIncarnation(ids, topic, { data: idHash, at: 0 });
    if (slot < 0)
      return refused(
        'TRANSACTION_INVALID',
        'the transaction is unknown: it is not open, and there is no record that it ended',
      );
    const ended: Resolution = ids.queueIdAt(slot) === notInQueue ? 'rollback' : 'commit';
    if (ended === resolution) return done(null);
    const how =
      ended === 'commit'
        ? 'was committed'
        : ids.queueOffsetAt(slot) === expiredOffset
          ? 'expired because no producer reported its outcome in time'
          : 'was rolled back';
    return refused('TRANSACTION_INVALID', `the transaction ${how}`);
  }
}
