import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';

import { done, refused, unknown, type Outcome } from '../../../src/errors/outcome.ts';
import { createProduceService, type ProduceService } from '../../../src/fronts/native/produce/produce.ts';
import { ProduceStream, type ProduceStreamOptions } from '../../../src/client/wire/produce/produce-stream.ts';
import { ProduceLink } from '../../../chaos/client/produce-link.ts';
import type { ProduceLimits } from '../../../src/fronts/native/produce/produce-session.ts';
import { produceMethod } from '../../../src/proto/produce-wire.ts';
import { Writer } from '../../../src/bytes/bytes.ts';
import type { SendResult } from '../../../src/store/api.ts';
import { FakeLeader } from '../forward/fake-leader.ts';
import { FakeView, groupInfo, topic, until } from '../forward/harness.ts';
import { dialLane, suite } from '../../support/lanes.ts';
import { serveGrpc } from '../../support/serve-grpc.ts';
import type { ClientPort } from '../../../src/fronts/client-port.ts';
import type { ClientStream } from '../../../src/net/streams.ts';
import { isReleased } from '../../support/slabs.ts';
import { PackWriter } from '../../../src/model/message/pack/pack-writer.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';

/** Protobuf bytes of a `Message`. */
function message(topicName: string, id: string, body = 'body'): Buffer {
  return typed(topicName, id, new Writer().varint(1).finish(), body);
}

/** Encodes a `Message` with a message type and the system properties of that type. */
function typed(topicName: string, id: string, type: Buffer, body = 'body'): Buffer {
  const resource = new Writer().varint(0x12).string(topicName).finish();
  const system = new Writer().varint(0x1a).string(id).varint(0x30).raw(type).finish();
  const writer = new Writer().varint(0x0a).bytes(resource).varint(0x1a).bytes(system);
  return writer.varint(0x22).string(body).finish();
}

interface Served {
  readonly leader: FakeLeader;
  readonly view: FakeView;
  readonly service: ProduceService;
  readonly address: string;
  readonly server: ClientPort;
}

async function serve(t: ExecutionContext, limits?: ProduceLimits): Promise<Served> {
  const leader = new FakeLeader();
  const view = new FakeView([{ ...groupInfo([], undefined), leader: 'a' }]);
  const router = view.router({ localLeader: () => leader });
  const service = createProduceService(new Gateway({ backend: router }), limits);
  // Without lanes, the service behaves like an older server.
  const services = [suite.transport === 'lane' ? service : { ...service, lanes: [] }];
  const server = await serveGrpc({ address: '127.0.0.1:0', services });
  t.teardown(async () => {
    await server.close({ graceMs: 0 });
    await router[Symbol.asyncDispose]();
  });
  return { leader, view, service, server, address: `127.0.0.1:${server.port}` };
}

async function connect(
  t: ExecutionContext,
  address: string,
  options: ProduceStreamOptions = {},
): Promise<ProduceStream> {
  const stream = await ProduceStream.connect(address, options);
  t.teardown(() => stream[Symbol.asyncDispose]());
  return stream;
}

function send(stream: ProduceStream, ...messages: Buffer[]): Promise<Outcome<SendResult>> {
  return new Promise((resolve) => {
    stream.send(messages, resolve);
  });
}

test('frames are stored, and the response has the position of each message', async (t) => {
  const { leader, address, service } = await serve(t);
  const stream = await connect(t, address);
  const first = message('t', 'id-1');
  t.deepEqual(await send(stream, first, message('t', 'id-2')), {
    kind: 'done',
    value: { queueIds: [0, 0], queueOffsets: [100, 101] },
  });
  t.like(leader.sends[0], { topic: 't', count: 2 });
  t.true(leader.sends[0]?.records.includes(first));
  await stream.close();
  t.is(service.stats.frames, 1);
});

test('many frames in flight keep their order, and each gets its own response', async (t) => {
  const { leader, address } = await serve(t, { frames: 4, bytes: 1000 });
  const stream = await connect(t, address, { inFlightMax: 1000 });
  const responses = Array.from({ length: 300 }, (_, at) =>
    send(stream, message('t', `id-${at}`, `body ${at};`)),
  );
  const outcomes = await Promise.all(responses);
  t.deepEqual(
    outcomes.map((outcome) => outcome.kind === 'done' && outcome.value.queueOffsets[0]),
    outcomes.map((_, at) => (at + 1) * 100),
  );
  t.true(leader.sends.every(({ records }, at) => records.includes(`body ${at};`)));
});

test('the stream is not read while too many frames wait', async (t) => {
  const { leader, address, service } = await serve(t, { frames: 4, bytes: 1_000_000 });
  leader.held = true;
  const stream = await connect(t, address, { inFlightMax: 500 });
  const body = 'x'.repeat(30_000);
  const responses = Array.from({ length: 400 }, (_, at) => send(stream, message('t', `id-${at}`, body)));
  await until(() => service.stats.frames >= 4, 'the window is full');
  await new Promise((resolve) => setTimeout(resolve, 100));
  // A paused stream still hands over the message that it had begun to parse.
  t.true(service.stats.frames <= 6, `${service.stats.frames} frames were read`);
  leader.release();
  const outcomes = await Promise.all(responses);
  t.true(outcomes.every(({ kind }) => kind === 'done'));
});

