import { setImmediate } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import type { Writer } from '../../../src/bytes/bytes.ts';
import { sizeOf } from '../../../src/bytes/shared-bytes.ts';
import { done, refused } from '../../../src/errors/outcome.ts';
import {
  FramePacker,
  noticeCode,
  readEntries,
  replyCode,
  whoLeadsCode,
} from '../../../src/gateway/forward/frames.ts';
import { ForwardSession } from '../../../src/gateway/forward/session.ts';
import type { AcceptedStream } from '../../../src/gateway/forward/streams.ts';
import { readMessages } from '../../../src/gateway/operations/read.ts';
import { Refusals } from '../../../src/metrics/refusals.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import type { ReceiveRequest } from '../../../src/store/api.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeBroker, FakeView, groupInfo, receiveOf, sendOf, until, within } from './harness.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';

/** A gateway that reads one frame and then pauses until the test resumes it. */
class LazyGateway implements AcceptedStream {
  readonly frames: Buffer[] = [];
  lazy = true;
  paused = false;

  write(frame: Buffer): boolean {
    this.frames.push(frame);
    return !this.lazy;
  }
  pause(): void {
    this.paused = true;
  }
  resume(): void {
    this.paused = false;
  }
  refuse(reason: string): void {
    throw new Error(reason);
  }

  /** Codes of the replies in all frames, by request. */
  replies(): Map<number, number> {
    const codes = new Map<number, number>();
    for (const frame of this.frames) readEntries(frame, (_group, { id, code }) => codes.set(id, code));
    return codes;
  }
}

test('messages for a gateway that does not read its replies are given back, and delivered when it reads again', async (t) => {
  const leader = new FakeLeader();
  const gateway = new LazyGateway();
  const session = new ForwardSession(gateway, {
    clock: systemClock,
    groupName: 'g0',
    localLeader: () => leader,
    leaderHint: () => ({ leader: 'a', term: 1 }),
    limits: { requests: 1000, bytes: 1 << 20, unsentBytes: 20_000 },
    stats: { streams: 0, requests: 0, overloaded: 0, malformed: 0 },
  });
  const packer = new FramePacker('g0');
  const polls = 300;
  for (let id = 1; id <= polls; id += 1) {
    const entry = packer.begin(receive.code, id);
    receive.request.write(entry.writer, receiveOf('t', 1000));
    packer.end(entry);
  }
  const last = packer.begin(send.code, polls + 1);
  send.request.write(last.writer, sendOf('t', 'x'));
  packer.end(last);
  session.frame(packer.take() ?? Buffer.alloc(0));
  t.true(gateway.paused, 'the session yields within a long frame');
  await until(
    () => gateway.paused && gateway.replies().size === 1,
    'the send response was written and blocks the stream',
  );
  leader.deliver('t');
  t.true(leader.changes.length > 0 && leader.changes.length < polls, `${leader.changes.length} given back`);
  t.true(leader.changes.every(({ invisibleMs }) => invisibleMs === 0));
  gateway.lazy = false;
  session.drained();
  await until(() => gateway.replies().size === polls + 1, 'all calls have a response');
  t.deepEqual(new Set(gateway.replies().values()), new Set([replyCode.done]));
  t.is(leader.receives.length, polls + leader.changes.length, 'each is retried');
});

/** Starts three receives, of which only the first has room for its result. The leader holds back the others' give-backs. */
function overflow(request: ReceiveRequest) {
  const leader = Object.assign(new FakeLeader(), { held: true });
  const gateway = Object.assign(new LazyGateway(), { lazy: false, format: dataFormats.newest });
  const clock = new FakeClock();
  const session = new ForwardSession(gateway, {
    clock,
    groupName: 'g0',
    localLeader: () => leader,
    leaderHint: () => ({ leader: 'a', term: 1 }),
    limits: { requests: 1000, bytes: 1 << 20, unsentBytes: 1 },
    stats: { streams: 0, requests: 0, overloaded: 0, malformed: 0 },
  });
  const packer = new FramePacker('g0');
  const write = (code: number, id: number, body: (writer: Writer) => unknown): void => {
    const entry = packer.begin(code, id);
    body(entry.writer);
    packer.end(entry);
    session.frame(packer.take() ?? Buffer.alloc(0));
  };
  for (const id of [1, 2, 3])
    write(receive.code, id, (writer) => receive.request.write(writer, request, dataFormats.newest));
  leader.deliver('t');
  return {
    leader,
    session,
    cancel: (id: number) => write(noticeCode.cancelReceive, 0, (writer) => writer.u32(id)),
    replies: async (): Promise<(number | undefined)[]> => {
      for (let turn = 0; turn < 5; turn += 1) {
        clock.advance(1);
        await setImmediate();
      }
      return [1, 2, 3].map((id) => gateway.replies().get(id));
    },
  };
}

test('a dropped receive is retried without a long poll after its give-back, unless it was cancelled', async (t) => {
  const { leader, cancel, replies } = overflow(receiveOf('t', 1000));
  cancel(2);
  t.deepEqual(await replies(), [replyCode.done, replyCode.refused, undefined]);
  t.is(leader.receives.length, 3);
  leader.release();
  t.deepEqual(await replies(), [replyCode.done, replyCode.refused, replyCode.done]);
  t.deepEqual(leader.receives.slice(3), [receiveOf('t', 0)]);
});

