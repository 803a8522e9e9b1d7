import { performance } from 'node:perf_hooks';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Outcome } from '../../errors/outcome.ts';
import { keyIn } from '../../model/resource-key.ts';
import { callback, expect } from '../arguments/expect.ts';
import type { Producer, RoomOptions } from './producer.ts';
import type { MessageOptions, Recallable, Receipt } from '../messages/message.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Reply, RequestOptions } from '../requests/request.ts';
import { Requester } from '../requests/requester.ts';
import type { Session } from '../wire/session.ts';
import { nameOf, topicOrName, type Plain, type To, type Topic } from '../messages/topic.ts';
import type { OutgoingMessage } from '../../model/message/encode-message.ts';
import type { AttemptLimits } from '../wire/cluster-connection.ts';
import { defaultTimeoutMs, retry } from '../wire/retry.ts';
import { recallMessage } from '../wire/produce/sent-calls.ts';
import { within } from '../wire/within.ts';
import { CheckStream } from './transactions/check-stream.ts';
import { bodiesOf, bodyOf, EncodeQueue } from '../outgoing/encoder.ts';
import type { Frame, SendCallback } from './frame.ts';
import { OpenTransactions } from './transactions/open-transactions.ts';
import { Accumulator } from './accumulator.ts';
import { ofOneKind, outgoingMessage } from '../outgoing/outgoing.ts';
import { Abortable, Awaited, AwaitedBatch, Posted } from './send-callbacks.ts';
import { sendEach, type Values } from './send-all.ts';
import { TopicTransactions } from './transactions/topic-transactions.ts';
import type { Check, Transactions } from './transactions/transactions.ts';
import { batch as batchRule, messageOptions, sendOptions } from '../messages/rules.ts';
import { callOptions } from '../arguments/rules.ts';
import { receipt as receiptRule, roomOptions, sendAllOptions, values as valuesRule } from './rules.ts';

/** The most messages and bytes that the server accepts in one `sendBatch` call. */
const batchMax = { messages: 1024, bytes: 16 << 20 } as const;
const noOptions: MessageOptions = {};

/** Implements `Producer`. */
export class SendingProducer implements Producer {
  readonly #session: Session;
  readonly #accumulator: Accumulator;
  readonly #posted: Posted;
  readonly #checks: CheckStream;
  readonly #requester: Requester;
  readonly #open = new OpenTransactions();
  readonly #encoding = new EncodeQueue();
  #isClosed = false;

  constructor(session: Session) {
    this.#session = session;
    this.#accumulator = new Accumulator(session, session.bufferBytes);
    this.#posted = new Posted(session.hooks);
    this.#checks = new CheckStream(session);
    this.#requester = new Requester(session);
  }

  send<In = Plain>(
    to: To<In>,
    value: NoInfer<In>,
    options: MessageOptions & CallOptions = {},
  ): Promise<Receipt> {
    const session = this.#session;
    return new Promise((resolve, reject) => {
      expect('topic', to, topicOrName);
      expect('options', options, sendOptions);
      const sendCallback = new Awaited(nameOf(to), resolve, reject);
      const enter = (body: Plain): void =>
        this.#enter([outgoingMessage({ to, session }, body, options)], sendCallback, options);
      this.#encoding.enter(to, bodyOf(to, value), enter, reject);
    });
  }

