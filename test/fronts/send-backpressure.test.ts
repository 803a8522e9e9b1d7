import test from 'ava';
import { SendBackpressure, type SendConnection } from '../../src/fronts/grpc/send-backpressure.ts';
import { FakeClock } from '../support/fake-clock.ts';

class Connection implements SendConnection {
  state = 'reading';
  acknowledge = (): void => undefined;

  pause(): void {
    this.state = 'paused';
  }
  resume(): void {
    this.state = 'reading';
  }
  close(): void {
    this.state = 'closed';
  }
  ping(onAcknowledged: () => void): void {
    this.acknowledge = onAcknowledged;
  }
}

class Broker {
  readonly clock = new FakeClock();
  isBacklogged = true;
  readonly #backpressure = new SendBackpressure(this.clock, () => this.isBacklogged);

  /** Returns the connection's state after the sends. */
  read(connection: Connection, sends: number, timeoutMs = 3000): string {
    for (let n = 0; n < sends; n++) this.#backpressure.onSend(connection, timeoutMs);
    return connection.state;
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

test('a connection is closed only if its sends have waited unread for half of their timeout', (t) => {
  const broker = new Broker();
  const [stale, patient, current] = [new Connection(), new Connection(), new Connection()];
  for (const connection of [stale, patient, current]) broker.read(connection, 8);
  current.acknowledge();
  broker.isBacklogged = false;
  broker.wait(1600);
  t.is(broker.read(stale, 1), 'closed');
  t.is(broker.read(patient, 1, 10_000), 'reading');
  t.is(broker.read(current, 1), 'reading');
});
