import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import test, { type ExecutionContext } from 'ava';
import { Handovers, handoverWaitMs, type Recipient } from '../../../src/broker/workers/core/handovers.ts';
import type { Handover } from '../../../src/broker/workers/link/protocol.ts';
import { laneAlpn, preface } from '../../../src/net/lane/frames.ts';
import { congestedCause, type PortTls } from '../../../src/net/sniffing-port.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { until } from './support.ts';

class FakeWorker implements Recipient {
  lastReport = { closed: 0, areLoginsCongested: false, hasPinnedClients: false };
  readonly passed: Handover[] = [];
  isReading = true;
  onEnd: ((isTaken: boolean) => void) | undefined;

  get canTake(): boolean {
    return this.onEnd === undefined;
  }

  pass(handover: Handover, _socket: Socket, onEnd: (isTaken: boolean) => void): void {
    this.passed.push(handover);
    if (this.isReading) process.nextTick(onEnd, true);
    else this.onEnd = onEnd;
  }

  get heads(): string {
    return this.passed.map(({ head }) => head.toString()).join();
  }
}

async function setUp(t: ExecutionContext, count: number, congestible: Partial<PortTls> = {}) {
  const workers = Array.from({ length: count }, () => new FakeWorker());
  const pool = { available: workers };
  const clock = new FakeClock();
  const [served, rejected]: [string[], string[]] = [[], []];
  const tls = {
    files: undefined,
    required: false,
    clientCertificates: false,
    isTrustedProxy: () => true,
    ...congestible,
    onRejected: (_host: string, cause: string) => void rejected.push(cause),
  };
  const serve = (socket: Socket): void =>
    void socket.on('data', (chunk) => served.push(String(chunk))).resume();
  const handovers = new Handovers(pool, clock);
  const listener = await handovers.openPort('127.0.0.1:0', serve, { tls });
  t.teardown(() => listener.close());
  const target = { host: '127.0.0.1', port: listener.port };
  const keep = (socket: Socket): Socket => {
    t.teardown(() => void socket.destroy());
    return socket.on('error', () => undefined);
  };
  const send = (text: string | Buffer): Socket => {
    const socket = keep(connect(target));
    socket.write(text);
    return socket;
  };
  const sendTls = (...ALPNProtocols: string[]): Socket =>
    keep(connectTls({ ...target, ALPNProtocols, rejectUnauthorized: false }));
  return { workers, pool, clock, served, rejected, send, sendTls, handovers };
}

test('a connection goes to the worker with the fewest, with its address from the PROXY protocol', async (t) => {
  const { workers, send } = await setUp(t, 2);
  const [first = new FakeWorker(), second = first] = workers;
  for (const text of ['a', 'b']) await once(send(text), 'close');
  second.lastReport = { ...second.lastReport, closed: 1 };
  await once(send('PROXY TCP4 192.0.2.1 192.0.2.2 7 8\r\nc'), 'close');
  t.deepEqual([first.heads, second.heads], ['a', 'b,c']);
  t.like(second.passed[1], { port: 'h2', remoteAddress: '192.0.2.1', remotePort: 7 });
});

test('the core serves lanes, and every connection while it has no worker', async (t) => {
  const { workers, pool, served, send, sendTls } = await setUp(t, 1);
  send(preface);
  await until(() => served.length === 1);
  sendTls('h2', laneAlpn).write('secure lane');
  await until(() => served.length === 2);
  sendTls('h2');
  await until(() => workers[0]?.passed.length === 1);
  pool.available = [];
  send('other');
  await until(() => served.length === 3);
  t.deepEqual(served, [preface.toString(), 'secure lane', 'other']);
});

test('a port for devices refuses new connections while older ones wait long for a worker', async (t) => {
  const { workers, clock, rejected, sendTls } = await setUp(t, 1, {
    required: true,
    isCongested: () => false,
  });
  const [busy = new FakeWorker()] = workers;
  busy.isReading = false;
  sendTls();
  sendTls();
  await until(() => clock.pending > 0);
  clock.advance(handoverWaitMs / 2);
  sendTls();
  await until(() => rejected.length > 0);
  t.deepEqual(rejected, [congestedCause]);
});

test('no byte is lost if a worker dies or stalls before it has taken a connection', async (t) => {
  const { workers, pool, clock, served, rejected, send, sendTls } = await setUp(t, 1);
  const [stalled = new FakeWorker()] = workers;
  stalled.isReading = false;
  send('a');
  await until(() => stalled.passed.length > 0);
  const waiting = send('c');
  await until(() => clock.pending > 0);
  waiting.end('d');
  sendTls('h2');
  await until(() => {
    clock.advance(handoverWaitMs);
    return served.join('') === 'cd' && rejected.length > 0;
  });
  t.deepEqual(rejected, ['clients connect faster than the gateway workers can accept them']);

  const successor = new FakeWorker();
  pool.available = [successor];
  stalled.onEnd?.(false);
  t.is(successor.heads, 'a');
});

test("the core's own stall does not count as waiting for a worker", async (t) => {
  const { workers, clock, rejected, sendTls } = await setUp(t, 1);
  const [busy = new FakeWorker()] = workers;
  busy.onEnd = () => undefined;
  sendTls('h2');
  await until(() => clock.pending > 0);
  // During a stall, time passes but no timer fires.
  const monotonicMs = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => monotonicMs() + 5 * handoverWaitMs;
  clock.advance(100);
  busy.onEnd = undefined;
  clock.advance(100);
  t.deepEqual([busy.passed.length, rejected], [1, []]);
});

test('a stopping broker serves the connections that are waiting for a worker', async (t) => {
  const { workers, clock, served, send, handovers } = await setUp(t, 1);
  for (const worker of workers) worker.onEnd = () => undefined;
  send('one-way').end();
  await until(() => clock.pending > 0);
  await handovers.close();
  await until(() => served.length > 0);
  t.deepEqual(served, ['one-way']);
});

/** Starts to close the handovers while a worker has been sent a connection, but has not confirmed it. */
async function closeWhilePassing(t: ExecutionContext) {
  const parts = await setUp(t, 1);
  const [worker = new FakeWorker()] = parts.workers;
  worker.isReading = false;
  parts.send('a');
  await until(() => worker.passed.length > 0);
  let isClosed = false;
  void parts.handovers.close().then(() => void (isClosed = true));
  async function isClosedAfter(ms: number): Promise<boolean> {
    for (let left = ms; left > 0; left -= 100) {
      parts.clock.advance(100);
      await setImmediate();
    }
    return isClosed;
  }
  return { ...parts, worker, isClosedAfter };
}

for (const isTaken of [true, false])
  test(`a stopping broker waits for a handover that ${isTaken ? 'succeeds' : 'fails, and serves its connection'}`, async (t) => {
    const { worker, served, send, isClosedAfter } = await closeWhilePassing(t);
    t.false(await isClosedAfter(handoverWaitMs / 2));
    const { onEnd } = worker;
    worker.onEnd = undefined;
    onEnd?.(isTaken);
    t.true(await isClosedAfter(100));
    send('b');
    await until(() => served.includes('b'));
    t.deepEqual([served, worker.heads], [isTaken ? ['b'] : ['a', 'b'], 'a']);
  });

test('a stalled worker delays a stopping broker for a limited time', async (t) => {
  const { isClosedAfter } = await closeWhilePassing(t);
  t.true(await isClosedAfter(handoverWaitMs));
});
