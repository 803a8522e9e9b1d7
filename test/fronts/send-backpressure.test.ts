import test from 'ava';
import { SendBackpressure, type SendConnection } from '../../src/fronts/grpc/send-backpressure.ts';
import { FakeClock } from '../support/fake-clock.ts';

class Connection implements SendConnection {
  state = 'reading';
  window = Infinity;
  acknowledge = (): void => undefined;

  pause(): void {
    this.state = 'paused';
  }
  resume(): void {
    this.state = 'reading';
  }
  limit(sends: number): void {
    this.window = sends;
  }
  lift(): void {
    this.window = Infinity;
  }
  ping(onAcknowledged: () => void): void {
    this.acknowledge = onAcknowledged;
  }
}

class Broker {
  readonly clock = new FakeClock();
  isBacklogged = true;
  refused = 0;
  readonly backpressure = new SendBackpressure(
    { clock: this.clock, countLateSend: (count: number) => void (this.refused += count) },
    () => this.isBacklogged,
  );

  /** Returns the connection's state after the sends. */
  read(connection: Connection, sends: number, { timeoutMs = 3000, refused = 0 } = {}): string {
    this.backpressure.throttle.onRefused(refused);
    for (let inFlight = 1; inFlight <= sends; inFlight++)
      this.backpressure.onSend(connection, { timeoutMs, inFlight });
    return connection.state;
  }

  startThrottle(): void {
    const stale = new Connection();
    this.read(stale, 8);
    this.wait(1600);
    this.read(stale, 1);
  }

  /** Fills the connection's window once per 100 ms, and returns the last limit. */
  overload(connection: Connection, ms: number): number {
    let window = 16;
    for (let n = 0; n < ms; n += 100) {
      this.read(connection, Number.isFinite(connection.window) ? connection.window : 2 * window + 16, {
        refused: 500,
      });
      ({ window } = connection);
      this.wait(100);
    }
    return window;
  }

  wait(ms: number): void {
    for (let n = 0; n < ms; n++) this.clock.advance(1);
  }
}

test('only a broker that is short of CPU pauses connections, and only the busy ones', (t) => {
  const broker = new Broker();
  const quiet = new Connection();
  for (let n = 0; n < 100; n++) {
    t.is(broker.read(quiet, 1), 'reading');
    broker.wait(50);
  }
  t.is(broker.read(new Connection(), 8), 'paused');
  broker.isBacklogged = false;
  t.is(broker.read(new Connection(), 1000), 'reading');
});

test('paused connections resume in turn, even if the backlog never ends', (t) => {
  const broker = new Broker();
  const connections = [new Connection(), new Connection()];
  const states = (): string[] => connections.map(({ state }) => state);
  for (const connection of connections) broker.read(connection, 8);
  broker.wait(900);
  t.deepEqual(states(), ['paused', 'paused']);
  broker.wait(200);
  t.deepEqual(states(), ['reading', 'paused']);
  broker.isBacklogged = false;
  broker.wait(10);
  t.deepEqual(states(), ['reading', 'reading']);
});

test('the throttle starts only if the sends of a connection have waited unread for half of their timeout', (t) => {
  const broker = new Broker();
  const [stale, patient, current] = [new Connection(), new Connection(), new Connection()];
  for (const connection of [stale, patient, current]) broker.read(connection, 8);
  current.acknowledge();
  broker.isBacklogged = false;
  broker.wait(1600);
  broker.read(patient, 100, { timeoutMs: 10_000 });
  broker.read(current, 100);
  t.deepEqual([patient.window, current.window], [Infinity, Infinity]);
  broker.read(stale, 100);
  t.is(stale.window, 16);
});

test('the throttle limits only busy connections, and lifts a limit after an eighth of the timeout', (t) => {
  const broker = new Broker();
  broker.startThrottle();
  const [quiet, busy, patient] = [new Connection(), new Connection(), new Connection()];
  const limited = (): boolean[] => [quiet, busy, patient].map(({ window }) => Number.isFinite(window));
  broker.read(quiet, 15);
  t.is(broker.read(busy, 16), 'reading');
  broker.read(patient, 16, { timeoutMs: 10_000 });
  broker.wait(300);
  t.deepEqual(limited(), [false, true, true]);
  broker.wait(200);
  t.deepEqual(limited(), [false, false, true]);
});

test('the window shrinks while the broker is backlogged, and grows afterwards', (t) => {
  const broker = new Broker();
  broker.startThrottle();
  const busy = new Connection();
  t.is(broker.overload(busy, 5000), 4);
  broker.isBacklogged = false;
  t.true(broker.overload(busy, 3000) > 32);
});

test('the throttle counts the refusals, and ends when they do', (t) => {
  const broker = new Broker();
  broker.startThrottle();
  const [busy, patient] = [new Connection(), new Connection()];
  broker.read(patient, 16, { timeoutMs: Infinity });
  broker.read(busy, 1, { refused: 1000 });
  broker.wait(7000);
  t.deepEqual([broker.refused, patient.window], [1000, 4]);
  broker.wait(1100);
  t.is(patient.window, Infinity);
  t.is(broker.read(busy, 8), 'paused');
});

test('the throttle limits a new connection at once, but not to the window of the busy ones', (t) => {
  const broker = new Broker();
  const [before, during] = [new Connection(), new Connection()];
  broker.backpressure.throttle.onConnect(before);
  broker.startThrottle();
  broker.overload(new Connection(), 5000);
  broker.backpressure.throttle.onConnect(during);
  broker.wait(200);
  t.deepEqual([before.window, during.window], [Infinity, 16]);
  broker.read(during, 16);
  t.is(during.window, 4);
});

test('a client that freezes while it is paused does not start the throttle after the backlog has ended', (t) => {
  const broker = new Broker();
  const frozen = new Connection();
  broker.read(frozen, 8);
  broker.isBacklogged = false;
  broker.wait(5000);
  broker.read(frozen, 100);
  t.is(frozen.window, Infinity);
});
