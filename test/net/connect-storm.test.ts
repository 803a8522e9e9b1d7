import { execFileSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import test from 'ava';
import { AcceptBacklog, adaptBacklog, backlogLimits } from '../../src/net/accept-backlog.ts';
import { ConnectionLog } from '../../src/net/connection-log.ts';
import { HandshakeQueue, handshakesPerTurn } from '../../src/net/handshake-queue.ts';
import { Listener } from '../../src/net/listener.ts';
import { congestedCause } from '../../src/net/sniffing-port.ts';
import { TcpPort } from '../../src/net/tcp-port.ts';

class Port {
  nowMs = 0;
  overloadedMs = 0;
  readonly backlogs: number[] = [];
  readonly resetsMs: number[] = [];
  readonly backlog: AcceptBacklog;

  constructor({ mayReset = false } = {}) {
    this.backlog = new AcceptBacklog({
      resetQueue: mayReset ? () => void this.resetsMs.push(this.nowMs) : undefined,
      monotonicMs: () => this.nowMs,
      setBacklog: (backlog) => void this.backlogs.push(backlog),
      onOverload: (ms) => void (this.overloadedMs += ms),
    });
  }

  /** Accepts one connection in each of `count` consecutive turns. */
  async accept(count: number, turnMs: number): Promise<void> {
    for (let turn = 0; turn < count; turn += 1) {
      this.backlog.accepted();
      this.nowMs += turnMs;
      await setImmediate();
    }
  }
}

test('an overloaded port queues what it accepts in 250 ms, and recovers once its queue is empty', async (t) => {
  const port = new Port();
  await port.accept(250, 2);
  await port.accept(50, 5);
  await port.accept(250, 1);
  t.deepEqual([port.backlogs, port.overloadedMs], [[125, 50], 1000]);
  port.nowMs += backlogLimits.waitMs;
  port.backlog.recover();
  await setImmediate();
  while (port.backlog.recover()) port.nowMs += backlogLimits.waitMs;
  t.deepEqual(port.backlogs.slice(2), [100, 200, 400, 800, 1600, 3200, 4096]);
});

test('short bursts and a stalled process keep the full backlog', async (t) => {
  const port = new Port();
  for (const [count, turnMs] of [
    [200, 2],
    [200, 2],
    [3, 1000],
  ] as const) {
    await port.accept(count, turnMs);
    await setImmediate();
  }
  t.deepEqual([port.backlogs, port.overloadedMs], [[], 0]);
});

test('a slow port resets its queue after 2 s and then every 250 ms, and a fast port never does', async (t) => {
  const [slow, fast] = [new Port({ mayReset: true }), new Port({ mayReset: true })];
  await slow.accept(50, 50);
  t.deepEqual([slow.resetsMs, slow.backlogs, slow.overloadedMs], [[2000, 2250, 2500], [], 2500]);
  await fast.accept(1000, 5);
  t.deepEqual([fast.resetsMs, fast.backlogs], [[], [50]]);
});

const onLinux = process.platform === 'linux' ? test.serial : test.skip;

onLinux('the kernel applies the reduced backlog', async (t) => {
  const overloads: number[] = [];
  const { minimum, burstMs } = backlogLimits;
  let accepted = 0;
  const listener = await Listener.listen(
    '127.0.0.1:0',
    (socket) => {
      socket.destroy();
      accepted += 1;
      if (accepted === minimum) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, burstMs);
    },
    { onOverload: (ms) => void overloads.push(ms) },
  );
  t.teardown(() => listener.close());
  /** Counts the connections that the kernel completes while this process is blocked. */
  const script = `let n = 0; for (let i = 0; i < 100; i++) net.connect(${listener.port}, '127.0.0.1', () => n++);
    setTimeout(() => setImmediate(() => process.exit(console.log(String(n)))), 100)`;
  const countQueued = (): number => Number(execFileSync(process.execPath, ['-e', script]).toString());
  t.is(countQueued(), 100);
  while (overloads.length === 0) await setImmediate();
  t.is(countQueued(), 0);
});

