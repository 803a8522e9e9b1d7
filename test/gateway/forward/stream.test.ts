import { crc32 } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import { Client, credentials, Server, ServerCredentials, type ServiceError } from '@grpc/grpc-js';

import type { Outcome } from '../../../src/errors/outcome.ts';
import { FramePacker, readEntries } from '../../../src/gateway/forward/frames.ts';
import { forwardMethod, systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import type { AnyOperation } from '../../../src/gateway/operations/operation.ts';
import { operationsByCode } from '../../../src/gateway/operations/by-code.ts';
import { defaultForwardLimits, type ForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import { createForwardService } from '../../../src/gateway/forward/service.ts';
import { DecodeError } from '../../../src/bytes/bytes.ts';
import { systemClock, type Clock } from '../../../src/runtime/clock.ts';
import { encodeFrame } from '../../../src/proto/frame.ts';
import { Proxy } from '../../support/proxy.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeBroker, receiveOf, sendOf, until } from './harness.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic, updateTopic } from '../../../src/gateway/operations/topics.ts';
import { clockWithoutIntervals } from '../../support/without-intervals.ts';
import * as fc from '../../support/fast-check.ts';

interface Pair {
  readonly broker: FakeBroker;
  readonly leader: FakeLeader;
  readonly link: ForwardLink;
}

const platform = systemPlatform(systemClock, credentials.createInsecure());

/** By default, the link sends no pings, which would count as frames and against the request limits. */
function linkTo(
  address: string,
  options: { group: string; limits: ForwardLimits; clock?: Clock },
): ForwardLink {
  return new ForwardLink(platform.dial(address), { clock: clockWithoutIntervals, ...options });
}

async function pair(
  t: ExecutionContext,
  limits = { client: defaultForwardLimits, server: defaultForwardLimits },
): Promise<Pair> {
  const broker = await FakeBroker.start('a', { limits: limits.server });
  const leader = new FakeLeader();
  broker.leader = leader;
  const link = linkTo(broker.address, { group: 'g0', limits: limits.client });
  t.teardown(() => {
    link.close();
    broker.kill();
  });
  return { broker, leader, link };
}

function request(link: ForwardLink, op: AnyOperation, what: unknown): Promise<Outcome<unknown>> {
  return new Promise((resolve) => {
    link.request(op, what, resolve);
  });
}

test('requests of one event loop turn share a frame, and so do their responses', async (t) => {
  let frames = 0;
  const server = new Server();
  const leader = new FakeLeader();
  const service = createForwardService({
    clock: systemClock,
    groupName: 'g0',
    localLeader: () => leader,
    leaderHint: () => ({ leader: 'a', term: 1 }),
  });
  const counting = {
    ...forwardMethod,
    requestDeserialize: (bytes: Buffer): Buffer => {
      frames += 1;
      return bytes;
    },
  };
  server.addService({ Stream: counting }, service.implementation);
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, bound) => resolve(bound));
  });
  const channel = platform.dial(`127.0.0.1:${port}`);
  const open: typeof channel.open = (events) =>
    channel.open({
      ...events,
      frame(message) {
        frames += 1000;
        events.frame(message);
      },
    });
  const link = new ForwardLink(
    { open, close: () => channel.close() },
    { group: 'g0', limits: defaultForwardLimits, clock: clockWithoutIntervals },
  );
  t.teardown(() => {
    link.close();
    server.forceShutdown();
  });
  const responses = Array.from({ length: 200 }, (_, at) => request(link, send, sendOf('t', `m${at}`)));
  t.true((await Promise.all(responses)).every(({ kind }) => kind === 'done'));
  t.is(frames, 1001);
});

test('a request that cannot be encoded is refused without affecting the rest of its frame', async (t) => {
  const { leader, link } = await pair(t);
  const config = {
    name: 'far',
    type: 'NORMAL',
    queues: 1,
    permission: 'READ',
    maxSendBytes: 2 ** 53,
  } as const;
  const [before, created, updated, after] = await Promise.all([
    request(link, send, sendOf('t', 'before')),
    request(link, createTopic, config),
    request(link, updateTopic, { name: 'far', maxSendBytes: 2 ** 53 }),
    request(link, send, sendOf('t', 'after')),
  ]);
  for (const broken of [created, updated]) t.like(broken, { kind: 'refused', code: 'INVALID_ARGUMENT' });
  t.deepEqual([before.kind, after.kind], ['done', 'done']);
  t.is(leader.sends.length, 2);
  await until(() => link.pending === 0, 'nothing is pending, not even a leader lookup');
});

