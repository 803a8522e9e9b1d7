import { EventEmitter, once } from 'node:events';
import type { Socket } from 'node:net';
import type { Flotilla } from '../../../src/client/index.ts';
import { messageIdOf } from '../../client/messages.ts';
import { loginOf } from '../deployment/access.ts';
import { amqpClient, stompClient } from '../workloads/clients/front-clients.ts';
import { dial, type Attempt } from '../workloads/clients/protocol-client.ts';
import { classicClient, grpcClient } from '../workloads/clients/rocketmq-clients.ts';

/** Something that an application expects from the cluster. */
export interface Service {
  readonly name: string;
  /** @param id is unique in the run */
  call(attempt: Attempt, id: string): Promise<unknown>;
}

/** Returns the services of a long-lived SDK client. Its consumer runs until the client is closed. */
export function sdkServices(flotilla: Flotilla, topic: string, client = 'SDK'): readonly Service[] {
  const deliveries = new EventEmitter().setMaxListeners(0);
  const group = `${topic}-${client.replaceAll(' ', '-')}`;
  flotilla
    .consumer(topic, { group })
    .run(({ value }) => void deliveries.emit(value.toString()))
    // The calls then time out.
    .catch(() => undefined);
  return [
    { name: `${client} send`, call: async ({ signal }, id) => flotilla.send(topic, id, { signal }) },
    {
      name: `${client} receive`,
      call: async ({ signal }, id) =>
        Promise.all([once(deliveries, id, { signal }), flotilla.send(topic, id, { signal })]),
    },
    { name: `${client} admin call`, call: async ({ signal }) => flotilla.admin.topic(topic, { signal }) },
    {
      name: `${client} new reader`,
      async call({ signal }) {
        await using reader = flotilla.reader(topic, { from: 'earliest', signal });
        if ((await reader[Symbol.asyncIterator]().next()).done === true)
          throw new Error('the reader ended without a message');
      },
    },
  ];
}

/** Returns a service of each other protocol. Every call opens a new connection. */
export async function protocolServices(topic: string): Promise<readonly Service[]> {
  const clients = {
    gRPC: grpcClient(topic),
    classic: classicClient(topic),
    AMQP: await amqpClient(topic),
    STOMP: stompClient(topic),
  };
  return [
    ...Object.entries(clients).map(([protocol, client]): Service => ({
      name: `${protocol} send`,
      call: async (attempt, id) => client.send(attempt, messageIdOf(id, 0)),
    })),
    { name: 'MQTT connect', call: async (attempt, id) => connectDevice(attempt, `${topic}-${id}`) },
  ];
}

/** Opens an MQTT 3.1.1 connection without a client library, which would make a large fleet cost more than the brokers. */
export async function connectDevice(attempt: Attempt, clientId: string): Promise<Socket> {
  const login = loginOf(attempt.broker);
  const cleanSession = 0x02;
  const body = Buffer.concat([
    mqttString('MQTT'),
    Buffer.of(4, cleanSession | (login === undefined ? 0 : 0xc0), 0, 0),
    ...[clientId, ...(login === undefined ? [] : [login.username, login.password])].map(mqttString),
  ]);
  const length = body.length < 0x80 ? [body.length] : [(body.length & 0x7f) | 0x80, body.length >> 7];
  const socket = dial(attempt, 'mqtt');
  socket.write(Buffer.concat([Buffer.of(0x10, ...length), body]));
  return new Promise((resolve, reject) => {
    socket.once('close', () => reject(new Error('the MQTT connection closed')));
    socket.once('data', ([, , , code]: Buffer) =>
      code === 0 ? resolve(socket) : reject(new Error(`CONNACK has the return code ${code}`)),
    );
  });
}

function mqttString(text: string): Buffer {
  const bytes = Buffer.from(text);
  return Buffer.concat([Buffer.of(bytes.length >> 8, bytes.length & 0xff), bytes]);
}
