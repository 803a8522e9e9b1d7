import { createWriteStream } from 'node:fs';
import { format } from 'node:util';
import { setTimeout } from 'node:timers/promises';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { DemoClient, DemoClientOptions } from './client.ts';

/**
 * The following interfaces declare the subset of `rocketmq-client-nodejs` that the demo uses. The package's own types cannot be
 * used, because they import packages that are not installed.
 */
interface ClientMessage {
  readonly messageId: string;
  readonly body: Buffer;
}
interface ClientProducer {
  startup(): Promise<void>;
  shutdown(): Promise<void>;
  send(message: { topic: string; tag?: string; body: Buffer }): Promise<{ readonly messageId: string }>;
}
interface ClientConsumer {
  startup(): Promise<void>;
  shutdown(): Promise<void>;
  receive(maxMessages: number, invisibleMs: number): Promise<readonly ClientMessage[]>;
  ack(message: ClientMessage): Promise<void>;
}
interface ClientLogger {
  info(...args: readonly unknown[]): void;
  warn(...args: readonly unknown[]): void;
  error(...args: readonly unknown[]): void;
  debug(...args: readonly unknown[]): void;
  close(): void;
}
interface ClientOptions {
  readonly endpoints: string;
  readonly namespace: string;
  readonly requestTimeout: number;
  readonly logger: ClientLogger;
}
interface RocketmqClient {
  readonly Producer: new (options: ClientOptions & { topics: readonly string[] }) => ClientProducer;
  readonly SimpleConsumer: new (
    options: ClientOptions & {
      consumerGroup: string;
      subscriptions: ReadonlyMap<string, string>;
      awaitDuration: number;
    },
  ) => ClientConsumer;
}

const PACKAGE = 'rocketmq-client-nodejs';
const AWAIT_MS = 3000;
const REQUEST_TIMEOUT_MS = 5000;
const INVISIBLE_MS = 10_000;
const RECEIVE_BATCH = 32;
const RETRY_PAUSE_MS = 100;
const LEAVE_MS = 1000;

/** Loads the official client, which is an optional dependency. @throws FlotillaError USAGE if it is not installed */
async function loadRocketmqClient(): Promise<RocketmqClient> {
  try {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the package has no types that compile here
    return (await import(PACKAGE)) as RocketmqClient;
  } catch (error) {
    const message = `--client rocketmq needs an optional dependency: install it with npm install ${PACKAGE}`;
    throw new FlotillaError('USAGE', message, { cause: error });
  }
}

/** Starts the unmodified official RocketMQ 5 client. @throws FlotillaError USAGE if it is not installed */
export async function startRocketmqClient(options: DemoClientOptions): Promise<DemoClient> {
  const { Producer, SimpleConsumer } = await loadRocketmqClient();
  const { namesrvAddresses, topic, group, logFile } = options;
  const logger = new ClientLog(logFile);
  const endpoints = namesrvAddresses[0] ?? '';
  const common = { endpoints, namespace: '', requestTimeout: REQUEST_TIMEOUT_MS, logger };
  const producer = new Producer({ ...common, topics: [topic] });
  const subscriptions = new Map([[topic, '*']]);
  const consumers = Array.from(
    { length: options.consumers },
    () => new SimpleConsumer({ ...common, consumerGroup: group, subscriptions, awaitDuration: AWAIT_MS }),
  );
  const clients = [producer, ...consumers];
  for (const client of clients) await client.startup();
  return {
    name: `official ${PACKAGE}`,
    send: (message) => producer.send({ topic, ...message }),
    async consume(onMessage, signal) {
      await Promise.all(consumers.map((consumer) => receive(consumer, onMessage, signal)));
    },
    async [Symbol.asyncDispose]() {
      // `shutdown` rejects if a broker does not respond to the client's termination notice. The client shuts down anyway, so only
      // log the error.
      for (const client of clients) await client.shutdown().catch((error: unknown) => logger.warn(error));
      await logger[Symbol.asyncDispose]();
    },
  };
}

/** Receives and acknowledges messages until the signal is aborted. Ignores errors, because unacknowledged messages are redelivered. */
async function receive(
  consumer: ClientConsumer,
  onMessage: (body: Buffer) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      const messages = await consumer.receive(RECEIVE_BATCH, INVISIBLE_MS);
      for (const message of messages) onMessage(message.body);
      await Promise.allSettled(messages.map((message) => consumer.ack(message)));
    } catch {
      await setTimeout(RETRY_PAUSE_MS);
    }
  }
}

/**
 * Forces the process to exit after one second. Even after its shutdown, the official RocketMQ client may keep reconnecting to
 * dead brokers, and those connection attempts would keep the process alive.
 */
export function leaveSoon(): void {
  globalThis
    .setTimeout(() => {
      // oxlint-disable-next-line unicorn/no-process-exit -- the client keeps sockets open after its shutdown
      process.exit();
    }, LEAVE_MS)
    .unref();
}

/** Writes the official client's log to a file, to keep it out of the demo's output. */
class ClientLog implements AsyncDisposable, ClientLogger {
  readonly #stream;

  constructor(path: string) {
    this.#stream = createWriteStream(path, { flags: 'a' });
    this.#stream.on('error', () => undefined);
  }

  info(...args: readonly unknown[]): void {
    this.#write('INFO', args);
  }
  warn(...args: readonly unknown[]): void {
    this.#write('WARN', args);
  }
  error(...args: readonly unknown[]): void {
    this.#write('ERROR', args);
  }
  /** Debug output is discarded, because the client logs a line for every message. */
  debug(): void {}
  /**
   * Does nothing, because the producer and the consumers share this logger. Each client calls `close` when it shuts down, but the
   * other clients may still need to log.
   */
  close(): void {}

  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#stream.end(resolve);
    });
  }

  #write(level: string, args: readonly unknown[]): void {
    this.#stream.write(`${new Date().toISOString()} ${level} ${format(...args)}\n`);
  }
}
