/** Runs the official client in a separate process, because it keeps sockets and timers open after `shutdown`. */
import {
  ConsumeResult,
  FilterExpression,
  Producer,
  PushConsumer,
  SimpleConsumer,
  type MessageView,
} from 'rocketmq-client-nodejs';
import type {
  OfficialCall,
  OfficialCalls,
  OfficialReport,
  OfficialRequest,
  Seen,
  OfficialSubscription,
} from './calls.ts';
import { quiet, notifyParent } from './program.ts';

interface Client {
  startup(): Promise<void>;
  shutdown(): Promise<void>;
}

/** The clients in creation order, indexed by client number. */
const clients: Client[] = [];
/** The received messages, indexed by token. */
const views: MessageView[] = [];

const report = (message: OfficialReport): void => notifyParent(message);

async function started(client: Client): Promise<number> {
  const number = clients.push(client) - 1;
  await client.startup();
  return number;
}

function clientOf<T extends Client>(kind: abstract new (...args: never[]) => T, number: number): T {
  const client = clients[number];
  if (!(client instanceof kind)) throw new TypeError(`client ${number} is no ${kind.name}`);
  return client;
}

function viewOf(token: number): MessageView {
  const view = views[token];
  if (view === undefined) throw new TypeError(`no message ${token}`);
  return view;
}

function seenOf(view: MessageView): Seen {
  return {
    token: views.push(view) - 1,
    messageId: view.messageId,
    topic: view.topic,
    body: view.body,
    tag: view.tag,
    keys: view.keys,
    properties: view.properties,
    messageGroup: view.messageGroup,
    attempt: view.deliveryAttempt,
    dueMs: view.deliveryTimestamp?.getTime(),
    corrupted: view.corrupted,
    atMs: Date.now(),
  };
}

function subscriptionsOf(subscriptions: readonly OfficialSubscription[]): Map<string, FilterExpression> {
  return new Map(
    subscriptions.map(({ topic, expression = '*', kind }) => [
      topic,
      new FilterExpression(expression, kind === 'sql' ? 2 : 1),
    ]),
  );
}

const common = { namespace: '', logger: quiet };

type Calls = { [K in OfficialCall]: (args: OfficialCalls[K][0]) => Promise<OfficialCalls[K][1]> };
const calls: Calls = {
  producer: (options) => started(new Producer({ ...common, ...options })),
  async send({ client, message }) {
    // Buffers arrive from the parent process as plain byte arrays.
    const sent = await clientOf(Producer, client).send({ ...message, body: Buffer.from(message.body) });
    return { messageId: sent.messageId, offset: sent.offset, recallHandle: sent.recallHandle };
  },
  recall: async ({ client, topic, recallHandle }) =>
    (await clientOf(Producer, client).recallMessage(topic, recallHandle)).messageId,
  simple: ({ endpoints, group, subscriptions, awaitMs }) =>
    started(
      new SimpleConsumer({
        ...common,
        endpoints,
        consumerGroup: group,
        subscriptions: subscriptionsOf(subscriptions),
        awaitDuration: awaitMs,
      }),
    ),
  receive: async ({ client, max, invisibleMs }) =>
    (await clientOf(SimpleConsumer, client).receive(max, invisibleMs)).map(seenOf),
  async ack({ client, token }) {
    await clientOf(SimpleConsumer, client).ack(viewOf(token));
    return undefined;
  },
  async change({ client, token, invisibleMs }) {
    await clientOf(SimpleConsumer, client).changeInvisibleDuration(viewOf(token), invisibleMs);
    return undefined;
  },
  push: ({ endpoints, group, subscriptions, fails = false }) => {
    const number = clients.length;
    return started(
      new PushConsumer({
        ...common,
        endpoints,
        consumerGroup: group,
        subscriptions: subscriptionsOf(subscriptions),
        messageListener: {
          consume(view) {
            report({ kind: 'consumed', client: number, seen: seenOf(view) });
            return Promise.resolve(fails ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS);
          },
        },
      }),
    );
  },
  async shutdown({ client }) {
    await clients[client]?.shutdown();
    return undefined;
  },
};

function call<K extends OfficialCall>(name: K, args: OfficialCalls[K][0]): Promise<OfficialCalls[K][1]> {
  return calls[name](args);
}

/** Formats an error with its chain of causes. */
function describe(error: unknown): string {
  const parts: string[] = [];
  for (let at = error; at instanceof Error; at = at.cause) parts.push(`${at.name}: ${at.message}`);
  return parts.length === 0 ? String(error) : parts.join('; ');
}

if (process.send !== undefined) {
  process.on('message', ({ id, call: name, args }: OfficialRequest) => {
    // Runs inside a promise, because the client's constructors can also throw.
    Promise.resolve()
      .then(() => call(name, args))
      .then(
        (value) => report({ kind: 'result', id, value }),
        (error: unknown) => report({ kind: 'fault', id, fault: describe(error) }),
      );
  });
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
}
