import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { status, type StatusObject } from '@grpc/grpc-js';
import test from 'ava';
import { z } from 'zod';
import { done } from '../../../src/errors/outcome.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { statusText } from '../../../src/proto/status-text.ts';
import { message } from '../../support/messages.ts';
import { call, headers, openTelemetry, receive, startGateway } from '../harness.ts';
import { eventually } from '../wait.ts';
import { grpcFrame, RawConnection } from './raw-call.ts';
import { rpcsOf, type Rpc } from './requests.ts';
import { unserved } from './judge.ts';

const StatusResponse = z.object({ status: z.object({ code: z.string() }) });

function decodedStatus(rpc: Rpc, bytes: Buffer = Buffer.alloc(0)): z.infer<typeof StatusResponse> {
  return StatusResponse.parse(rpc.response.toObject(rpc.response.decode(bytes), { enums: String }));
}

const notProtobuf = Buffer.from([0xff, 0xfe]);

for (const rpc of rpcsOf('apache.rocketmq.v2.MessagingService'))
  if (!unserved.has(rpc.name) && rpc.name !== 'Telemetry')
    test(`${rpc.name} reports a malformed request in the response body`, async (t) => {
      await using gateway = await startGateway();
      using connection = await RawConnection.open(gateway.address);
      const sent = { 'x-mq-client-id': 'a' };
      const response = await connection.call({
        path: rpc.path,
        headers: sent,
        data: [grpcFrame(notProtobuf)],
      });
      t.is(response.grpc, status.OK);
      const { status: body } = decodedStatus(rpc, response.messages[0]);
      t.is(body.code, rpc.name === 'SendMessage' ? 'MESSAGE_CORRUPTED' : 'BAD_REQUEST');
    });

test('streams and admin calls refuse a malformed request with INVALID_ARGUMENT', async (t) => {
  await using gateway = await startGateway();
  using connection = await RawConnection.open(gateway.address);
  const paths = [
    '/apache.rocketmq.v2.MessagingService/Telemetry',
    '/flotilla.v1.Produce/Stream',
    '/flotilla.v1.Consume/Stream',
    '/flotilla.v1.Read/Messages',
    '/flotilla.v1.Admin/ListTopics',
  ];
  for (const path of paths) {
    const sent = { 'x-mq-client-id': 'a' };
    const response = await connection.call({ path, headers: sent, data: [grpcFrame(notProtobuf)] });
    t.is(response.grpc, status.INVALID_ARGUMENT, path);
  }
});

const receiveOf = (attemptId: string): object => ({
  group: { name: 'billing' },
  messageQueue: { topic: { name: 'orders' } },
  batchSize: 1,
  autoRenew: true,
  longPollingTimeout: { seconds: 0 },
  attemptId,
});

test('ids that are stored with leases have at most 512 characters', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const heartbeat = async (chars: number): Promise<string | undefined> => {
    const metadata = headers({ 'x-mq-client-id': 'c'.repeat(chars) });
    return (await call(gateway, 'Heartbeat', {}, { metadata })).status?.code;
  };
  t.is(await heartbeat(512), 'OK');
  t.is(await heartbeat(513), 'BAD_REQUEST');
  const received = async (chars: number): Promise<string | undefined> =>
    (await receive(gateway, receiveOf('a'.repeat(chars))))[0]?.status?.code;
  t.is(await received(512), 'MESSAGE_NOT_FOUND');
  t.is(await received(513), 'BAD_REQUEST');
});

test('caller input quoted in a status is truncated', async (t) => {
  t.is(statusText('short'), 'short');
  t.is(statusText('é'.repeat(600)).length, 503);
  t.true(encodeURI(statusText(`${'x'.repeat(999)}🚀`)).length > 999);
  t.is(statusText('\ud800'), '\ufffd');
  await using gateway = await startGateway();
  using admin = new AdminClient({ addresses: [gateway.address] });
  await t.throwsAsync(admin.describeTopic('x'.repeat(100_000)), {
    code: 'TOPIC_NOT_FOUND',
    message: /x\.\.\.$/,
  });
});

test('an unexpected topic lookup failure ends only the affected telemetry stream', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.lookupTopic = () => Promise.reject(new Error('a bug'));
  const stream = openTelemetry(gateway);
  stream.on('error', () => undefined);
  let end: StatusObject | undefined;
  stream.once('status', (found) => (end = found));
  stream.write(subscriptionTo(1));
  await eventually(() => end !== undefined);
  t.is(end?.code, status.INTERNAL);
  t.is(gateway.errors.length, 1);
  t.is((await call(gateway, 'Heartbeat', {})).status?.code, 'OK');
});

const subscriptionTo = (topics: number): object => ({
  settings: {
    clientType: 'PUSH_CONSUMER',
    subscription: {
      group: { name: 'billing' },
      subscriptions: Array.from({ length: topics }, (_, at) => ({ topic: { name: `topic-${at}` } })),
    },
  },
});

test('settings with many unknown topics get a response as quickly as those with one', async (t) => {
  await using gateway = await startGateway();
  let requestCount = 0;
  gateway.backend.lookupTopic = async () => {
    requestCount += 1;
    await delay(300);
    return done(undefined);
  };
  const stream = openTelemetry(gateway);
  let hasResponded = false;
  stream.once('data', () => (hasResponded = true));
  stream.write(subscriptionTo(1000));
  await eventually(() => hasResponded);
  t.true(requestCount > 1 && requestCount < 20);
  stream.end();
  stream.resume();
  await once(stream, 'end');
});

test('an unexpected store failure ends only the affected produce stream', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const send = gateway.backend.send.bind(gateway.backend);
  gateway.backend.send = () => Promise.reject(new Error('a bug'));
  using connection = await RawConnection.open(gateway.address);
  const [rpc] = rpcsOf('flotilla.v1.Produce');
  if (rpc === undefined) return t.fail('no RPC');
  const bytes = Buffer.from(rpc.request.encode(rpc.request.fromObject({ messages: [wire] })).finish());
  const response = await connection.call({ path: rpc.path, data: [grpcFrame(bytes)] });
  t.is(response.grpc, status.INTERNAL);
  t.is(gateway.errors.length, 1);
  gateway.backend.send = send;
  const stored = await call(gateway, 'SendMessage', { messages: [message('orders')] });
  return t.is(stored.status?.code, 'OK');
});

const wire = {
  topic: { name: 'orders' },
  systemProperties: { messageId: '01', messageType: 1 },
  body: Buffer.from('x'),
};
