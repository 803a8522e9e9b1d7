import { randomUUID } from 'node:crypto';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { ackRequest, receiveRequest } from '../../chaos/client/requests.ts';
import { decodeReceiveFrame, decodeStatusOnly, okCode } from '../../chaos/client/responses.ts';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { FrameSender } from '../support/frames.ts';
import { literalHeader } from '../support/http2-frames.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import { MessageIds } from '../support/ids.ts';
import { queueCount } from '../support/rig.ts';
import { bodyBytes, repeat, type Destination, type Run } from './load.ts';

const connections = 32;
const sendsPerConnection = 32;
const batchSize = 32;
const backlogPerMs = 20;
/** A turn ends after this share of the backlog, so that no receive waits for messages. */
const backlogShareMax = 0.75;
const ids = new MessageIds();

/** Opens connections that send the headers of RocketMQ's Java client, without a signature. */
function connectAll({ broker }: Destination, resources: ResourceStack): Http2Sender[] {
  const headers = {
    'user-agent': 'grpc-java-netty/1.50.0',
    'grpc-accept-encoding': 'gzip',
    'x-mq-language': 'JAVA',
    'x-mq-protocol': 'v2',
    'x-mq-client-version': '5.2.0',
    'x-mq-namespace': '',
    'x-mq-date-time': new Date().toISOString().replaceAll(/[-:]|\.\d+/gu, ''),
  };
  const requestId = (): Buffer => literalHeader('x-mq-request-id', randomUUID());
  return Array.from({ length: connections }, () =>
    resources.use(new Http2Sender(broker.clientAddress, `bench@${randomUUID()}`, headers, requestId)),
  );
}

export function grpcSends(destination: Destination, resources: ResourceStack): Promise<Run> {
  const stamp = new MessageStamp(destination.topic, bodyBytes);
  const sends = connectAll(destination, resources).map(
    (sender) => async () => Number(await sender.send(stamp.request([ids.next()]))),
  );
  return Promise.resolve((ms) => repeat(sends, sendsPerConnection, (progress) => progress.ms < ms));
}

/** Each turn reads the same backlog in a new consumer group. */
export async function grpcReceives(destination: Destination, resources: ResourceStack): Promise<Run> {
  const { broker, topic } = destination;
  const messagesMax = backlogShareMax * (await fill(destination));
  const clients = connectAll(destination, resources);
  return (ms) => {
    const group = `bench-${randomUUID()}`;
    const receives = clients.map((client, at) => {
      const queue = { group, topic, queueId: at % queueCount, broker: broker.name };
      const request = receiveRequest({ ...queue, batchSize, invisibleSeconds: 600, pollSeconds: 1 });
      return async () => acknowledgeEach(client, await client.stream('ReceiveMessage', request), queue);
    });
    return repeat(receives, 1, (progress) => progress.ms < ms && progress.messages < messagesMax);
  };
}

/** Returns the number of messages stored. */
async function fill({ broker, topic, measureMs }: Destination): Promise<number> {
  await using sender = new FrameSender(broker.clientAddress, ids, { topic, bodyBytes });
  const backlog = backlogPerMs * measureMs;
  const send = async (): Promise<number> => {
    const stored = await sender.sendFrame();
    if (stored === 0) throw new Error('the backlog cannot be stored');
    return stored;
  };
  return (await repeat([send], 32, ({ messages }) => messages < backlog)).messages;
}

/** Returns the number of messages, or 0 if any acknowledgement failed. */
async function acknowledgeEach(
  client: Http2Sender,
  frames: readonly Buffer[],
  { group, topic }: { readonly group: string; readonly topic: string },
): Promise<number> {
  const messages = frames.flatMap((frame) => decodeReceiveFrame(frame).message ?? []);
  const responses = await Promise.all(
    messages.map((message) => client.call('AckMessage', ackRequest(group, topic, [message]))),
  );
  const isOk = (response?: Buffer): boolean =>
    response !== undefined && decodeStatusOnly(response).code === okCode;
  return responses.every(isOk) ? messages.length : 0;
}
