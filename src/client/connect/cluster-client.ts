import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Dialer } from '../../net/dialer.ts';
import { SdkAdmin } from '../admin/sdk-admin.ts';
import type { Consumer, ConsumerOptions } from '../consumer/consumer.ts';
import { GroupConsumer } from '../consumer/group-consumer.ts';
import { TopicSubscription } from '../consumer/subscription.ts';
import { expect } from '../arguments/expect.ts';
import type { Flotilla } from './flotilla.ts';
import type { Producer } from '../producer/producer.ts';
import { guarded } from '../telemetry/hooks.ts';
import type { Hooks } from '../arguments/options.ts';
import { SendingProducer } from '../producer/sending-producer.ts';
import type { Reader, ReaderOptions } from '../reader/reader.ts';
import { ReaderSource } from '../reader/source.ts';
import { TopicReader } from '../reader/topic-reader.ts';
import type { Session } from '../wire/session.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { nameOf, topicOrName, topicOrTopics, type Of } from '../messages/topic.ts';
import { Identity } from '../wire/identity.ts';
import { ClusterConnection } from '../wire/cluster-connection.ts';
import { ChannelPool } from '../wire/server-channel.ts';
import { defaultTimeoutMs } from '../wire/retry.ts';
import { closeOptions } from '../arguments/rules.ts';
import { consumerOptions } from '../consumer/rules.ts';
import { readerOptions } from '../reader/rules.ts';

export const defaultBufferBytes = 32 << 20;

/** Implements the `Flotilla` interface. */
export class ClusterClient implements Flotilla {
  readonly #session: Session;
  readonly #producer: SendingProducer;
  readonly #telemetry: Telemetry | undefined;
  readonly #consumers = new Set<Consumer<unknown>>();
  readonly #consumerChannels = new ChannelPool();
  #isClosed = false;
  readonly admin: SdkAdmin;
  readonly send: Producer['send'];
  readonly sendBatch: Producer['sendBatch'];
  readonly sendAll: Producer['sendAll'];
  readonly post: Producer['post'];
  readonly room: Producer['room'];
  readonly request: Producer['request'];
  readonly recall: Producer['recall'];
  readonly transactions: Producer['transactions'];

  constructor(session: Session, telemetry?: Telemetry) {
    this.#session = session;
    this.#telemetry = telemetry;
    this.admin = new SdkAdmin(session);
    this.#producer = new SendingProducer(session);
    const producer = telemetry?.producer(this.#producer, session.namespace) ?? this.#producer;
    this.send = (...call) => producer.send(...call);
    this.sendBatch = (...call) => producer.sendBatch(...call);
    this.sendAll = (...call) => producer.sendAll(...call);
    this.post = (...call) => producer.post(...call);
    this.room = (...call) => producer.room(...call);
    this.request = (...call) => producer.request(...call);
    this.recall = (...call) => producer.recall(...call);
    this.transactions = (...call) => producer.transactions(...call);
  }

  consumer<Out = Buffer>(from: Of<Out> | readonly Of<Out>[], options: ConsumerOptions): Consumer<Out> {
    this.#checkOpen();
    expect('topic', from, topicOrTopics);
    expect('options', options, consumerOptions);
    const session = this.#session;
    const topics = [from].flat();
    const connectionOptions = {
      pool: this.#consumerChannels,
      ...session,
      identity: session.identity.ofConsumer(),
    };
    const subscriptions = topics.map(
      (topic) =>
        new TopicSubscription<Out>(
          session,
          new ClusterConnection(connectionOptions, session.cluster.brokers),
          {
            topic,
            options,
          },
        ),
    );
    const consumer = new GroupConsumer(session, subscriptions, options, () =>
      this.#consumers.delete(consumer),
    );
    this.#consumers.add(consumer);
    const consumed = {
      topic: topics.map((topic) => this.admin.key(nameOf(topic))).join(),
      group: this.admin.key(options.group),
    };
    return this.#telemetry?.consumer(consumer, consumed) ?? consumer;
  }

  reader<Out = Buffer>(from: Of<Out>, options: ReaderOptions = {}): Reader<Out> {
    this.#checkOpen();
    expect('topic', from, topicOrName);
    expect('options', options, readerOptions);
    const source = new ReaderSource(this.#session, this.admin, this.admin.key(nameOf(from)));
    return new TopicReader(source, from, options);
  }

  async close(options: Parameters<Flotilla['close']>[0] = {}): Promise<void> {
    expect('options', options, closeOptions);
    const { drainMs = defaultTimeoutMs } = options;
    this.#isClosed = true;
    await Promise.all([...this.#consumers].map((consumer) => consumer.close({ drainMs })));
    await this.#producer.close(drainMs);
    this.admin[Symbol.dispose]();
    this.#session.cluster[Symbol.dispose]();
    this.#session.identity[Symbol.dispose]();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new FlotillaError('CLOSED', 'the client is closed');
  }
}

/**
 * Creates an SDK client that uses an existing `Dialer`, which provides the TLS settings and signs requests. The client connects
 * on its first call.
 */
export function connectWith(dialer: Dialer, addresses: readonly string[], ownHooks?: Hooks): Flotilla {
  const identity = new Identity(dialer);
  const hooks = guarded(ownHooks);
  const cluster = new ClusterConnection({ addresses, identity, hooks });
  return new ClusterClient({
    addresses,
    identity,
    cluster,
    namespace: '',
    hooks,
    bufferBytes: defaultBufferBytes,
    wallMs: () => Date.now(),
  });
}