test('a frame is closed near 128 KiB; one larger request travels alone', async (t) => {
  const { leader, link } = await pair(t);
  const body = 'x'.repeat(300_000);
  const responses = [body, 'small', body].map((text) => request(link, send, sendOf('t', text)));
  t.true((await Promise.all(responses)).every(({ kind }) => kind === 'done'));
  t.deepEqual(
    leader.sends,
    [body, 'small', body].map((text) => sendOf('t', text)),
  );
});

test('the gateway refuses beyond its bounds and recovers', async (t) => {
  const { leader, link } = await pair(t, {
    client: { requests: 3, bytes: 100_000, unsentBytes: 1 << 20 },
    server: defaultForwardLimits,
  });
  leader.held = true;
  const held = [1, 2, 3].map(() => request(link, send, sendOf('t', 'x')));
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'refused', code: 'OVERLOADED' });
  await until(() => leader.sends.length === 3, 'three arrived');
  leader.release();
  await Promise.all(held);
  t.like(await request(link, send, sendOf('t', 'x'.repeat(100_000))), {
    kind: 'refused',
    code: 'OVERLOADED',
  });
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'done' });
  await until(() => link.pending === 0, 'nothing is pending, not even a leader lookup');
});

test('the leader refuses requests beyond its limits, and frees cancelled ones', async (t) => {
  const { broker, leader, link } = await pair(t, {
    client: defaultForwardLimits,
    server: { requests: 2, bytes: 100_000, unsentBytes: 1 << 20 },
  });
  const ids = [1, 2].map(() => link.request(receive as AnyOperation, receiveOf('t', 1000), () => undefined));
  await until(() => leader.receives.length === 2, 'both polls are parked');
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'refused', code: 'OVERLOADED' });
  t.is(broker.service.stats.overloaded, 1);
  t.false(link.withdraw(ids[0] ?? 0));
  await until(() => leader.cancelled === 1, 'the poll was cancelled');
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'done' });
});

test('a withdrawn poll counts until the leader has responded', async (t) => {
  const { leader, link } = await pair(t, {
    client: { requests: 1, bytes: 100_000, unsentBytes: 1 << 20 },
    server: defaultForwardLimits,
  });
  const responses: Outcome<unknown>[] = [];
  const id = link.request(receive, receiveOf('t', 1000), (outcome) => responses.push(outcome));
  await until(() => leader.receives.length === 1, 'the poll is parked');
  t.false(link.withdraw(id));
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'refused', code: 'OVERLOADED' });
  await until(() => link.pending === 0, 'the leader responded');
  t.deepEqual(responses, [{ kind: 'done', value: [] }]);
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'done' });
});

test('requests for a group that the broker does not serve are refused', async (t) => {
  const { broker } = await pair(t);
  const link = linkTo(broker.address, { group: 'other', limits: defaultForwardLimits });
  t.teardown(() => link.close());
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'refused', code: 'NOT_LEADER' });
});

test('a request that waits for a stream that never opens was never sent', async (t) => {
  const link = linkTo('127.0.0.1:1', { group: 'g0', limits: defaultForwardLimits });
  t.teardown(() => link.close());
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'refused', code: 'UNREACHABLE' });
});

test('a broken stream leaves sent requests unknown, and the next request finds no peer', async (t) => {
  const { broker, leader, link } = await pair(t);
  leader.held = true;
  const response = request(link, send, sendOf('t', 'x'));
  await until(() => leader.sends.length === 1, 'sent');
  broker.kill();
  t.like(await response, { kind: 'unknown' });
  t.like(await request(link, send, sendOf('t', 'y')), { kind: 'refused', code: 'UNREACHABLE' });
  await until(() => link.pending === 0, 'nothing is pending, not even a leader lookup');
});

test('closing the gateway cancels its parked polls', async (t) => {
  const { leader, link } = await pair(t);
  const response = request(link, receive, receiveOf('t', 10_000));
  await until(() => leader.receives.length === 1, 'the poll is parked');
  link.close();
  t.like(await response, { kind: 'unknown' });
  await until(() => leader.cancelled === 1, 'the leader cancelled the request');
  t.deepEqual(leader.suspected, [], 'no response was in flight');
});

