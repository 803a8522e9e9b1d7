import type { ServiceError } from '@grpc/grpc-js';
import test from 'ava';
import { errorCodeOf } from '../../src/proto/error-trailer.ts';
import {
  decodeReadResponse,
  encodeReadRequest,
  readMethod,
  type ReadRequest,
  type ReadResponse,
} from '../../src/proto/read-wire.ts';
import { loadService } from '../../src/proto/loader.ts';
import type { Authenticator } from '../../src/gateway/access/authenticator.ts';
import { message } from '../support/messages.ts';
import { call, headers, startGateway, type TestGateway } from './harness.ts';
import { eventually } from './wait.ts';

const request: ReadRequest = {
  topic: 'orders',
  tags: '',
  sql: '',
  positions: [0, 1, 2, 3].map((queueId) => ({ queueId, queueOffset: 0 })),
  maxMessages: 100,
  maxBytes: 1 << 20,
  waitMs: 0,
};

/** Returns the gateway's response, or the code of its refusal. */
function read({ client }: TestGateway, change: Partial<ReadRequest> = {}): Promise<ReadResponse | string> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      readMethod.path,
      readMethod.requestSerialize,
      readMethod.responseDeserialize,
      encodeReadRequest({ ...request, ...change }),
      headers(),
      { deadline: Date.now() + 20_000 },
      (error: ServiceError | null, result) =>
        resolve(error === null ? decodeReadResponse(result ?? Buffer.alloc(0)) : (errorCodeOf(error) ?? '')),
    );
  });
}

function expectResponse(result: ReadResponse | string): ReadResponse {
  if (typeof result === 'string') throw new Error(result);
  return result;
}

test('the encoding matches the schema', (t) => {
  const method = loadService('flotilla/v1/read.proto', 'flotilla.v1.Read')['Messages'];
  const all = { ...request, tags: 'a', waitMs: 300 };
  t.like(method?.requestDeserialize(encodeReadRequest(all)), { ...all, sql: '' });
});

test('a reader gets the messages as they were sent, and waits for new ones', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const send = () => call(gateway, 'SendMessage', { messages: [message('orders')] });
  await send();
  await send();
  const first = expectResponse(await read(gateway));
  t.is(first.runs.length, 2);
  t.is(first.queues, 4);
  const waiting = read(gateway, { positions: first.positions, waitMs: 10_000 });
  await eventually(() => gateway.backend.parked > 0);
  await send();
  t.is(expectResponse(await waiting).runs.length, 1);
  t.is(await read(gateway, { topic: 'x' }), 'TOPIC_NOT_FOUND');
  t.is(await read(gateway, { tags: 'a', sql: 'a = 1' }), 'INVALID_ARGUMENT');
});

test('what a client has read does not count as unread', async (t) => {
  await using gateway = await startGateway({ unreadBytesPerConnectionMax: 2000 });
  gateway.backend.addTopic('orders');
  await call(gateway, 'SendMessage', { messages: [message('orders', { body: Buffer.alloc(900) })] });
  for (let turn = 0; turn < 10; turn += 1) t.is(expectResponse(await read(gateway)).runs.length, 1);
});

test('reading a topic requires permission to consume from it', async (t) => {
  const noRights = { user: '', administrator: false, may: () => false };
  const gate: Authenticator = {
    requiresCredentials: false,
    authenticate: () => ({ kind: 'done', value: noRights }),
  };
  await using gateway = await startGateway({}, () => gate);
  gateway.backend.addTopic('orders');
  t.is(await read(gateway), 'FORBIDDEN');
});

test('a gateway that stops ends the reads that wait', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const waiting = read(gateway, { waitMs: 15_000 });
  await eventually(() => gateway.backend.parked > 0);
  await gateway.server.close({ graceMs: 1000 });
  t.is(await waiting, 'CLOSED');
});