test('a dropped receive is not retried after its stream has ended', async (t) => {
  const { leader, session, replies } = overflow(receiveOf('t', 1000));
  session.ended();
  leader.release();
  await replies();
  t.is(leader.receives.length, 3);
});

test("a hosted consumer's dropped receive is refused after its give-back", async (t) => {
  const { leader, replies } = overflow({ ...receiveOf('t', 1000), issuedMs: 1 });
  t.deepEqual(await replies(), [replyCode.done, undefined, undefined]);
  leader.release();
  t.deepEqual(await replies(), [replyCode.done, replyCode.refused, replyCode.refused]);
});

for (const { format, copies } of [
  { format: dataFormats.sharedReplies, copies: 1 },
  { format: dataFormats.sharedReplies - 1, copies: 50 },
])
  test(`50 reads of a large message cost ${copies} times its size for a gateway of format ${format}`, async (t) => {
    const record = Buffer.alloc(300_000, 'message');
    const result = { records: [record], positions: [], queues: 1, histories: [] };
    const run = (_operation: unknown, _request: unknown, reply: (outcome: unknown) => void): void =>
      reply(done(result));
    const gateway = Object.assign(new LazyGateway(), { format, lazy: false });
    const session = new ForwardSession(gateway, {
      clock: systemClock,
      groupName: 'g0',
      localLeader: () => Object.assign(new FakeLeader(), { run }),
      leaderHint: () => ({ leader: 'a', term: 1 }),
      limits: { requests: 1000, bytes: 1 << 20, unsentBytes: 1 << 20 },
      stats: { streams: 0, requests: 0, overloaded: 0, malformed: 0 },
    });
    const packer = new FramePacker('g0');
    for (let id = 1; id <= 50; id += 1) {
      const entry = packer.begin(readMessages.code, id);
      readMessages.request.write(entry.writer, {
        ...receiveOf('t', 0),
        positions: [],
        maxMessages: 1,
        maxBytes: 1,
      });
      packer.end(entry);
      // Other replies come between those that share the record.
      packer.end(packer.begin(whoLeadsCode, 50 + id));
    }
    session.frame(packer.take() ?? Buffer.alloc(0));
    await until(() => gateway.replies().size === 100, 'all reads have a response');
    t.is(Math.round(sizeOf(gateway.frames) / record.length), copies);
    let intact = 0;
    for (const frame of gateway.frames)
      readEntries(frame, (group, { code, body }) => {
        if (
          code === replyCode.done &&
          readMessages.result.read(body, group).records[0]?.equals(record) === true
        )
          intact += 1;
      });
    t.is(intact, 50);
  });

test('calls to a broker group without a leader leave room for those to others', async (t: ExecutionContext) => {
  const [a, b] = [await FakeBroker.start('a'), await FakeBroker.start('b', { group: 'g1' })];
  b.leader = new FakeLeader();
  const refusals = new Refusals();
  const view = new FakeView([
    groupInfo([a], undefined, { name: 'g0', topics: ['stuck'] }),
    groupInfo([b], b, { name: 'g1', topics: ['fine'] }),
  ]);
  const router = view.router({ callLimits: { calls: 8, bytes: 1 << 20 }, refusals });
  t.teardown(async () => {
    await router[Symbol.asyncDispose]();
    for (const broker of [a, b]) broker.kill();
  });
  const stuck = Array.from({ length: 8 }, () => router.call(send, sendOf('stuck', 'x'), within(20_000)));
  await until(() => refusals.of('gateway-calls') === 4, 'half of the calls are refused');
  t.deepEqual(
    await Promise.race(stuck.slice(4)),
    refused('OVERLOADED', 'too many requests for topic stuck are pending in this gateway; retry later'),
  );
  for (let i = 0; i < 20; i += 1)
    t.is((await router.call(send, sendOf('fine', 'x'), within(20_000))).kind, 'done');
  a.leader = new FakeLeader();
  view.set(
    groupInfo([a], a, { name: 'g0', topics: ['stuck'] }),
    groupInfo([b], b, { name: 'g1', topics: ['fine'] }),
  );
  for (const outcome of await Promise.all(stuck.slice(0, 4))) t.is(outcome.kind, 'done');
  for (let i = 0; i < 20; i += 1)
    t.is((await router.call(send, sendOf('stuck', 'x'), within(20_000))).kind, 'done');
});

test('a topic at its buffer limit leaves room for other topics at a remote leader', async (t: ExecutionContext) => {
  const broker = await FakeBroker.start('a');
  const leader = new FakeLeader();
  broker.leader = leader;
  leader.held = true;
  const view = new FakeView([groupInfo([broker], broker, { topics: ['flood', 'calm'] })]);
  const router = view.router();
  t.teardown(async () => {
    await router[Symbol.asyncDispose]();
    broker.kill();
  });
  const large = sendOf('flood', 'x'.repeat(4 << 20));
  for (let i = 0; i < 32; i += 1) router.call(send, large, within(20_000)).catch(() => undefined);
  leader.held = false;
  t.like(await router.call(send, sendOf('calm', 'x'.repeat(4 << 20)), within(20_000)), { kind: 'done' });
});
