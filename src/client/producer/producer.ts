import type { MessageOptions, Recallable, Receipt } from '../messages/message.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Check, Transactions } from './transactions/transactions.ts';
import type { Plain, To, Topic } from '../messages/topic.ts';
import type { Reply, RequestOptions } from '../requests/request.ts';

export interface RoomOptions extends CallOptions {
  readonly topic?: To<never> | undefined;
}

/** Sends messages. */
export interface Producer {
  /**
   * Sends a message, and resolves when a majority of the broker group has written it to disk. The client retries until the
   * timeout. The broker deduplicates the retries, so the message is stored only once.
   */
  send<In = Plain>(to: To<In>, value: NoInfer<In>, options?: MessageOptions & CallOptions): Promise<Receipt>;
  /**
   * Sends a batch of messages, of which either all or none are stored. A batch may have up to 1,024 messages and 16 MiB. Its
   * messages must have the same type, even in a MIXED topic.
   */
  sendBatch<In = Plain>(
    to: To<In>,
    messages: readonly (MessageOptions & { readonly value: NoInfer<In> })[],
    options?: CallOptions,
  ): Promise<readonly Receipt[]>;
  /**
   * Sends each value of an iterable as a message, as fast as the cluster stores them. Resolves to the number of values sent.
   * After the first failure, no more values are read. `timeoutMs` applies to each message separately. The order of the values
   * is preserved only within a message group.
   */
  sendAll<In = Plain>(
    to: To<In>,
    values: Iterable<NoInfer<In>> | AsyncIterable<NoInfer<In>>,
    options?: CallOptions & { readonly each?: ((value: NoInfer<In>) => MessageOptions) | undefined },
  ): Promise<number>;
  /**
   * Sends a message in the background, and reports a failure to the `lost` hook. If the send buffer is full, returns false and
   * does not send the message. Use `room` to wait for space.
   */
  post<In = Plain>(to: To<In>, value: NoInfer<In>, options?: MessageOptions): boolean;
  /**
   * Resolves when the send buffer has space, so that `post` accepts messages again. Waits for space for all topics, unless the
   * `topic` option names one.
   */
  room(options?: RoomOptions): Promise<void>;
  /**
   * Sends a message as a request, and resolves to the first reply from a consumer. The client retries as it does for `send`, so
   * one call stores the request only once. If the connection breaks after the request was stored, the reply is lost.
   * @throws FlotillaError NO_REPLY if the request was stored but no readable reply arrived in time, OUTCOME_UNKNOWN if the
   * request may have been stored, or OVERLOADED if 5,000 requests are already pending
   */
  request<In = Plain, Out = Buffer>(
    to: To<In>,
    value: NoInfer<In>,
    options?: RequestOptions<Out>,
  ): Promise<Reply<Out>>;
  /**
   * Cancels a delayed message. The message's id cannot be used again.
   * @throws FlotillaError RECALL_INVALID if the message was already delivered
   */
  recall(delayed: Recallable, options?: CallOptions): Promise<void>;
  /**
   * Returns an object that sends transactional messages to a MIXED or TRANSACTION topic. If a producer dies in the middle
   * of a transaction, the cluster calls `check` to find out whether to commit or roll back.
   */
  transactions<In, Out>(topic: Topic<In, Out>, check: Check<Out>): Transactions<In>;
}
