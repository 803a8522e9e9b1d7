import type { ExecutionContext } from 'ava';
import rhea from 'rhea';
import { idBytes, MessageStamp } from '../../chaos/client/messages.ts';
import { MessagingClient, type CallEnd } from '../../chaos/client/messaging-client.ts';
import { ackRequest, receiveRequest } from '../../chaos/client/requests.ts';
import { notFoundCode, okCode, type ReceivedStatus } from '../../chaos/client/responses.ts';
import { AmqpConnection, type Received } from '../../chaos/live/workloads/amqp/connection.ts';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { pullMessages, queryOffset, updateOffset } from '../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { connect } from '../../src/client/index.ts';
import type { LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';
import { StompClient } from '../fronts/stomp/client.ts';

export interface ClientOptions {
  readonly t: ExecutionContext;
  readonly broker: LocalBroker;
  /** The protocol's topic, which has one queue per client. It also names the consumer group. */
  readonly topic: string;
  /** Identifies the client among those of its protocol, across reconnections. */
  readonly index: number;
  readonly isReconnecting: boolean;
  readonly onMessage: (id: string) => void;
}

/** One connection that both produces and consumes. The caller replaces it after any error. */
export interface ProtocolClient {
  /** Resolves only if the broker has acknowledged the message. */
  send(id: string): Promise<unknown>;
  /** Receives and acknowledges the available messages, if the client does not do so by itself. */
  poll?(): Promise<void>;
  close(): unknown;
}

export type OpenClient = (options: ClientOptions) => ProtocolClient | Promise<ProtocolClient>;

const timeoutMs = 20_000;
/** The shortest lease that brokers allow, because a delivery that a restart interrupts is repeated only after its lease. */
const leaseMs = 10_000;

export const protocolClients: Readonly<Record<string, OpenClient>> = {
  sdk,
  grpc,
  classic,
  'mqtt-session': (options) => mqtt(options, `devices/${options.index}`, `devices/${options.index}`),
  'mqtt-shared': (options) => mqtt(options, 'jobs', '$share/workers/jobs'),
  amqp,
  stomp,
};

async function sdk({ broker, topic, onMessage }: ClientOptions): Promise<ProtocolClient> {
  const client = await connect({ addresses: broker.clientAddress });
  const running = client
    .consumer(topic, { group: topic, leaseMs })
    .run(({ value }) => onMessage(value.toString()));
  return {
    send: (id) => client.send(topic, id),
    close: () => Promise.all([client.close(), running]),
  };
}

function grpc({ broker, topic, index, onMessage }: ClientOptions): ProtocolClient {
  const client = new MessagingClient(broker.clientAddress, `${topic}-${index}`);
  const stamp = new MessageStamp(topic, idBytes);
  const receive = receiveRequest({
    group: topic,
    topic,
    queueId: index,
    broker: broker.group,
    batchSize: 32,
    invisibleSeconds: leaseMs / 1000,
    pollSeconds: 1,
  });
  return {
    send: async (id) => responseOf(await client.send(stamp.request([id]), timeoutMs)),
    async poll() {
      const { messages } = responseOf(await client.receive(receive, timeoutMs), [okCode, notFoundCode]);
      for (const { bodyStart } of messages) onMessage(bodyStart);
      if (messages.length > 0) responseOf(await client.ack(ackRequest(topic, topic, messages), timeoutMs));
    },
    close: () => client[Symbol.dispose](),
  };
}

function responseOf<T extends { readonly status: ReceivedStatus }>(end: CallEnd<T>, codes = [okCode]): T {
  if ('error' in end) throw end.error;
  if (!codes.includes(end.response.status.code)) throw new Error(end.response.status.message);
  return end.response;
}

function classic({ broker: { clientAddress }, topic, index, onMessage }: ClientOptions): ProtocolClient {
  const client = new ClassicClient({ timeoutMs });
  const queue = { topic, queueId: index };
  return {
    send: (id) =>
      client.call(clientAddress, sendMessage({ producerGroup: topic, ...queue }, { body: Buffer.from(id) })),
    async poll() {
      const offset = (await client.call(clientAddress, queryOffset(topic, queue))) ?? 0;
      const { messages, nextOffset } = await client.call(
        clientAddress,
        pullMessages(topic, queue, { offset }),
      );
      for (const { body } of messages) onMessage(body.toString());
      await client.call(clientAddress, updateOffset(topic, queue, nextOffset));
    },
    close: () => client.close(),
  };
}

/** Subscribes only on its first connection, so it receives nothing more if the cluster loses its session. */
async function mqtt(options: ClientOptions, name: string, filter: string): Promise<ProtocolClient> {
  const { t, broker, topic, index, isReconnecting, onMessage } = options;
  const client = await connectClient(t, broker.mqttAddress ?? '', {
    clientId: `${topic}-${index}`,
    clean: false,
    properties: { sessionExpiryInterval: 3600 },
  });
  const consume = async (): Promise<never> => {
    for (;;) for (const message of await client.take(1)) onMessage(message.slice(name.length + 1));
  };
  void consume();
  const closed = async (): Promise<never> => {
    throw new Error(`the connection closed with reason code ${await client.closed}`);
  };
  if (!isReconnecting) await Promise.race([client.mqtt.subscribeAsync(filter, { qos: 1 }), closed()]);
  return {
    send: (id) => Promise.race([client.mqtt.publishAsync(name, id, { qos: 1 }), closed()]),
    close: () => client.mqtt.end(true),
  };
}

/** Each send is a transaction that also acknowledges the messages received since the previous one. */
function amqp({ broker, topic, index, onMessage }: ClientOptions): ProtocolClient {
  let failure = 'the transaction was not declared';
  const connection = new AmqpConnection(
    {
      rhea: rhea.create_container(),
      recorder: { nextProcessId: () => `${topic}-${index}` },
      ledger: { attemptFailed: (reason) => void (failure = reason) },
    },
    { broker: broker.name, address: broker.amqpAddress ?? '' },
  );
  const received: Received[] = [];
  connection.receive({ source: topic, autoaccept: false, credit_window: 8 }, (message) => {
    received.push(message);
    onMessage(message.value);
  });
  return {
    async send(value) {
      const transaction = await connection.declare();
      if (transaction === undefined) throw new Error(failure);
      for (const message of received.splice(0)) connection.accept(message, transaction);
      // The result is ignored, because the broker must refuse the commit after it has refused a send.
      await connection.send({ topic, value }, transaction);
      const result = await connection.discharge(transaction, 'commit');
      if (result.kind !== 'done') throw new Error(result.reason);
    },
    close: () => connection.disconnect(),
  };
}

async function stomp({ t, broker, topic, onMessage }: ClientOptions): Promise<ProtocolClient> {
  const client = await StompClient.connect(t, broker.stompAddress ?? '');
  const destination = `/queue/${topic}`;
  await client.request('SUBSCRIBE', { id: 1, destination, ack: 'client-individual' });
  return {
    send: (id) => client.request('SEND', { destination }, id),
    async poll() {
      while (client.frames.length > 0) {
        const { body, ack } = await client.next();
        onMessage(body);
        await client.request('ACK', { id: ack });
      }
    },
    close: () => client.stream.destroy(),
  };
}
