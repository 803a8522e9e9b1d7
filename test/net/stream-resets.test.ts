import { EventEmitter, once } from 'node:events';
import { connectivityState, status, type Client, type ClientUnaryCall } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { ServerChannel, type Link } from '../../src/client/wire/server-channel.ts';
import { GrpcFront } from '../../src/fronts/grpc/grpc-front.ts';
import { openClient } from '../../src/net/channel.ts';
import { plainDialer } from '../../src/net/dialer.ts';
import type { UnaryHandler } from '../../src/net/direct-server.ts';
import { ReusedClient } from '../../src/net/reused-client.ts';
import { defaultResetLimit, ResetBudget, serverResetLimit } from '../../src/net/stream-resets.ts';
import { TcpPort } from '../../src/net/tcp-port.ts';
import { identity, rawMethod } from '../../src/proto/frame.ts';
import { serveGrpc } from '../support/serve-grpc.ts';

const path = '/test.Service/Call';
const cancelled = 1200;

/** Cancels many calls at once. Returns the status of another call that was open meanwhile, and what the server has logged. */
async function cancelMany(t: ExecutionContext, linkOf: (channel: ServerChannel) => Link) {
  const [responders, logged] = [[] as (() => void)[], [] as string[]];
  const events = new EventEmitter();
  const Call: UnaryHandler<unknown, unknown> = ({ request }, respond) => {
    const responses = responders.push(() => respond(null, request));
    if (responses === cancelled + 1) events.emit('arrived');
    if (responses > cancelled + 1) for (const end of [responders[0], responders.at(-1)]) end?.();
  };
  const definition = { Call: rawMethod(path, { requestStream: false, responseStream: false }) };
  const front = new GrpcFront([{ definition, implementation: { Call }, unary: { Call } }], undefined, {
    failed: (_connection, cause) => void logged.push(cause),
    cleared: () => undefined,
  });
  const port = await TcpPort.listen('127.0.0.1:0', (socket) => front.accept(socket), {});
  const channel = new ServerChannel(`127.0.0.1:${port.port}`, plainDialer, false);
  t.teardown(async () => {
    channel.close();
    port.close();
    await front.close(0);
  });
  const start = (link = linkOf(channel)): ClientUnaryCall =>
    link.count(link.client.makeUnaryRequest(path, identity, identity, Buffer.of(1), () => undefined));
  const first = linkOf(channel);
  const ended = new Promise<status>((resolve) => start(first).once('status', ({ code }) => resolve(code)));
  while (responders.length === 0) await new Promise(setImmediate);
  const calls = Array.from({ length: cancelled }, () => start());
  await once(events, 'arrived');
  for (const call of calls) call.cancel();
  // The server responds once this call has followed the resets on the same connection.
  await new Promise(setImmediate);
  start(first);
  return { code: await ended, logged };
}

test('cancelled calls keep their connection, or the server logs the limit of its Node.js version', async (t) => {
  let only: Link | undefined;
  const { code, logged } = await cancelMany(t, (channel) => (only ??= channel.link()));
  if (serverResetLimit() !== defaultResetLimit) t.deepEqual([code, logged], [status.OK, []]);
  else
    t.regex(
      logged.join(),
      /^the client cancelled or timed out more than 1000 gRPC calls.*Node.js 22.10 or later/,
    );
});

test('the SDK spreads its calls so that it can cancel all of them on any Node.js version', async (t) => {
  t.deepEqual(await cancelMany(t, (channel) => channel.link()), { code: status.OK, logged: [] });
});

test('admin calls are spread too, and a replaced client completes its calls before it closes', async (t) => {
  const Call: UnaryHandler<unknown, unknown> = ({ request }, respond) => respond(null, request);
  const definition = { Call: rawMethod(path, { requestStream: false, responseStream: false }) };
  const services = [{ definition, implementation: { Call }, unary: { Call } }];
  const server = await serveGrpc({ address: '127.0.0.1:0', services });
  const reused = new ReusedClient(() => openClient(`127.0.0.1:${server.port}`, plainDialer.credentials));
  t.teardown(async () => {
    reused.close();
    await server.close({ graceMs: 0 });
  });
  const counts = new Map<Client, number>();
  const start = (client: Client): ClientUnaryCall => {
    counts.set(client, (counts.get(client) ?? 0) + 1);
    return client.makeUnaryRequest(path, identity, identity, Buffer.of(1), () => undefined);
  };
  const ended = (): Promise<status> =>
    new Promise((resolve) => reused.call(start).once('status', ({ code }) => resolve(code)));
  t.deepEqual(new Set(await Promise.all(Array.from({ length: cancelled }, ended))), new Set([status.OK]));
  t.deepEqual([...counts.values()], [900, 300]);
  t.deepEqual(
    [...counts.keys()].map((client) => client.getChannel().getConnectivityState(false)),
    [connectivityState.SHUTDOWN, connectivityState.READY],
  );
});

test('the limit is raised from Node.js 22.10, and its budget refills at a finite rate', (t) => {
  const bursts = ['20.19.0', '22.9.0', '22.10.0', '24.0.0'].map((v) => serverResetLimit(v).streamResetBurst);
  t.deepEqual(bursts, [1000, 1000, 20_000, 20_000]);
  let nowMs = 0;
  const budget = new ResetBudget({ streamResetBurst: 10, streamResetRate: 2 }, () => nowMs);
  for (let count = 0; count < 10; count++) budget.take();
  const left = [0, 1000, 60_000].map((atMs) => {
    nowMs = atMs;
    return budget.left;
  });
  t.deepEqual(left, [0, 2, 10]);
});
