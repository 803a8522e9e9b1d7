import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { Listener } from '../../src/net/listener.ts';
import { smallBytes } from '../../src/net/memory/budget.ts';
import { ReadLimiter, readTurnMs, restartsMin } from '../../src/net/memory/read-limiter.ts';

/** Returns both ends of a connection. */
async function open(t: ExecutionContext): Promise<{ client: Socket; server: Socket }> {
  let accept: (socket: Socket) => void;
  const accepted = new Promise<Socket>((resolve) => (accept = resolve));
  const listener = await Listener.listen('127.0.0.1:0', (socket) => accept(socket));
  const client = connect(listener.port, '127.0.0.1');
  const [server] = await Promise.all([accepted, once(client, 'connect')]);
  listener.close();
  t.teardown(() => [client, server].forEach((socket) => socket.destroy()));
  return { client, server };
}

function useUpTurn(limiter: ReadLimiter): void {
  limiter.onRead();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, readTurnMs + 5);
  limiter.onRead();
}

test.serial('timers run between the reads of clients that each use up a turn', async (t) => {
  t.timeout(60_000);
  const limiter = new ReadLimiter();
  const connections = await Promise.all([open(t), open(t), open(t)]);
  const events: string[] = [];
  const done = connections.map(async ({ client, server }) => {
    limiter.add(server);
    client.write('upload');
    await once(server, 'data');
    events.push('read');
    const fired = new Promise((resolve) => setTimeout(resolve, 1));
    useUpTurn(limiter);
    await fired;
    events.push('timer');
  });
  await Promise.all(done);
  t.deepEqual(events, ['read', 'timer', 'read', 'timer', 'read', 'timer']);
});

test.serial(
  'uploaders restart a few per turn, and an interactive client does not wait for them',
  async (t) => {
    t.timeout(60_000);
    const limiter = new ReadLimiter();
    const uploaders = await Promise.all(Array.from({ length: 10 * restartsMin.other }, () => open(t)));
    const interactive = await open(t);
    const connections = [...uploaders, interactive];
    for (const { server } of connections) limiter.add(server);
    interactive.client.write('ping');
    await once(interactive.server, 'data');
    useUpTurn(limiter);
    const firstTurn: Socket[] = [];
    let isFirstTurn = true;
    await Promise.all(
      connections.map(async ({ client, server }) => {
        client.write('more');
        await once(server, 'data');
        if (isFirstTurn) firstTurn.push(server);
        setImmediate(() => (isFirstTurn = false));
      }),
    );
    t.true(firstTurn.includes(interactive.server));
    t.is(firstTurn.length, 1 + restartsMin.other);
  },
);

test.serial('a client that uses up every turn does not starve the next one', async (t) => {
  t.timeout(60_000);
  const limiter = new ReadLimiter();
  const [greedy, other] = await Promise.all([open(t), open(t)]);
  for (const { server } of [greedy, other]) limiter.add(server);
  let turns = 0;
  greedy.server.on('data', () => {
    if ((turns += 1) < 10) greedy.client.write(Buffer.alloc(2 * smallBytes));
    useUpTurn(limiter);
  });
  greedy.client.write(Buffer.alloc(2 * smallBytes));
  await once(greedy.server, 'data');
  other.client.write('ping');
  const delayMs = await new Promise<number>((resolve) =>
    other.server.once('data', () => resolve(limiter.delayMs)),
  );
  t.is(turns, 1);
  t.true(delayMs > 0);
  greedy.server.destroy();
});

test.serial('a socket that its owner has paused stays paused, and loses nothing', async (t) => {
  t.timeout(60_000);
  const limiter = new ReadLimiter();
  const [paused, other] = await Promise.all([open(t), open(t)]);
  for (const { server } of [paused, other]) limiter.add(server);
  const exchange = (): Promise<unknown> => {
    other.client.write('ping');
    return once(other.server, 'data');
  };
  paused.client.end(Buffer.alloc(1 << 20));
  while (paused.server.readableLength < paused.server.readableHighWaterMark) await exchange();
  const { bytesRead } = paused.server;
  useUpTurn(limiter);
  await exchange();
  await exchange();
  t.is(paused.server.bytesRead, bytesRead);
  await once(paused.server.resume(), 'end');
  t.is(paused.server.bytesRead, 1 << 20);
});
