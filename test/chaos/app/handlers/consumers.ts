// Each consumer calls the handler and then acknowledges the order, until its connection fails.
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import type { EventContext } from 'rhea';
import { RheaSession } from '../../../../chaos/live/workloads/amqp/rhea-session.ts';
import { insert, variable } from './ledger.ts';

export interface Handler {
  readonly handle: (order: string) => void;
  /** Only the consumer `sdk` calls this. */
  readonly afterAck?: (order: string) => void;
}

type Consume = (handler: Handler) => Promise<unknown>;

function withSdk(isAtomic: boolean): Consume {
  return async ({ handle, afterAck }) => {
    const { connect, outcomeOf } = await import('../../../../src/client/index.ts');
    await using flotilla = await connect();
    await flotilla.consumer('orders', { group: 'orders' }).run(async (message) => {
      const order = message.value.toString();
      handle(order);
      if (isAtomic) return message.ackAndSend([{ topic: 'receipts', value: order }]);
      await outcomeOf(message.ack());
      return afterAck?.(order);
    });
  };
}

function withRocketmq(kind: 'grpcClient' | 'classicClient'): Consume {
  let turn = 0;
  return async ({ handle }) => {
    const clients = await import('../../../../chaos/live/workloads/clients/rocketmq-clients.ts');
    const addresses = variable('BROKERS').split(',');
    const number = turn++ % addresses.length;
    const broker = { name: `broker-${number}`, clientAddress: addresses[number] ?? '' };
    await clients[kind]('orders').receive({ broker, signal: new AbortController().signal }, handle);
  };
}

const stompTransaction: Consume = async ({ handle }) => {
  const socket = connectTcp(Number(variable('STOMP_PORT')), variable('STOMP_HOST')).setEncoding('utf8');
  socket.write('CONNECT\naccept-version:1.2\nhost:test\n\n\0');
  socket.write('SUBSCRIBE\nid:1\ndestination:orders\nack:client-individual\n\n\0');
  let rest = '';
  let count = 0;
  for await (const chunk of socket) {
    const frames = (rest + String(chunk)).split('\0');
    rest = frames.pop() ?? '';
    for (const frame of frames) {
      const [, ack, order] = /\nack:(.*)[^]*\n\n(.*)$/u.exec(frame) ?? [];
      if (order === undefined) continue;
      const transaction = `transaction:${count++}`;
      socket.write(`BEGIN\n${transaction}\n\n\0`);
      handle(order);
      socket.write(`SEND\ndestination:receipts\n${transaction}\n\n${order}\0`);
      socket.write(`ACK\nid:${ack}\n${transaction}\n\n\0COMMIT\n${transaction}\n\n\0`);
    }
  }
};

const amqpTransaction: Consume = async ({ handle }) => {
  const rhea = (await import('rhea')).default.create_container();
  const address = { host: variable('AMQP_HOST'), port: Number(variable('AMQP_PORT')) };
  const connection = rhea.connect({ ...address, reconnect: false });
  const session = connection.create_session();
  const transactions = new RheaSession(rhea, session);
  session.begin();
  const [coordinator, receipts] = [transactions.openCoordinator(), session.open_sender('receipts')];
  const receiver = session.open_receiver({ source: 'orders', autoaccept: false });
  const transact = async ({ message, delivery }: EventContext): Promise<void> => {
    const body: unknown = message?.body;
    const order = String(
      typeof body === 'object' && body !== null && 'content' in body ? body.content : body,
    );
    const [id] = (await transactions.transfer(coordinator, transactions.described('declare'))).fields;
    handle(order);
    delivery?.update(
      true,
      transactions.described('transactionalState', id, transactions.described('accepted')),
    );
    await transactions.transfer(receipts, order, transactions.described('transactionalState', id));
    await transactions.transfer(coordinator, transactions.described('discharge', id, false));
  };
  receiver.on('message', (context: EventContext) => void transact(context));
  await new Promise((resolve) => {
    for (const event of ['disconnected', 'connection_error', 'sender_error', 'receiver_error', 'error'])
      connection.on(event, resolve);
  });
  connection.close();
};

const mqtt: Consume = async ({ handle }) => {
  const { connect } = await import('mqtt');
  const client = connect(variable('MQTT_URL'), { clientId: 'worker', clean: false, reconnectPeriod: 0 });
  client.on('message', (_name, payload) => handle(payload.toString()));
  client.subscribe('orders', { qos: 1 }, (error) => (error ? undefined : insert('subscriptions', 'orders')));
  await once(client.stream, 'close');
};

export const consumers: Readonly<Record<string, Consume>> = {
  sdk: withSdk(false),
  ackAndSend: withSdk(true),
  stompTransaction,
  amqpTransaction,
  grpc: withRocketmq('grpcClient'),
  classic: withRocketmq('classicClient'),
  mqtt,
};