test('an exhausted quota refuses the frame, and the stream continues', async (t) => {
  const { leader, address } = await serve(t);
  const stream = await connect(t, address);
  const exceeded = refused('QUOTA_EXCEEDED', 'topic t has a max-send-rate of 1 message per second');
  leader.onSend = () => exceeded;
  t.deepEqual(await send(stream, message('t', 'id-1')), exceeded);
  leader.onSend = undefined;
  t.is((await send(stream, message('t', 'id-1'))).kind, 'done');
});

test('the client has a window too', async (t) => {
  const { leader, address } = await serve(t);
  leader.held = true;
  const stream = await connect(t, address, { inFlightMax: 2 });
  const outcomes: Outcome<SendResult>[] = [];
  const room = [1, 2, 3].map((at) =>
    stream.send([message('t', `id-${at}`)], (outcome) => outcomes.push(outcome)),
  );
  t.deepEqual(room, [true, false, false]);
  t.like(outcomes, [{ kind: 'refused', code: 'OVERLOADED' }]);
  await until(() => leader.sends.length === 2, 'both arrived');
  leader.release();
  await stream.room();
  t.true(stream.writable);
});

test('messages that cannot be stored are refused with the reason', async (t) => {
  const { view, leader, address } = await serve(t);
  const stream = await connect(t, address);
  t.like(await send(stream), { kind: 'refused', code: 'INVALID_ARGUMENT' });
  t.like(await send(stream, message('t', 'a'), message('u', 'b')), {
    kind: 'refused',
    code: 'INVALID_ARGUMENT',
  });
  t.like(await send(stream, message('unknown', 'a')), { kind: 'refused', code: 'TOPIC_NOT_FOUND' });
  const group = { ...groupInfo([], undefined), leader: 'a' };
  const fifo = { ...topic('f'), type: 'FIFO' } as const;
  const closed = { ...topic('r'), permission: 'READ' } as const;
  const half = { ...topic('h'), type: 'TRANSACTION' } as const;
  view.set({ ...group, topics: new Map([fifo, closed, half].map((config) => [config.name, config])) });
  for (const config of [fifo, closed, half]) leader.topics.set(config.name, config);
  t.like(await send(stream, message('f', 'a')), { kind: 'refused', code: 'TOPIC_TYPE_MISMATCH' });
  t.like(await send(stream, message('r', 'a')), { kind: 'refused', code: 'TOPIC_FORBIDDEN' });
  const transactional = typed('h', 'a', new Writer().varint(4).finish());
  t.like(await send(stream, transactional), { kind: 'refused', code: 'INVALID_ARGUMENT' });
  t.is(leader.sends.length, 0);
});

test('a FIFO topic takes messages with a message group', async (t) => {
  const { view, leader, address } = await serve(t);
  const fifo = { ...topic('f'), type: 'FIFO' } as const;
  view.set({ ...groupInfo([], undefined), leader: 'a', topics: new Map([['f', fifo]]) });
  leader.topics.set('f', fifo);
  const inGroup = typed('f', 'a', new Writer().varint(2).varint(0x8a).string('g').finish());
  t.like(await send(await connect(t, address), inGroup), { kind: 'done' });
});

test('a DELAY topic accepts messages with a delivery time and returns recall handles', async (t) => {
  const { view, leader, address } = await serve(t);
  const later = { ...topic('d'), type: 'DELAY' } as const;
  view.set({ ...groupInfo([], undefined), leader: 'a', topics: new Map([['d', later]]) });
  leader.topics.set('d', later);
  const time = Buffer.from([8, 1]);
  const delayed = typed('d', 'a', new Writer().varint(3).varint(0x5a).bytes(time).finish());
  const recallHandles = [`1.${Buffer.from('d\0a').toString('base64url')}`];
  t.like(await send(await connect(t, address), delayed), { kind: 'done', value: { recallHandles } });
});

test('a response names the leader', async (t) => {
  const { view, address } = await serve(t);
  const brokers = [{ name: 'a', clientAddress: 'host-a:1', peerAddress: 'host-a:2', live: true }];
  view.set({ ...groupInfo([], undefined), leader: 'a', brokers });
  const sent = await send(await connect(t, address), message('t', 'a'));
  t.like(sent, { kind: 'done', value: { leader: 'host-a:1' } });
});

test('a topic that only the leader knows is found', async (t) => {
  const { leader, address } = await serve(t);
  leader.topics.set('fresh', topic('fresh'));
  t.like(await send(await connect(t, address), message('fresh', 'a')), { kind: 'done' });
});

