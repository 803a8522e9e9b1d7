import { credentials, Metadata, type ServerDuplexStream } from '@grpc/grpc-js';
import test from 'ava';
import { acceptGrpc, forwardMethod, systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { defaultForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import type { AcceptedStream, Channel, Dial, OpenedEvents } from '../../../src/gateway/forward/streams.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { encodeFrame } from '../../../src/proto/frame.ts';
import { GrpcServer } from '../../../src/net/grpc-server.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeBroker, FakeView, groupInfo, sendOf, within } from './harness.ts';

test('large requests and responses report progress', async (t) => {
  const frame = encodeFrame([Buffer.alloc(5 << 17, 'flotilla')]);
  const accept = (stream: AcceptedStream): ReturnType<Parameters<typeof acceptGrpc>[1]> => ({
    frame: (message) => void stream.write(message),
    drained: () => undefined,
    ended: () => undefined,
  });
  const Stream = (call: ServerDuplexStream<Buffer, Buffer>): void => acceptGrpc(call, accept);
  await using server = await GrpcServer.listen('127.0.0.1:0', [
    { definition: { Stream: forwardMethod }, implementation: { Stream } },
  ]);
  const channel = systemPlatform(systemClock, credentials.createInsecure()).dial(`127.0.0.1:${server.port}`);
  t.teardown(() => channel.close());
  let moves = 0;
  const response = await new Promise<Buffer | string>((resolve) => {
    const stream = channel.open({
      opened: () => void stream.write(frame),
      moved: () => moves++,
      frame: resolve,
      drained: () => undefined,
      ended: resolve,
    });
  });
  t.true(Buffer.isBuffer(response) && response.equals(frame));
  t.is(moves, 8, 'four pieces there, four pieces back');
});

test('a peer that does not support chunks gets large requests whole', async (t) => {
  const frame = encodeFrame([Buffer.alloc(5 << 17, 'flotilla')]);
  const arrived = new Promise<Buffer>((resolve) => {
    const Stream = (call: ServerDuplexStream<Buffer, Buffer>): void => {
      call.sendMetadata(new Metadata());
      call.on('data', resolve);
    };
    const listening = GrpcServer.listen('127.0.0.1:0', [
      { definition: { Stream: forwardMethod }, implementation: { Stream } },
    ]);
    void listening.then((server) => {
      const channel = systemPlatform(systemClock, credentials.createInsecure()).dial(
        `127.0.0.1:${server.port}`,
      );
      t.teardown(async () => {
        channel.close();
        await server[Symbol.asyncDispose]();
      });
      const ignore = (): void => undefined;
      const stream = channel.open({
        opened: () => void stream.write(frame),
        moved: ignore,
        frame: ignore,
        drained: ignore,
        ended: ignore,
      });
    });
  });
  t.true((await arrived).equals(frame));
});

test('a link times out when it is stalled, but not while a large request makes progress', (t) => {
  const clock = new FakeClock();
  let events: OpenedEvents | undefined;
  const open = (given: OpenedEvents): { write: () => boolean; cancel: () => void } => {
    events = given;
    return { write: () => true, cancel: () => undefined };
  };
  const channel = { open, close: () => undefined };
  const link = new ForwardLink(channel, { group: 'g', limits: defaultForwardLimits, clock });
  const outcomes: string[] = [];
  link.request(undefined, undefined, ({ kind }) => outcomes.push(kind));
  events?.opened(dataFormats.newest);
  for (let second = 0; second < 60; second++) {
    clock.advance(1000);
    if (second % 9 === 0) events?.moved();
  }
  t.deepEqual(outcomes, []);
  clock.advance(11_000);
  t.is(outcomes[0], 'unknown');
});

test('a call gets its grace period only while it has a leader that responds', async (t) => {
  const [clock, a] = [new FakeClock(), await FakeBroker.start('a')];
  t.teardown(() => a.kill());
  let events: OpenedEvents | undefined;
  const open: Channel['open'] = (given) => {
    events = given;
    return { write: () => true, cancel: () => undefined };
  };
  const view = new FakeView([groupInfo([a], a)]);
  await using router = view.router({ platform: { clock, dial: () => ({ open, close: () => undefined }) } });
  const waitedMs = async (respondsForMs: number): Promise<number> => {
    const startMs = clock.monotonicMs();
    const limits = { ...within(0), deadlineMs: startMs + 2500, graceMs: 5000 };
    const outcome = router.call(send, sendOf('t', 'x'), limits);
    while (router.pending > 0) {
      if (clock.monotonicMs() - startMs < respondsForMs) events?.moved();
      clock.advance(500);
    }
    t.like(await outcome, { code: 'NO_LEADER' });
    return clock.monotonicMs() - startMs;
  };
  // The router checks its deadlines every 40 ms, so a call may end in the following step.
  const endsAt = (ms: number, expectedMs: number): boolean => ms >= expectedMs && ms <= expectedMs + 500;
  t.true(endsAt(await waitedMs(0), 2500), 'a silent leader');
  t.true(endsAt(await waitedMs(Infinity), 7500), 'a slow leader');
  view.set(groupInfo([a], undefined));
  t.true(endsAt(await waitedMs(Infinity), 2500), 'no leader');
});

test('a broker that responds late still reports the leader', async (t) => {
  const platform = systemPlatform(systemClock, credentials.createInsecure());
  const dial: Dial = (address) => {
    const channel = platform.dial(address);
    const open: Channel['open'] = (events) =>
      channel.open({ ...events, frame: (message) => void setTimeout(() => events.frame(message), 200) });
    return { open, close: () => channel.close() };
  };
  const [a, b] = [await FakeBroker.start('a'), await FakeBroker.start('b')];
  a.hint = { leader: 'b', term: 5 };
  b.leader = new FakeLeader();
  const router = new FakeView([groupInfo([a, b], undefined)]).router({ platform: { ...platform, dial } });
  t.teardown(async () => {
    await router[Symbol.asyncDispose]();
    a.kill();
    b.kill();
  });
  t.like(await router.call(send, sendOf('t', 'x'), within(10_000)), { kind: 'done' });
});
