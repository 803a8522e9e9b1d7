import { context, trace, type Attributes, type Span } from '@opentelemetry/api';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { keyIn } from '../../model/resource-key.ts';
import { expect } from '../arguments/expect.ts';
import type { Producer, RoomOptions } from '../producer/producer.ts';
import type { MessageOptions, Recallable, Receipt } from '../messages/message.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Check, Transactions } from '../producer/transactions/transactions.ts';
import { nameOf, topicOrName, type Plain, type To, type Topic } from '../messages/topic.ts';
import { withContext, during, fail, startSpan, type Operation } from './spans.ts';
import { batch as batchRule, messageOptions, sendOptions } from '../messages/rules.ts';
import type { Reply, RequestOptions } from '../requests/request.ts';
import { requestOptions } from '../requests/rules.ts';
import { sendAllOptions } from '../producer/rules.ts';

/** Wraps a producer to create a span for each send, and to propagate the span's context in the messages. */
export class TracedProducer implements Producer {
  readonly #inner: Producer;
  readonly #namespace: string;

  constructor(inner: Producer, namespace: string) {
    this.#inner = inner;
    this.#namespace = namespace;
  }

  async send<In = Plain>(
    to: To<In>,
    value: NoInfer<In>,
    options: MessageOptions & CallOptions = {},
  ): Promise<Receipt> {
    expect('options', options, sendOptions);
    const span = this.#start('send', to, attributesOf(options));
    return during(span, async () => {
      const receipt = await this.#inner.send(to, value, withContext(span, options));
      span.setAttribute('messaging.message.id', receipt.messageId);
      if (receipt.place !== undefined)
        span.setAttribute('messaging.destination.partition.id', String(receipt.place.queueId));
      return receipt;
    });
  }

  async sendBatch<In = Plain>(
    to: To<In>,
    messages: readonly (MessageOptions & { readonly value: NoInfer<In> })[],
    options?: CallOptions,
  ): Promise<readonly Receipt[]> {
    expect('messages', messages, batchRule);
    const span = this.#start('sendBatch', to, { 'messaging.batch.message_count': messages.length });
    const traced = messages.map((message) => withContext(span, message));
    return during(span, () => this.#inner.sendBatch(to, traced, options));
  }

  async sendAll<In = Plain>(
    to: To<In>,
    values: Iterable<NoInfer<In>> | AsyncIterable<NoInfer<In>>,
    options: CallOptions & { readonly each?: ((value: NoInfer<In>) => MessageOptions) | undefined } = {},
  ): Promise<number> {
    expect('options', options, sendAllOptions);
    const span = this.#start('sendAll', to);
    const each = (value: NoInfer<In>): MessageOptions => withContext(span, options.each?.(value) ?? {});
    return during(span, async () => {
      const count = await this.#inner.sendAll(to, values, { ...options, each });
      span.setAttribute('messaging.batch.message_count', count);
      return count;
    });
  }

  /**
   * Posts a message inside a span. The span ends as soon as `post` returns, because `post` does not report when the message is
   * stored.
   */
  post<In = Plain>(to: To<In>, value: NoInfer<In>, options: MessageOptions = {}): boolean {
    expect('options', options, messageOptions);
    const span = this.#start('post', to, attributesOf(options), 'create');
    try {
      const isTaken = this.#inner.post(to, value, withContext(span, options));
      if (!isTaken) fail(span, new FlotillaError('OVERLOADED', 'the send buffer is full'));
      return isTaken;
    } catch (error) {
      fail(span, error);
      throw error;
    } finally {
      span.end();
    }
  }

  room(options?: RoomOptions): Promise<void> {
    return this.#inner.room(options);
  }

  /** Sends a request inside a span, which lasts until the reply arrives. */
  async request<In = Plain, Out = Buffer>(
    to: To<In>,
    value: NoInfer<In>,
    options: RequestOptions<Out> = {},
  ): Promise<Reply<Out>> {
    expect('options', options, requestOptions);
    const span = this.#start('request', to, attributesOf(options));
    return during(span, () => this.#inner.request(to, value, withContext(span, options)));
  }

  recall(delayed: Recallable, options?: CallOptions): Promise<void> {
    return this.#inner.recall(delayed, options);
  }

  /** Wraps each transaction in a span. The span lasts until the commit or rollback, and is the active span while `work` runs. */
  transactions<In, Out>(topic: Topic<In, Out>, check: Check<Out>): Transactions<In> {
    const inner = this.#inner.transactions(topic, check);
    return {
      run: async (value, work, options = {}) => {
        expect('options', options, sendOptions);
        const span = this.#start('transaction', topic, attributesOf(options));
        const inSpan = trace.setSpan(context.active(), span);
        return during(span, () =>
          inner.run(value, (half) => context.with(inSpan, () => work(half)), withContext(span, options)),
        );
      },
      [Symbol.asyncDispose]: () => inner[Symbol.asyncDispose](),
    };
  }

  #start(name: string, to: To<never>, attributes: Attributes = {}, type: Operation['type'] = 'send'): Span {
    expect('topic', to, topicOrName);
    const topic = keyIn(this.#namespace, nameOf(to));
    return startSpan({ name, type, topic }, { attributes });
  }
}

function attributesOf({ id, tag, keys, messageGroup, deliverAt, delayMs }: MessageOptions): Attributes {
  return {
    'messaging.message.id': id,
    'rocketmq.message.tag': tag,
    'rocketmq.message.keys': keys === undefined ? undefined : [...keys],
    'rocketmq.message.group': messageGroup,
    'rocketmq.message.delivery_timestamp':
      deliverAt?.getTime() ?? (delayMs === undefined ? undefined : Date.now() + delayMs),
  };
}