test('a frame without a response from the leader has an unknown outcome, on server or client timeout', async (t) => {
  const { leader, address } = await serve(t);
  leader.held = true;
  const stream = await connect(t, address, { timeoutMs: 200 });
  t.like(await send(stream, message('t', 'a')), { kind: 'unknown' });
});

test('a broken stream leaves pending frames unknown and refuses later ones', async (t) => {
  const { leader, address, server } = await serve(t);
  leader.held = true;
  const stream = await connect(t, address);
  const waiting = send(stream, message('t', 'a'));
  await until(() => leader.sends.length === 1, 'the frame arrived');
  await server.close({ graceMs: 0 });
  t.like(await waiting, { kind: 'unknown' });
  t.true((stream.broken ?? '').length > 0);
  t.like(await send(stream, message('t', 'b')), { kind: 'refused', code: 'UNREACHABLE' });
  await t.throwsAsync(ProduceStream.connect(address, { connectTimeoutMs: 300 }), { code: 'UNREACHABLE' });
});

test('a link never retries, and reopens its stream at the next address', async (t) => {
  const [first, second] = [await serve(t), await serve(t)];
  const link = new ProduceLink({ addresses: [first.address, second.address], connectTimeoutMs: 3000 });
  t.teardown(() => link[Symbol.asyncDispose]());
  t.like(await link.send([message('t', 'a')]), { kind: 'done' });
  first.leader.held = true;
  const waiting = [link.send([message('t', 'b')]), link.send([message('t', 'c')])];
  await until(() => first.leader.sends.length === 3, 'the frames arrived');
  await first.server.close({ graceMs: 0 });
  for (const outcome of await Promise.all(waiting)) t.is(outcome.kind, 'unknown');
  t.is(second.leader.sends.length, 0);
  t.like(await link.send([message('t', 'd')]), { kind: 'done' });
  t.is(second.leader.sends.length, 1);
  await second.server.close({ graceMs: 0 });
  t.not((await link.send([message('t', 'e')])).kind, 'done');
  t.like(await link.send([message('t', 'f')]), { kind: 'refused', code: 'UNREACHABLE' });
});

test('a malformed frame is counted and ends only its own stream', async (t) => {
  const { address, service } = await serve(t);
  const client = new Client(address, credentials.createInsecure());
  t.teardown(() => client.close());
  const { path, requestSerialize, responseDeserialize } = produceMethod;
  const error = await new Promise<ServiceError>((resolve) => {
    const call: ClientStream =
      suite.transport === 'lane'
        ? dialLane(address).lane.call(path, new Metadata())
        : client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    call.on('error', resolve);
    call.on('data', () => undefined);
    call.write(Buffer.from([0x0a, 0xff, 0x7f]));
  });
  t.is(error.code, 3);
  t.is(service.stats.malformed, 1);
  t.like(await send(await connect(t, address), message('t', 'a')), { kind: 'done' });
});

// The first frame sets the baseline for transit times, so other tests must not delay it.
test.serial('a frame that timed out while it waited in a paused stream is not stored', async (t) => {
  const { leader, address } = await serve(t, { frames: 1, bytes: 1 << 20 });
  const stream = await connect(t, address);
  const sendWithin = (id: string, timeoutMs: number): Promise<Outcome<SendResult>> =>
    new Promise((resolve) => {
      stream.send([message('t', id)], resolve, { timeoutMs });
    });
  leader.held = true;
  const [first, second] = [sendWithin('first', 60_000), sendWithin('second', 60_000)];
  const expired = sendWithin('expired', 1500);
  await until(() => leader.sends.length === 1, 'the first frame pauses the stream');
  // The client keeps a stream that responds, and the second frame pauses it again.
  leader.release();
  leader.held = true;
  t.like(await first, { kind: 'done' });
  t.like(await expired, { kind: 'unknown' });
  leader.release();
  t.like(await second, { kind: 'done' });
  t.like(await sendWithin('last', 60_000), { kind: 'done' });
  t.is(leader.sends.length, 3);
});

const stored = done({ queueIds: [0], queueOffsets: [0] });

for (const [title, outcomes, isReused] of [
  ["a stored pack's slab is released", [stored], true],
  ["a retried pack's slab is not released", [unknown('the leader changed'), stored], false],
  ["a failed pack's slab is not released", [refused('DISK_FULL', 'the disk is full')], false],
] as const)
  test.serial(`${title} (S71)`, async (t) => {
    const { leader, address } = await serve(t);
    const attempts: Buffer[] = [];
    leader.send = ({ records }, reply) => reply(outcomes[attempts.push(records) - 1] ?? stored);
    const writer = new PackWriter({ topic: 't', producer: Buffer.alloc(12), firstNumber: 0, bornMs: 1 });
    writer.append({ body: Buffer.alloc(100_000) });
    const stream = await connect(t, address);
    await new Promise((resolve) => void stream.sendPack(writer.finish(), resolve));
    t.is(attempts.length, outcomes.length);
    t.is(attempts.some(isReleased), isReused);
  });
