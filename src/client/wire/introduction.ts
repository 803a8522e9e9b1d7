import { clearInterval, setInterval } from 'node:timers';
import type { ClientDuplexStream, ServiceError } from '@grpc/grpc-js';
import type { Failure } from '../../errors/outcome.ts';
import { Writer } from '../../bytes/bytes.ts';
import type { ConsumeOpen } from '../../proto/consume/requests.ts';
import { rawMethod } from '../../proto/frame.ts';
import { resourceField, splitKey } from '../../model/resource-key.ts';
import { within } from './within.ts';
import type { AttemptLimits, ClusterConnection } from './cluster-connection.ts';

export const telemetryMethod = rawMethod('/apache.rocketmq.v2.MessagingService/Telemetry', {
  requestStream: true,
  responseStream: true,
});
const commandField = { settings: 0x12 } as const;
const settingsField = { clientType: 0x08, subscription: 0x32 } as const;
const subscriptionField = { group: 0x0a, entry: 0x12 } as const;
const entryField = { topic: 0x0a, filter: 0x12 } as const;
const filterField = { type: 0x08, expression: 0x12 } as const;
const filterType = { tag: 1, sql: 2 } as const;
const simpleConsumer = 3;
/** How often the consumer repeats its registration. A server forgets a consumer that has been silent for two minutes. */
const resendMs = 30_000;
const responseMs = 2000;

/**
 * Registers a consumer with a RocketMQ server by sending the consumer's settings on a Telemetry stream, which then stays open.
 * RocketMQ delivers messages only to registered consumers. Flotilla servers do not require registration.
 */
export class Introduction implements Disposable {
  readonly #cluster: ClusterConnection;
  readonly #settings: Buffer;
  #stream: ClientDuplexStream<Buffer, Buffer> | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(cluster: ClusterConnection, open: ConsumeOpen) {
    this.#cluster = cluster;
    this.#settings = settingsOf(open);
  }

  /** Whether the consumer is registered, which means that its settings were sent and the Telemetry stream is still open. */
  get isMade(): boolean {
    return this.#stream !== undefined;
  }

  /**
   * Registers the consumer, and waits up to `responseMs` for the server's response. Resolves to the failure if the registration
   * fails.
   */
  async make(limits: AttemptLimits): Promise<Failure | undefined> {
    this.#cluster.stopPinging();
    const opened = await this.#cluster.stream(telemetryMethod, limits);
    if (opened.kind !== 'done') return opened;
    const { connection, stream } = opened.value;
    let failure: Failure | undefined;
    this.#stream = stream;
    this.#timer = setInterval(() => stream.write(this.#settings), resendMs);
    const responded = new Promise<void>((resolve) => {
      const end = (): void => {
        if (this.#stream === stream) this.#forget();
        resolve();
      };
      stream.on('data', () => resolve());
      stream.on('error', (error: ServiceError) => {
        failure = this.#cluster.failure(connection, error, limits.signal);
        end();
      });
      stream.on('end', end);
      stream.write(this.#settings);
    });
    await within(responseMs, responded);
    return failure;
  }

  [Symbol.dispose](): void {
    this.#stream?.cancel();
    this.#forget();
  }

  #forget(): void {
    clearInterval(this.#timer);
    this.#stream = undefined;
  }
}

function settingsOf({ group, topic, tags, sql }: ConsumeOpen): Buffer {
  const filter = new Writer().varint(filterField.type).varint(sql === '' ? filterType.tag : filterType.sql);
  filter.varint(filterField.expression).string(sql === '' ? tags || '*' : sql);
  const entry = new Writer().varint(entryField.topic).bytes(resourceField(splitKey(topic)));
  entry.varint(entryField.filter).bytes(filter.finish());
  const subscription = new Writer().varint(subscriptionField.group).bytes(resourceField(splitKey(group)));
  subscription.varint(subscriptionField.entry).bytes(entry.finish());
  const settings = new Writer().varint(settingsField.clientType).varint(simpleConsumer);
  settings.varint(settingsField.subscription).bytes(subscription.finish());
  return new Writer().varint(commandField.settings).bytes(settings.finish()).finish();
}