  sendBatch<In = Plain>(
    to: To<In>,
    messages: readonly (MessageOptions & { readonly value: NoInfer<In> })[],
    options: CallOptions = {},
  ): Promise<readonly Receipt[]> {
    const session = this.#session;
    return new Promise((resolve, reject) => {
      expect('topic', to, topicOrName);
      expect('messages', messages, batchRule);
      expect('options', options, callOptions);
      if (messages.length === 0) return resolve([]);
      const enter = (bodies: readonly Plain[]): void => {
        const batch = bodies.map((body, at) => outgoingMessage({ to, session }, body, messages[at] ?? {}));
        const bytes = batch.reduce((sum, { body }) => sum + body.length, 0);
        if (batch.length > batchMax.messages || bytes > batchMax.bytes) throw batchTooLarge();
        const sendCallback = new AwaitedBatch({ topic: nameOf(to), count: batch.length }, resolve, reject);
        this.#enter(ofOneKind(batch), sendCallback, options);
      };
      this.#encoding.enter(
        to,
        bodiesOf(
          to,
          messages.map(({ value }) => value),
        ),
        enter,
        reject,
      );
    });
  }

  async sendAll<In = Plain>(
    to: To<In>,
    values: Values<NoInfer<In>>,
    options: CallOptions & { readonly each?: ((value: NoInfer<In>) => MessageOptions) | undefined } = {},
  ): Promise<number> {
    expect('topic', to, topicOrName);
    expect('values', values, valuesRule);
    expect('options', options, sendAllOptions);
    const { each, signal, timeoutMs = defaultTimeoutMs } = options;
    const session = this.#session;
    const optionsOf = (value: NoInfer<In>): MessageOptions => {
      const own = each?.(value);
      if (each !== undefined) expect('options.each(value)', own, messageOptions);
      return own ?? noOptions;
    };
    const putBody = (body: Plain, own: MessageOptions, sendCallback: SendCallback): number => {
      if (own === noOptions && !this.#isClosed && this.#accumulator.append(body, sendCallback))
        return body.length;
      const message = outgoingMessage({ to, session }, body, own);
      this.#put([message], sendCallback, timeoutMs);
      return message.body.length;
    };
    const put = (value: NoInfer<In>, sendCallback: SendCallback): number | Promise<number> => {
      const own = optionsOf(value);
      const body = bodyOf(to, value);
      return body instanceof Promise
        ? body.then((later) => putBody(later, own, sendCallback))
        : putBody(body, own, sendCallback);
    };
    return sendEach(values, { put, topic: this.#keyOf(to), room: this.#accumulator.room, signal, timeoutMs });
  }

  post<In = Plain>(to: To<In>, value: NoInfer<In>, options: MessageOptions = {}): boolean {
    expect('topic', to, topicOrName);
    expect('options', options, messageOptions);
    if (!this.#accumulator.room.isFree(this.#keyOf(to)) || this.#encoding.isFull) return false;
    const session = this.#session;
    const put = (body: Plain): void =>
      void this.#put([outgoingMessage({ to, session }, body, options)], this.#posted, defaultTimeoutMs);
    this.#encoding.enter(to, bodyOf(to, value), put, (error) => this.#posted.failed(error, options.id ?? ''));
    return true;
  }

  async room(options: RoomOptions = {}): Promise<void> {
    expect('options', options, roomOptions);
    const { topic, signal, timeoutMs = defaultTimeoutMs } = options;
    if (this.#encoding.isFull) await within(timeoutMs, this.#encoding.idle());
    await this.#accumulator.room.enter(topic === undefined ? undefined : this.#keyOf(topic), {
      signal,
      timeoutMs,
    });
  }

  request<In = Plain, Out = Buffer>(
    to: To<In>,
    value: NoInfer<In>,
    options: RequestOptions<Out> = {},
  ): Promise<Reply<Out>> {
    return this.#requester.request(to, value, options);
  }

  async recall(delayed: Recallable, options: CallOptions = {}): Promise<void> {
    expect('receipt', delayed, receiptRule);
    expect('options', options, callOptions);
    const { topic, recallHandle } = delayed;
    if (recallHandle === undefined)
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        'the argument has no recall handle; pass the receipt of a delayed send, or a message from admin.delayedMessages that was not sent by a classic producer',
      );
    const { hooks, identity, namespace, cluster } = this.#session;
    const sent = { topic: keyIn(namespace, topic), recallHandle };
    const attempt = (limits: AttemptLimits): Promise<Outcome<null>> => recallMessage(cluster, sent, limits);
    await retry(attempt, options, { call: 'recall', hooks, cluster, identity });
  }

  transactions<In, Out>(topic: Topic<In, Out>, check: Check<Out>): Transactions<In> {
    expect('topic', topic, topicOrName);
    expect('check', check, callback);
    return new TopicTransactions(this.#session, { checks: this.#checks, open: this.#open }, { topic, check });
  }

  /**
   * Closes the producer. Waits up to `drainMs` in total, first for open transactions and then for pending requests and sends.
   * Transactions come first, because the application code in a transaction may send more messages. Any request or send that is
   * still pending afterwards fails.
   */
  async close(drainMs: number): Promise<void> {
    const untilMs = performance.now() + drainMs;
    const left = await this.#open.close(drainMs);
    await this.#requester.close(untilMs - performance.now());
    await within(untilMs - performance.now(), this.#encoding.idle());
    this.#isClosed = true;
    const text = `the client closed before the transaction ended (open transactions: ${left.length}); the cluster will call \`check\` to resolve it`;
    for (const messageId of left) {
      const error = new FlotillaError('OUTCOME_UNKNOWN', text, { messageId });
      this.#session.hooks.lost?.({ call: 'transaction', messageId, error });
    }
    await within(untilMs - performance.now(), this.#accumulator.idle());
    this.#accumulator[Symbol.dispose]();
    this.#checks[Symbol.dispose]();
  }

  /** Queues messages for sending. If the send buffer is full, the messages first wait for space. */
  #enter(
    messages: readonly OutgoingMessage[],
    sendCallback: SendCallback,
    { signal, timeoutMs = defaultTimeoutMs }: CallOptions,
  ): void {
    signal?.throwIfAborted();
    const { room } = this.#accumulator;
    const { topic, messageGroup } = messages[0] ?? {};
    if (signal === undefined && room.isFree(topic)) return void this.#put(messages, sendCallback, timeoutMs);
    const own = signal === undefined ? sendCallback : new Abortable(sendCallback, signal);
    const fail = (error: unknown): void => own.failed(error, '');
    const enter = (): void => {
      if (own.isGone === true) return;
      try {
        const frame = this.#put(messages, own, timeoutMs);
        own.moved?.(frame);
      } catch (error) {
        fail(error);
      }
    };
    if (room.isFree(topic)) enter();
    else room.wait({ untilMs: Date.now() + timeoutMs, topic, messageGroup, enter, fail });
  }

  #keyOf(to: To<never>): string {
    return keyIn(this.#session.namespace, nameOf(to));
  }

  #put(messages: readonly OutgoingMessage[], sendCallback: SendCallback, timeoutMs: number): Frame {
    if (this.#isClosed) throw new FlotillaError('CLOSED', 'the client is closed');
    const [first] = messages;
    if (first !== undefined && messages.length === 1)
      return this.#accumulator.put(first, sendCallback, timeoutMs);
    return this.#accumulator.putWhole(messages, sendCallback, timeoutMs);
  }
}

function batchTooLarge(): FlotillaError {
  const { messages, bytes } = batchMax;
  return new FlotillaError(
    'LIMIT_EXCEEDED',
    `the batch exceeds the limit of ${messages} messages or ${bytes} bytes; split it into smaller batches`,
  );
}
