import { mock } from 'node:test';
import { credentials } from '@grpc/grpc-js';
import test from 'ava';
import { Command } from 'commander';
import { withCluster } from '../../src/cli/shared/options.ts';
import { openClient } from '../../src/net/channel.ts';
import type { UnaryHandler } from '../../src/net/direct-server.ts';
import { cappedDeadline, longestTimeoutMs, remainingMs } from '../../src/net/grpc-deadline.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import { identity, rawMethod } from '../../src/proto/frame.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { timerMaxMs } from '../../src/runtime/timer-grid.ts';
import { FakeClock } from '../support/fake-clock.ts';

const dayMs = 86_400_000;

test('a server shortens a deadline that would overflow in grpc-js', async (t) => {
  const path = '/test.Service/Call';
  let leftMs = 0;
  const Call: UnaryHandler<unknown, unknown> = (call, respond) => {
    leftMs = remainingMs(call);
    respond(null, call.request);
  };
  const definition = { Call: rawMethod(path, { requestStream: false, responseStream: false }) };
  await using server = await GrpcServer.listen('127.0.0.1:0', [{ definition, implementation: { Call } }]);
  const client = openClient(`127.0.0.1:${server.port}`, credentials.createInsecure());
  t.teardown(() => client.close());
  const options = { deadline: Date.now() + 25 * dayMs };
  t.is(
    await new Promise((end) => client.makeUnaryRequest(path, identity, identity, Buffer.of(), options, end)),
    null,
  );
  t.is(Math.round(leftMs / dayMs), 24);
});

test('the CLI and the SDK shorten such a timeout for older servers', (t) => {
  const { timeout } = withCluster(new Command()).parse(['--timeout', '25d'], { from: 'user' }).opts();
  t.is(timeout, longestTimeoutMs);
  t.true(cappedDeadline(Date.now() + timerMaxMs) <= Date.now() + longestTimeoutMs);
  t.is(cappedDeadline(Infinity), Infinity);
});

test('the system clock waits longer than one timer can', (t) => {
  const clock = new FakeClock();
  const timeout = mock.method(globalThis, 'setTimeout', (run: () => void, ms: number) =>
    clock.after(ms > timerMaxMs ? 1 : ms, run),
  );
  let ranAtMs = 0;
  const startMs = clock.monotonicMs();
  systemClock.after(60 * dayMs, () => (ranAtMs = clock.monotonicMs()));
  clock.advance(61 * dayMs);
  timeout.mock.restore();
  t.is(ranAtMs - startMs, 60 * dayMs);
});
