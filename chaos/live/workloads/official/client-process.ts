/**
 * Runs the unmodified official client in a separate process, because it keeps sockets and timers open after `shutdown`, and an
 * error on an abandoned stream terminates the process.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ClientException,
  ConsumeResult,
  FilterExpression,
  Producer,
  PushConsumer,
  SimpleConsumer,
  type MessageView,
} from 'rocketmq-client-nodejs';
import { idBytes } from '../../../client/messages.ts';
import type {
  CallName,
  Calls,
  ConsumerSetup,
  ClientDelivery,
  ClientReport,
  ClientRequest,
  ClientSetup,
} from './calls.ts';

const bodyBytes = 256;
const batchSize = 32;
const pollMs = 2_000;
/** Startup timeout. A client that receives no settings from its server would wait indefinitely. */
const startupMs = 20_000;
const startAgainMs = 500;
const commit = 1;

const ignore = (): void => undefined;
const common = {
  namespace: '',
  logger: { info: ignore, warn: ignore, error: ignore, debug: ignore, close: ignore },
};

function report(message: ClientReport): void {
  process.send?.(message);
}

function deliveryOf({ body, offset, corrupted }: MessageView): ClientDelivery {
  const value = body.toString('latin1', 0, idBytes);
  return { value: corrupted ? `${value}!corrupted` : value, offset: offset ?? -1 };
}

type Transaction = ReturnType<Producer['beginTransaction']>;

class Clients {
  /** The producers that have started. */
  readonly #producers: Producer[] = [];
  /** Simple consumers by their index in the setup. */
  readonly #consumers = new Map<number, SimpleConsumer>();
  /** Open transactions by value. */
  readonly #transactions = new Map<string, Transaction>();
  /** What each simple consumer received last, by value. */
  readonly #received = new Map<number, ReadonlyMap<string, MessageView>>();

  /** Resolves when the first producer has started. */
  async startup({ endpoints, firstTopic, consumers }: ClientSetup): Promise<void> {
    for (const [number, setup] of consumers.entries()) {
      void started(() => consumerOf(setup, number)).then((consumer) => {
        if (consumer instanceof SimpleConsumer) this.#consumers.set(number, consumer);
      });
    }
    const producers = endpoints.map(async (address) => {
      this.#producers.push(await started(() => this.#producer(address, firstTopic)));
    });
    await Promise.race(producers);
  }

  readonly calls: { [K in CallName]: (args: Calls[K][0]) => Promise<Calls[K][1]> } = {
    send: async ({ producer: number, message }) => {
      const producer = this.#producers[number % this.#producers.length];
      if (producer === undefined) throw new TypeError('no producer is running');
      const { topic, value, messageGroup, deliveryMs, half } = message;
      const options = {
        topic,
        body: Buffer.from(value.padEnd(bodyBytes, ' flotilla')),
        ...(messageGroup === undefined ? {} : { messageGroup }),
        ...(deliveryMs === undefined ? {} : { deliveryTimestamp: new Date(deliveryMs) }),
      };
      const transaction = half === true ? producer.beginTransaction() : undefined;
      const { offset, endpoints } = await producer.send(options, transaction);
      if (transaction !== undefined) this.#transactions.set(value, transaction);
      return { offset, endpoints: endpoints.facade };
    },
    end: async ({ value, resolution }) => {
      const transaction = this.#transactions.get(value);
      if (transaction === undefined) throw new TypeError(`no transaction of ${value}`);
      await transaction[resolution]();
      this.#transactions.delete(value);
      return null;
    },
    receive: async ({ consumer: number, invisibleMs }) => {
      const consumer = this.#consumers.get(number);
      if (consumer === undefined) throw new TypeError(`consumer ${number} is not running`);
      const views = await consumer.receive(batchSize, invisibleMs);
      const deliveries = views.map(deliveryOf);
      this.#received.set(number, new Map(views.map((view, at) => [deliveries[at]?.value ?? '', view])));
      return deliveries;
    },
    ack: async ({ consumer: number, value }) => {
      const consumer = this.#consumers.get(number);
      const view = this.#received.get(number)?.get(value);
      if (consumer === undefined || view === undefined)
        throw new TypeError(`consumer ${number} does not hold ${value}`);
      await consumer.ack(view);
      return null;
    },
  };

  #producer(endpoints: string, topic: string): Producer {
    const checker = {
      check: (view: MessageView): Promise<number> => {
        const { value } = deliveryOf(view);
        this.#transactions.delete(value);
        report({ kind: 'checked', value });
        return Promise.resolve(commit);
      },
    };
    return new Producer({ ...common, endpoints, topics: [topic], checker });
  }
}

function consumerOf(
  { kind, endpoints, group, topic }: ConsumerSetup,
  number: number,
): SimpleConsumer | PushConsumer {
  const subscriptions = new Map([[topic, new FilterExpression('*')]]);
  const options = { ...common, endpoints, consumerGroup: group, subscriptions };
  if (kind === 'simple') return new SimpleConsumer({ ...options, awaitDuration: pollMs });
  return new PushConsumer({
    ...options,
    messageListener: {
      consume: (view) => {
        report({ kind: 'consumed', consumer: number, delivery: deliveryOf(view) });
        return Promise.resolve(ConsumeResult.SUCCESS);
      },
    },
  });
}

/**
 * Creates clients until one starts. If its broker is down, a client fails to start or hangs. Such a client is not shut down,
 * because a consumer that is shut down during startup may still start, and then drops the messages that it receives.
 */
async function started<T extends Producer | SimpleConsumer | PushConsumer>(make: () => T): Promise<T> {
  for (;;) {
    const client = make();
    const isRunning = await Promise.race([
      client.startup().then(
        () => true,
        () => false,
      ),
      sleep(startupMs, false),
    ]);
    if (isRunning) return client;
    await sleep(startAgainMs);
  }
}

async function respond<K extends CallName>(
  clients: Clients,
  { id, call, args }: { id: number; call: K; args: Calls[K][0] },
): Promise<void> {
  try {
    report({ kind: 'result', id, value: await clients.calls[call](args) });
  } catch (error) {
    const code = error instanceof ClientException ? error.code : 0;
    report({ kind: 'fault', id, code, text: error instanceof Error ? error.message : String(error) });
  }
}

if (process.send !== undefined) {
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.once('message', (setup: ClientSetup) => {
    const clients = new Clients();
    process.on('message', (request: ClientRequest) => void respond(clients, request));
    void clients.startup(setup).then(() => report({ kind: 'ready' }));
  });
}