test.serial('a runtime that hides the listening socket still reports the overload', async (t) => {
  let nowMs = 0;
  performance.now = () => nowMs;
  t.teardown(() => Reflect.deleteProperty(performance, 'now'));
  for (const handle of [undefined, null, {}, { listen: 0 }]) {
    const server = Object.assign(createServer(), { _handle: handle });
    const overloads: number[] = [];
    adaptBacklog(server, (ms) => void overloads.push(ms));
    for (let turn = 0; turn < 20; turn += 1) {
      server.emit('connection');
      nowMs += backlogLimits.burstMs / 20;
      await setImmediate();
    }
    t.deepEqual(overloads, [backlogLimits.burstMs]);
  }
});

test.serial('a reset closes the queued connections, and the port keeps listening', async (t) => {
  let [accepted, skippedMs] = [0, 0];
  const now = performance.now.bind(performance);
  performance.now = () => now() + skippedMs;
  t.teardown(() => Reflect.deleteProperty(performance, 'now'));
  const listener = await Listener.listen(
    '127.0.0.1:0',
    (socket) => {
      accepted += 1;
      skippedMs += 200;
      socket.on('error', () => undefined).end('served');
    },
    { refuses: () => false },
  );
  t.teardown(() => listener.close());
  const isServed = (): Promise<boolean> =>
    once(connect(listener.port, '127.0.0.1'), 'data').then(
      () => true,
      () => false,
    );
  const results = await Promise.all(Array.from({ length: 40 }, isServed));
  t.is(results.filter(Boolean).length, accepted);
  if (process.platform === 'linux') t.is(accepted, backlogLimits.minimum);
  t.true(await isServed());
});

for (const required of [true, false])
  test(`a port that ${required ? 'requires' : 'offers'} TLS refuses handshakes while logins are congested`, async (t) => {
    let isCongested = false;
    const causes: string[] = [];
    const onRejected = (_host: string, cause: string): void => void causes.push(cause);
    const tls = {
      files: undefined,
      required,
      clientCertificates: false,
      onRejected,
      isCongested: () => isCongested,
    };
    const port = await TcpPort.listen(
      '127.0.0.1:0',
      (socket) => socket.on('error', () => undefined).end('served'),
      { tls },
    );
    t.teardown(() => port.close());
    const address = { host: '127.0.0.1', port: port.port };
    const isServed = (socket: Socket): Promise<boolean> =>
      once(socket, 'data').then(
        () => true,
        () => false,
      );
    const connectSecurely = (): Promise<boolean> =>
      isServed(connectTls({ ...address, rejectUnauthorized: false }));
    t.true(await connectSecurely());
    isCongested = true;
    t.false(await connectSecurely());
    t.deepEqual(causes, [congestedCause]);
    if (!required) t.true(await isServed(connect(address).end('plaintext')));
  });

test('TLS handshakes start a few in each turn', async (t) => {
  const queue = new HandshakeQueue();
  let started = 0;
  for (let count = 0; count < 2 * handshakesPerTurn; count += 1) void queue.wait().then(() => (started += 1));
  for (const turns of [0, 1, 2]) {
    await setImmediate();
    t.is(started, turns * handshakesPerTurn);
  }
});

test('a client that has left gets no TLS handshake', async (t) => {
  const rejections = new EventEmitter();
  const onRejected = (_host: string, cause: string): void => void rejections.emit('cause', cause);
  const tls = { files: undefined, required: true, clientCertificates: false, onRejected };
  const port = await TcpPort.listen('127.0.0.1:0', () => t.fail(), { tls });
  t.teardown(() => port.close());
  connect(port.port, '127.0.0.1')
    .on('error', () => undefined)
    .end(Buffer.of(0x16, 3, 1));
  t.deepEqual(await once(rejections, 'cause'), [
    'the connection closed before its TLS handshake could start',
  ]);
});

test('an overload is counted, and logged once a minute', (t) => {
  const lines: object[] = [];
  const log = new ConnectionLog({ info: () => t.fail(), warn: (fields) => void lines.push(fields) }, () => 0);
  log.overloaded('0.0.0.0:1883', 500);
  log.overloaded('0.0.0.0:1883', 250);
  t.deepEqual([...log.overloadedMs], [['0.0.0.0:1883', 750]]);
  t.deepEqual(lines, [{ address: '0.0.0.0:1883', suppressed: 0 }]);
});
