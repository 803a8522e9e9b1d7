import { randomBytes } from 'node:crypto';
import { connect } from '../../src/client/index.ts';
import { amqpAddressOf } from '../amqp/cluster.ts';
import { QueueLoad } from '../amqp/queue-load.ts';
import { amqpChannel, stompChannel } from '../overload/channels.ts';
import { done } from '../overload/client.ts';
import { classicProducer, windowed, type Open } from '../overload/loads.ts';
import { readBacklog, sendMessages } from '../support/sdk-transfers.ts';
import { grpcReceives, grpcSends } from './grpc.ts';
import { bodyBytes, repeat, type Load } from './load.ts';
import { mqttFanOut, mqttPublishes } from './mqtt.ts';

/** Limits the disk space that one turn of batches fills. */
const batchedMessagesMax = 200_000;

function sends(open: Open, connections: number, inFlight: number): Load['open'] {
  return async ({ broker, topic }, resources) => {
    const producer = { broker, topic, body: randomBytes(bodyBytes), attempts: 1 };
    const requests: (() => Promise<number>)[] = [];
    while (requests.length < connections) {
      const client = resources.use(await open(producer));
      // A broker closes a connection that stays silent while another cluster warms up.
      await client.request();
      requests.push(async () => Number((await client.request()) === done));
    }
    return (ms) => repeat(requests, inFlight, (progress) => progress.ms < ms);
  };
}

export const loads: Readonly<Record<string, Load>> = {
  'grpc-send': {
    title: 'single gRPC sends of 1 KiB, 32 in flight on each of 32 connections',
    goal: 5,
    coreGoal: 0.1,
    open: grpcSends,
  },
  'classic-send': {
    title: 'classic sends of 1 KiB, 32 in flight on each of 32 connections',
    goal: 3,
    open: sends(classicProducer, 32, 32),
  },
  'grpc-receive': {
    title: 'gRPC receives of 32 messages with single acknowledgements, on 32 connections',
    goal: 3,
    open: grpcReceives,
  },
  'mqtt-fan-out': {
    title: 'MQTT deliveries at QoS 1 to 1,000 subscribers of each of four topics',
    goal: 3.5,
    open: mqttFanOut,
  },
  'mqtt-publish': {
    title: 'MQTT publishes at QoS 1, one in flight on each of 1,000 connections',
    open: mqttPublishes,
  },
  'amqp-send': {
    title: 'AMQP sends of 1 KiB, 10 in flight on each of 96 connections',
    open: sends(windowed(amqpChannel), 96, 10),
  },
  'amqp-queue': {
    title: 'AMQP sends and receives of 1 KiB, with four senders and four receivers',
    open({ broker, topic }, resources) {
      const load = resources.use(
        new QueueLoad({ server: amqpAddressOf(broker), address: `/queue/${topic}` }),
      );
      return Promise.resolve((ms) => load.run(ms));
    },
  },
  'stomp-send': {
    title: 'STOMP sends of 1 KiB with receipts, 10 in flight on each of 96 connections',
    open: sends(windowed(stompChannel), 96, 10),
  },
  'sdk-send': {
    title: "the SDK's sendAll with messages of 1 KiB",
    goal: 0.95,
    staysInCore: true,
    async open({ broker, topic: name }, resources) {
      const flotilla = resources.use(await connect({ addresses: [broker.clientAddress] }));
      return (ms) => sendMessages(flotilla, { name, bodyBytes }, { messages: batchedMessagesMax, ms });
    },
  },
  'sdk-read': {
    title: "the SDK's reader on a backlog of messages of 1 KiB",
    goal: 0.95,
    staysInCore: true,
    async open({ broker, topic: name, measureMs }, resources) {
      const flotilla = resources.use(await connect({ addresses: [broker.clientAddress] }));
      const topic = { name, bodyBytes };
      const { messages } = await sendMessages(flotilla, topic, {
        messages: batchedMessagesMax,
        ms: measureMs,
      });
      const read = async (): Promise<number> =>
        (await readBacklog(flotilla, topic, { messages, ms: measureMs })).messages;
      return (ms) => repeat([read], 1, (progress) => progress.ms < ms);
    },
  },
};
