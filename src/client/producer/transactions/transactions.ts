import type { Message, MessageOptions, Position, Receipt } from '../../messages/message.ts';
import type { CallOptions } from '../../arguments/options.ts';

/** The result of a `check` function. If it returns `unknown`, the cluster calls it again later. */
export type Verdict = 'commit' | 'rollback' | 'unknown';

/** The message of an open transaction. The message is not in a queue yet, so it has no position. */
export type HalfMessage<Out> = Omit<Message<Out>, keyof Position>;

/**
 * A function that decides whether to commit or roll back an unfinished transaction. The cluster calls it if the producer died or
 * was disconnected before its commit or rollback was stored. The call may go to any process that sends to the topic, even while
 * the transaction's `work` is still running in another process. Return `unknown` until the outcome is decided.
 */
export type Check<Out> = (half: HalfMessage<Out>) => Verdict | Promise<Verdict>;

/** Sends transactional messages, which consumers receive only if the accompanying work succeeds. */
export interface Transactions<In> extends AsyncDisposable {
  /**
   * Stores the message, hidden from consumers, and then calls `work`. If `work` resolves, the message is committed. If `work`
   * throws, the message is rolled back and the error is rethrown.
   *
   * If the call fails with OUTCOME_UNKNOWN, find out whether `work` has run before you retry:
   * - If `work` has run, the commit failed, and the cluster will call `check` to resolve the transaction.
   * - If `work` has not run, the response to the initial send was lost.
   *
   * If you reuse the id of a finished transaction, the call fails with INVALID_ARGUMENT before `work` runs.
   */
  run<R>(value: In, work: (half: Receipt) => Promise<R>, options?: MessageOptions & CallOptions): Promise<R>;
}
