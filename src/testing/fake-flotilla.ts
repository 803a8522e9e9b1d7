import { expect, expected, milliseconds } from '../client/arguments/expect.ts';
import { connectWithClock } from '../client/connect/connect.ts';
import type {
  ConnectOptions,
  ErrorCode,
  Flotilla,
  Message,
  NewTopic,
  WithRates,
  Of,
  Telemetry,
} from '../client/index.ts';
import { isErrorCode } from '../errors/codes.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { startFakeBroker } from './fake-broker.ts';

export interface FakeOptions extends Pick<ConnectOptions, 'namespace' | 'hooks' | 'telemetry'> {
  /** Topics to create. A plain name creates a MIXED topic. @default none */
  readonly topics?: readonly (string | WithRates<NewTopic>)[] | undefined;
}

/** A client with its own in-process cluster. Closing the client also stops the cluster. */
export interface FakeFlotilla extends Flotilla {
  /** Returns all messages in the topic, whether or not a consumer has received them, sorted by queue and offset. */
  sent<Out = Buffer>(from: Of<Out>): Promise<readonly Message<Out>[]>;
  /** Makes the next `send`, `sendBatch`, `sendAll`, `request` or `ackAndSend` fail with this code, without storing anything. */
  failNext(code: ErrorCode): void;
  /**
   * Moves the broker's clock forward by `ms` milliseconds. The broker then delivers the delayed messages that have become due,
   * and expires any leases that are not renewed. For later sends, `delayMs` counts from the new time.
   */
  pass(ms: number): void;
}

/**
 * Creates a client with its own broker, for unit tests. The broker is a real one. It runs in a worker thread, so fake timers do
 * not affect it, and it writes to a temporary directory without syncing.
 */
export async function fakeFlotilla({ topics = [], ...options }: FakeOptions = {}): Promise<FakeFlotilla> {
  const { address, wallMs, pass, stop } = await startFakeBroker();
  const failures: ErrorCode[] = [];
  const telemetry = failingCommits(options.telemetry, failures);
  let client: Flotilla | undefined;
  try {
    client = await connectWithClock({ ...options, telemetry, addresses: address }, wallMs);
    for (const topic of topics)
      await client.admin.createTopic(typeof topic === 'string' ? { name: topic } : topic);
  } catch (error) {
    await client?.close();
    await stop();
    throw error;
  }
  const closeClient = client.close.bind(client);
  return Object.assign(failing(client, failures), {
    async sent<Out>(from: Of<Out>) {
      const messages: Message<Out>[] = [];
      for await (const message of client.reader(from)) messages.push(message);
      return messages.toSorted((a, b) => a.queueId - b.queueId || a.offset - b.offset);
    },
    failNext(code: ErrorCode): void {
      expect('code', code, errorCode);
      failures.push(code);
    },
    pass(ms: number): void {
      expect('ms', ms, milliseconds(0));
      pass(ms);
    },
    async close(...limits: Parameters<Flotilla['close']>) {
      await closeClient(...limits);
      await stop();
    },
  });
}

const errorCode = expected('an error code', (value) => typeof value === 'string' && isErrorCode(value));

const sends: ReadonlySet<string | symbol> = new Set(['send', 'sendBatch', 'sendAll', 'request']);

function injected(code: ErrorCode): FlotillaError {
  return new FlotillaError(code, 'failure injected by failNext');
}

/** Wraps the telemetry, which sees every `ackAndSend` call, so that the call fails with the next code in `failures`. */
function failingCommits(inner: Telemetry | undefined, failures: ErrorCode[]): Telemetry {
  return {
    producer: (producer, namespace) => inner?.producer(producer, namespace) ?? producer,
    consumer: (consumer, consumed) => inner?.consumer(consumer, consumed) ?? consumer,
    outputs(outputs) {
      const code = failures.shift();
      if (code !== undefined) throw injected(code);
      return inner?.outputs?.(outputs) ?? outputs;
    },
  };
}

/** Wraps the client so that each send fails with the next code in `failures`, until the list is empty. */
function failing(client: Flotilla, failures: ErrorCode[]): Flotilla {
  return new Proxy(client, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name, target);
      if (typeof member !== 'function') return member;
      return (...call: readonly unknown[]): unknown => {
        const code = sends.has(name) ? failures.shift() : undefined;
        if (code === undefined) return Reflect.apply(member, target, call);
        return Promise.reject(injected(code));
      };
    },
  });
}
