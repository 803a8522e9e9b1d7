// The receivers of both gRPC APIs acknowledge nothing, because they would have to decode a message to find its receipt handle.
import { connect } from 'node:http2';
import { MessageStamp } from '../../../chaos/client/messages.ts';
import { receiveRequest } from '../../../chaos/client/requests.ts';
import {
  decodeReceiveFrame,
  decodeSendResponse,
  notFoundCode,
  okCode,
} from '../../../chaos/client/responses.ts';
import { Writer } from '../../../src/bytes/bytes.ts';
import { consumeMethod } from '../../../src/proto/consume/method.ts';
import { encodeConsumeRequest } from '../../../src/proto/consume/requests.ts';
import {
  decodeProduceResponse,
  produceMethod,
  produceRequestParts,
} from '../../../src/proto/produce-wire.ts';
import { messagePrefixBytes } from '../../support/http2-frames.ts';
import { MessageIds } from '../../support/ids.ts';
import { SlowLink } from '../slow-link.ts';
import type { Client, Protocol } from './protocol.ts';

const service = '/apache.rocketmq.v2.MessagingService';
const messagesTag = 0x0a;
const ids = new MessageIds();

/** The API of the RocketMQ 5 clients. */
export const grpc: Protocol = {
  address: 'clientAddress',
  async *send(client) {
    const call = openSession(client);
    for (;;) {
      const link = call(`${service}/SendMessage`);
      await write(link, ...messagesField(client));
      link.end();
      const { code } = decodeSendResponse(await link.read(await nextLength(link))).status;
      if (code !== okCode) throw new Error(`status ${code}`);
      yield;
    }
  },
  async *receive(client) {
    const { id: group, topic, body } = client;
    const call = openSession(client);
    const request = receiveRequest({
      group,
      topic,
      queueId: 0,
      broker: 'g0',
      batchSize: 1,
      invisibleSeconds: 600,
      pollSeconds: 15,
    });
    for (;;) {
      const link = call(`${service}/ReceiveMessage`);
      await write(link, request);
      link.end();
      const code = decodeReceiveFrame(await link.read(await nextLength(link))).status?.code;
      if (code === notFoundCode) continue;
      if (code !== okCode) throw new Error(`status ${code}`);
      await skipDelivery(link, body.length);
      yield;
    }
  },
};

/** The streams that the SDK uses. */
export const native: Protocol = {
  address: 'clientAddress',
  async *send(client) {
    const link = openSession(client)(produceMethod.path);
    for (let sequence = 1; ; sequence++) {
      await write(link, ...produceRequestParts({ sequence, timeoutMs: 0 }, []), ...messagesField(client));
      const { outcome } = decodeProduceResponse(await link.read(await nextLength(link)));
      if (outcome.kind !== 'done')
        throw new Error(outcome.kind === 'refused' ? outcome.code : 'unknown outcome');
      yield;
    }
  },
  async *receive(client) {
    const { id: group, topic, body } = client;
    const link = openSession(client)(consumeMethod.path);
    const open = { group, topic, tags: '', sql: '', leaseMs: 0 };
    await write(
      link,
      encodeConsumeRequest({ open, credit: { messages: 1000, bytes: 1000 * body.length }, settlements: [] }),
    );
    for (;;) {
      await skipDelivery(link, body.length);
      yield;
    }
  },
};

/** Returns a function that starts a call. */
function openSession({ id, socket, pace }: Client): (path: string) => SlowLink {
  const session = connect('http://127.0.0.1', { createConnection: () => socket }).on(
    'error',
    () => undefined,
  );
  const headers = {
    ':method': 'POST',
    'content-type': 'application/grpc',
    te: 'trailers',
    'x-mq-client-id': id,
    'x-mq-language': 'JAVA',
  };
  return (path) => new SlowLink(session.request({ ':path': path, ...headers }), pace);
}

/** Encodes the field `messages` of a send request in parts, so that the body is not copied. */
function messagesField({ topic, body }: Client): readonly Buffer[] {
  // A message with an empty body ends with that body's length.
  const head = new MessageStamp(topic, 0).message(ids.next()).subarray(0, -1);
  const length = new Writer().varint(body.length).finish();
  const start = new Writer()
    .u8(messagesTag)
    .varint(head.length + length.length + body.length)
    .finish();
  return [Buffer.concat([start, head, length]), body];
}

function write(link: SlowLink, ...parts: readonly Buffer[]): Promise<void> {
  const prefix = Buffer.alloc(messagePrefixBytes);
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  prefix.writeUInt32BE(length, 1);
  return link.write(prefix, ...parts);
}

async function nextLength(link: SlowLink): Promise<number> {
  return (await link.read(messagePrefixBytes)).readUInt32BE(1);
}

/** Skips responses up to and including the next one that is large enough to contain a body. */
async function skipDelivery(link: SlowLink, bodyBytes: number): Promise<void> {
  for (let length = 0; length < bodyBytes;) {
    length = await nextLength(link);
    await link.skip(length);
  }
}