test('when a gateway stops, responses to clients that stay connected may be lost', async (t) => {
  const { leader, link } = await pair(t);
  const push = { ...receiveOf('t', 0), autoRenew: true };
  for (const clientId of ['one', 'two', 'one']) await request(link, receive, { ...push, clientId });
  await request(link, receive, { ...push, autoRenew: false, clientId: 'simple' });
  link.close();
  await until(() => leader.suspected.length > 0, 'the leader suspects that the client is gone');
  t.deepEqual(leader.suspected, ['two', 'one']);
});

/** Sends one raw frame and returns how the stream ended. */
function raw(t: ExecutionContext, address: string, frame: Buffer): Promise<ServiceError> {
  const client = new Client(address, credentials.createInsecure());
  t.teardown(() => client.close());
  return new Promise((resolve) => {
    const { path, requestSerialize, responseDeserialize } = forwardMethod;
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    call.on('error', resolve);
    call.on('data', () => undefined);
    call.write(frame);
  });
}

function entry(code: number, body: Buffer): Buffer {
  const packer = new FramePacker('g0');
  const begun = packer.begin(code, 1);
  begun.writer.raw(body);
  packer.end(begun);
  return packer.take() ?? Buffer.alloc(0);
}

/** Wraps arbitrary content in a valid frame. */
function sealed(content: Buffer): Buffer {
  const crc = Buffer.alloc(4);
  crc.writeUInt32LE(crc32(content));
  return encodeFrame([Buffer.from([2]), crc, content]);
}

/** Changes the last byte, which only the checksum can detect. */
function damaged(frame: Buffer): Buffer {
  frame.writeUInt8(frame.readUInt8(frame.length - 1) ^ 1, frame.length - 1);
  return frame;
}

test('malformed frames are counted and end only their own stream', async (t) => {
  const { broker, leader, link } = await pair(t);
  const frames = [
    Buffer.from([0xff]),
    encodeFrame([Buffer.from([9])]), // unknown version
    sealed(Buffer.from([2, 103, 48, 255, 255, 255, 255])), // entry longer than the frame
    damaged(entry(send.code, Buffer.concat([Buffer.from([1, 116, 1]), sendOf('t', 'x').records]))),
    entry(200, Buffer.alloc(0)), // unknown operation
    entry(send.code, Buffer.from([1, 116, 1, 9, 9, 9])), // no record
    entry(send.code, Buffer.concat([Buffer.from([1, 116, 2]), sendOf('t', 'x').records])), // one record for two
    entry(receive.code, Buffer.from([1])),
  ];
  for (const frame of frames) t.is((await raw(t, broker.address, frame)).code, 3);
  t.is(broker.service.stats.malformed, frames.length);
  t.is(leader.sends.length, 0);
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'done' });
});

test('random bytes are refused with DecodeError by every decoder', (t) => {
  fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: 200 }),
      fc.constantFrom(...operationsByCode.keys()),
      (bytes, code) => {
        try {
          readEntries(sealed(Buffer.from([0, ...bytes])), (group, { body }) => {
            operationsByCode.get(code)?.request.read(body, group);
          });
          readEntries(entry(code, Buffer.from(bytes)), (group, { body }) => {
            operationsByCode.get(code)?.request.read(body, group);
          });
          readEntries(entry(code, Buffer.from(bytes)), (group, { body }) => {
            operationsByCode.get(code)?.result.read(body, group);
          });
        } catch (error) {
          t.true(error instanceof DecodeError, String(error));
        }
      },
    ),
  );
});

test('a request is retried if a corrupted length leaves the leader waiting for more bytes', async (t) => {
  const { broker } = await pair(t);
  const proxy = await Proxy.listen(broker.address);
  const link = linkTo(proxy.address, { group: 'g0', limits: defaultForwardLimits, clock: systemClock });
  t.teardown(async () => {
    link.close();
    await proxy[Symbol.asyncDispose]();
  });
  t.like(await request(link, send, sendOf('t', 'x')), { kind: 'done' });
  let damagedFrames = 0;
  proxy.alter = (chunk, to) => {
    // Head of an HTTP/2 data frame (9 bytes, type 0), then one zero byte and the length of the message.
    if (to === 'client' || damagedFrames > 0 || chunk[3] !== 0) return chunk;
    damagedFrames++;
    const altered = Buffer.from(chunk);
    altered.writeUInt8(1, 11);
    return altered;
  };
  t.like(await request(link, send, sendOf('t', 'y')), { kind: 'unknown' });
  t.is(damagedFrames, 1);
  t.like(await request(link, send, sendOf('t', 'y')), { kind: 'done' });
});
