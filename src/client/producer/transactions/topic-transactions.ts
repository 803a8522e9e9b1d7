import { asFlotillaError, FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { keyIn } from '../../../model/resource-key.ts';
import { sendOptions } from '../../messages/rules.ts';
import { callback, expect, oneOf } from '../../arguments/expect.ts';
import type { MessageOptions, Receipt } from '../../messages/message.ts';
import type { CallOptions } from '../../arguments/options.ts';
import type { Session } from '../../wire/session.ts';
import { decoderOf, nameOf, type Topic } from '../../messages/topic.ts';
import { encodeMessage } from '../../../model/message/encode-message.ts';
import type { MessageFields } from '../../../model/message/decode-message.ts';
import { retry } from '../../wire/retry.ts';
import { sendMessages } from '../../wire/produce/send-message.ts';
import { endTransaction, type TransactionEnd } from '../../wire/produce/sent-calls.ts';
import type { Checker, CheckStream, CheckRequest } from './check-stream.ts';
import type { OpenTransactions } from './open-transactions.ts';
import { bodyOf } from '../../outgoing/encoder.ts';
import { newMessageId, outgoingMessage } from '../../outgoing/outgoing.ts';
import { withReason } from '../../outgoing/wrong-type.ts';
import type { Check, HalfMessage, Transactions, Verdict } from './transactions.ts';

const verdict = oneOf('commit', 'rollback', 'unknown');

/**
 * The error codes that mean that a transaction no longer exists. If a commit fails with any other code, the transaction may still
 * be open, and the cluster will later call `check` to resolve it.
 */
const isOver = ['TRANSACTION_INVALID', 'TOPIC_NOT_FOUND'] as const;

/**
 * Sends transactional messages to one topic. Also responds to the cluster's transaction checks, which resolve transactions whose
 * producer died before committing or rolling back.
 */
export class TopicTransactions<In, Out> implements Transactions<In> {
  readonly #session: Session;
  readonly #checks: CheckStream;
  readonly #open: OpenTransactions;
  readonly #topic: Topic<In, Out>;
  readonly #key: string;
  readonly #check: Check<Out>;
  readonly #checker: Checker = {
    judge: (request) => this.#judge(request),
    resolve: (request, resolution) => this.#resolve(request, resolution),
  };

  constructor(
    session: Session,
    { checks, open }: { readonly checks: CheckStream; readonly open: OpenTransactions },
    { topic, check }: { readonly topic: Topic<In, Out>; readonly check: Check<Out> },
  ) {
    this.#session = session;
    this.#checks = checks;
    this.#open = open;
    this.#topic = topic;
    this.#key = keyIn(session.namespace, nameOf(topic));
    this.#check = check;
    checks.add(this.#key, this.#checker);
  }

  async run<R>(
    value: In,
    work: (half: Receipt) => Promise<R>,
    options: MessageOptions & CallOptions = {},
  ): Promise<R> {
    expect('work', work, callback);
    expect('options', options, sendOptions);
    const id = options.id ?? newMessageId();
    const target = { to: this.#topic, session: this.#session };
    const end = this.#open.begin(this.#key, id);
    try {
      const body = await bodyOf(this.#topic, value);
      const message = encodeMessage({
        ...outgoingMessage(target, body, { ...options, id }),
        isTransactional: true,
      });
      const transactionId = await this.#begin(id, message, options);
      const ending = { topic: this.#key, messageId: id, transactionId, source: 'client' } as const;
      const half = { topic: nameOf(this.#topic), messageId: id, place: undefined, recallHandle: undefined };
      let result: R;
      try {
        result = await work(half);
      } catch (error) {
        // A failed rollback can be ignored, because the cluster then sends a transaction check later.
        await this.#end({ ...ending, resolution: 'rollback' }, options).catch(() => undefined);
        throw error;
      }
      await this.#end({ ...ending, resolution: 'commit' }, options).catch((error: unknown) => {
        throw afterWork(error, id);
      });
      return result;
    } finally {
      end();
    }
  }

  /** Stops calling this object's `check` function for the cluster's transaction checks. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#checks.remove(this.#key, this.#checker);
    return Promise.resolve();
  }

  async #begin(messageId: string, message: Buffer, options: CallOptions): Promise<string> {
    const { hooks, identity, cluster } = this.#session;
    const call = { call: 'transaction', hooks, cluster, messageId, identity };
    try {
      const sent = await retry((limits) => sendMessages(cluster, [message], limits), options, call);
      return sent[0]?.transactionId ?? '';
    } catch (error) {
      throw withReason(error, 'TRANSACTION');
    }
  }

  /** Commits or rolls back the transaction. Ignores the caller's abort signal, because the application's `work` has already run. */
  async #end(end: TransactionEnd, { timeoutMs }: CallOptions): Promise<void> {
    const { hooks, identity, cluster } = this.#session;
    await retry(
      (limits) => endTransaction(cluster, end, limits),
      { timeoutMs },
      {
        call: end.resolution,
        hooks,
        cluster,
        messageId: end.messageId,
        identity,
      },
    );
  }

  async #judge({ message }: CheckRequest): Promise<Verdict> {
    const messageId = message.id;
    // If a `run` call in this client is still executing the transaction, that call will commit or roll back. The `run` call may
    // belong to another `Transactions` object for the same topic.
    if (this.#open.has(this.#key, messageId)) return 'unknown';
    try {
      const resolution = await this.#check(await this.#half(message));
      expect('result of check', resolution, verdict);
      return resolution;
    } catch (error) {
      const code = FlotillaError.is(error) ? error.code : 'INVALID_ARGUMENT';
      this.#reportLost(
        messageId,
        new FlotillaError(code, `\`check\` failed: ${toError(error).message}`, { cause: error }),
      );
      return 'unknown';
    }
  }

  async #resolve(
    { message, transactionId }: CheckRequest,
    resolution: TransactionEnd['resolution'],
  ): Promise<void> {
    const messageId = message.id;
    // Do not respond if the application has begun a new transaction with the same message id while `check` was running.
    if (this.#open.has(this.#key, messageId)) return;
    const end = { topic: this.#key, messageId, transactionId, resolution, source: 'check' } as const;
    try {
      await this.#end(end, {});
    } catch (error) {
      // Report only permanent failures. After a temporary failure, the cluster sends another transaction check.
      if (FlotillaError.is(error) && error.retry === 'no' && !FlotillaError.is(error, ...isOver))
        this.#reportLost(messageId, error);
    }
  }

  #reportLost(messageId: string, error: FlotillaError): void {
    this.#session.hooks.lost?.({ call: 'check', messageId, error });
  }

  async #half(message: MessageFields): Promise<HalfMessage<Out>> {
    const { id, tag, keys, bornMs, priority, traceContext } = message;
    const body = message.body();
    const decode = decoderOf<Out>(this.#topic);
    return {
      topic: nameOf(this.#topic),
      id,
      value: decode.async === undefined ? decode.sync(body) : await decode.async(body),
      body,
      tag,
      keys,
      priority,
      traceContext,
      messageGroup: undefined,
      properties: message.properties,
      bornAt: new Date(bornMs),
    };
  }
}

/**
 * Converts the error of a failed commit to OUTCOME_UNKNOWN, because the application's `work` has completed and the message may
 * still be delivered. If the transaction no longer exists, returns the error unchanged.
 */
function afterWork(error: unknown, messageId: string): unknown {
  if (FlotillaError.is(error, ...isOver)) return error;
  const { message } = asFlotillaError(error);
  const text = `the local transaction succeeded, but committing its message failed (${message}); the cluster will call \`check\` to resolve the transaction`;
  return new FlotillaError('OUTCOME_UNKNOWN', text, { cause: error, messageId });
}
