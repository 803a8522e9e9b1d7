import { once } from 'node:events';
import { connect, constants, type ClientHttp2Session } from 'node:http2';
import test, { type ExecutionContext } from 'ava';
import { GrpcFront } from '../../src/fronts/grpc/grpc-front.ts';
import { SendBackpressure, type SendConnection } from '../../src/fronts/grpc/send-backpressure.ts';
import type { ThrottledSend } from '../../src/fronts/grpc/send-throttle.ts';
import type { UnaryHandler } from '../../src/net/direct-server.ts';
import { TcpPort } from '../../src/net/tcp-port.ts';
import { rawMethod } from '../../src/proto/frame.ts';
import { FakeClock } from '../support/fake-clock.ts';

const [sendPath, pollPath] = ['/test.Service/Send', '/test.Service/Poll'];
const window = 4;

/** Limits a connection as soon as its window is full, as an active throttle does. */
class FixedWindow extends SendBackpressure {
  connection: SendConnection | undefined;

  override onSend(connection: SendConnection, { inFlight }: ThrottledSend): void {
    this.connection = connection;
    if (inFlight >= window) connection.limit(window);
  }
}

async function start(t: ExecutionContext) {
  const held: (() => void)[] = [];
  const hold: UnaryHandler<unknown, unknown> = ({ request }, respond) =>
    void held.push(() => respond(null, request));
  const unary = { requestStream: false, responseStream: false };
  const definition = { Send: rawMethod(sendPath, unary), Poll: rawMethod(pollPath, unary) };
  const handlers = { Send: hold, Poll: hold };
  const backpressure = new FixedWindow(
    { clock: new FakeClock(), countLateSend: () => undefined },
    () => true,
  );
  const refusals: number[] = [];
  backpressure.throttle.onRefused = (calls) => void refusals.push(calls);
  const sendMethod = { path: sendPath, topicOf: () => undefined, encodeRefusal: () => Buffer.alloc(0) };
  const front = new GrpcFront([
    { definition, implementation: handlers, unary: handlers, sendMethod, backpressure },
  ]);
  const port = await TcpPort.listen('127.0.0.1:0', (socket) => front.accept(socket), {});
  const client = connect(`http://127.0.0.1:${port.port}`).on('error', () => undefined);
  t.teardown(async () => {
    // Node.js 20 loops forever if a session is destroyed while it is processing a chunk.
    await new Promise(setImmediate);
    client.destroy();
    port.close();
    await front.close(0);
  });
  await once(client, 'remoteSettings');
  const untilHeld = async (calls: number): Promise<void> => {
    while (held.length < calls) await new Promise(setImmediate);
  };
  return { client, backpressure, held, untilHeld, refusals };
}

/** Resolves to the code with which the call's stream closed. */
function call(client: ClientHttp2Session, path = sendPath): Promise<number> {
  const stream = client.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  stream
    .on('error', () => undefined)
    .resume()
    .end(Buffer.of(0, 0, 0, 0, 1, 7));
  return new Promise((resolve) => stream.on('close', () => resolve(stream.rstCode)));
}

async function untilLimit(client: ClientHttp2Session, calls: number): Promise<void> {
  while (client.remoteSettings.maxConcurrentStreams !== calls) await once(client, 'remoteSettings');
}

/** Fills the window, queues more calls, and lifts the limit. Returns how the admitted calls and the excess ended. */
async function overflow(
  { client, backpressure, held, untilHeld }: Awaited<ReturnType<typeof start>>,
  calls: number,
) {
  const admitted = Array.from({ length: window }, () => call(client));
  await Promise.all([untilLimit(client, window), untilHeld(window)]);
  const queued = Array.from({ length: window + calls }, () => call(client));
  backpressure.connection?.lift();
  await untilLimit(client, 0);
  for (const respond of held.splice(0)) respond();
  return {
    admitted: new Set(await Promise.all(admitted)),
    excess: new Set(await Promise.all(queued.slice(window))),
  };
}

test('lifting a limit refuses the queued calls beyond the window, and the connection stays usable', async (t) => {
  const server = await start(t);
  const { client, held, untilHeld, refusals } = server;
  const { admitted, excess } = await overflow(server, 500);
  t.deepEqual(
    [[...admitted], [...excess]],
    [[constants.NGHTTP2_NO_ERROR], [constants.NGHTTP2_REFUSED_STREAM]],
  );
  await untilHeld(window);
  for (const respond of held.splice(0)) respond();
  const later = call(client);
  await untilHeld(1);
  held[0]?.();
  t.deepEqual([await later, refusals], [constants.NGHTTP2_NO_ERROR, [500]]);
});

test('every admitted send gets its response, even if over 1,000 refusals close the connection', async (t) => {
  const server = await start(t);
  const { admitted, excess } = await overflow(server, 1200);
  t.deepEqual([...admitted], [constants.NGHTTP2_NO_ERROR]);
  if (excess.has(constants.NGHTTP2_ENHANCE_YOUR_CALM))
    while (server.refusals.length === 0) await new Promise(setImmediate);
  else t.deepEqual([...excess], [constants.NGHTTP2_REFUSED_STREAM]);
});

test('a limit leaves room for the long polls in flight', async (t) => {
  const { client, untilHeld } = await start(t);
  for (let n = 0; n < 10; n++) void call(client, pollPath);
  for (let n = 0; n < window; n++) void call(client);
  await Promise.all([once(client, 'remoteSettings'), untilHeld(10 + window)]);
  t.is(client.remoteSettings.maxConcurrentStreams, 10 + window);
});

test('a client that is slow to acknowledge settings keeps its connection, and the last lift reaches it', async (t) => {
  const { client, backpressure, held, untilHeld } = await start(t);
  void call(client);
  await untilHeld(1);
  for (let sends = 1; sends <= 50; sends++) {
    backpressure.connection?.limit(sends);
    backpressure.connection?.lift();
  }
  await untilLimit(client, 0);
  held[0]?.();
  await untilLimit(client, 10_000);
  void call(client);
  await untilHeld(2);
  t.false(client.destroyed);
});
