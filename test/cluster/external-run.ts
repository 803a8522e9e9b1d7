/**
 * Runs the SDK, the official client and a classic client against one address. Each client sends until the parent's second message
 * and a little longer, and then consumes until it has received every message whose send was acknowledged.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { pullMessages } from '../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../src/classic-client/requests/routes.ts';
import { connect } from '../../src/client/index.ts';
import { endWith, notifyParent, quiet } from '../support/official/program.ts';

export interface ExternalRun {
  readonly address: string;
  readonly ca: string;
  readonly credentials: { readonly accessKey: string; readonly secretKey: string };
}

interface Result {
  readonly acknowledged: number;
  readonly failed: number;
  readonly lost: readonly string[];
}

/** `sending`: every client has stored messages. `done`: the results by client. */
export type ExternalReport =
  { readonly kind: 'sending' } | { readonly kind: 'done'; readonly results: Record<string, Result> };

interface Client {
  send(body: Buffer): Promise<unknown>;
  /** Reports each message before it acknowledges the message, because an ack may take effect although its response is lost. */
  receive(onMessage: (body: Buffer) => void): Promise<void>;
}

/** The number of sends that must succeed before the failover, and again after it. */
const sendsMin = 20;
const consumeMaxMs = 90_000;

async function sdk({ address, ca, credentials }: ExternalRun): Promise<Client> {
  const flotilla = await connect({ addresses: address, tls: { ca }, credentials, timeoutMs: 60_000 });
  for (const name of ['sdk', 'official', 'classic'])
    await flotilla.admin.createTopic({ name, queues: 1 }, { timeoutMs: 60_000 });
  const consumer = flotilla.consumer('sdk', { group: 'sdk' });
  return {
    send: (body) => flotilla.send('sdk', body),
    async receive(onMessage) {
      const messages = await consumer.receive({ max: 32, waitMs: 1000 });
      for (const { value } of messages) onMessage(value);
      await Promise.all(messages.map((message) => message.ack()));
    },
  };
}

async function official({ address, credentials }: ExternalRun): Promise<Client> {
  const sessionCredentials = { accessKey: credentials.accessKey, accessSecret: credentials.secretKey };
  const common = { endpoints: address, namespace: '', sslEnabled: true, sessionCredentials, logger: quiet };
  const producer = new Producer({ ...common, topics: ['official'] });
  const subscriptions = new Map([['official', '*']]);
  const consumer = new SimpleConsumer({ ...common, consumerGroup: 'g', subscriptions, awaitDuration: 1000 });
  await Promise.all([producer.startup(), consumer.startup()]);
  return {
    send: (body) => producer.send({ topic: 'official', body }),
    async receive(onMessage) {
      const messages = await consumer.receive(32, 10_000);
      for (const { body } of messages) onMessage(body);
      await Promise.all(messages.map((message) => consumer.ack(message)));
    },
  };
}

async function classic({ address, ca, credentials }: ExternalRun): Promise<Client> {
  const client = new ClassicClient({ nameServers: [address], tls: { ca }, credentials, timeoutMs: 15_000 });
  const route = await client.callNameServer(getRoute('classic'));
  const master = route?.brokerDatas[0]?.brokerAddrs.get(0) ?? '';
  const queue = { topic: 'classic', queueId: 0, producerGroup: 'p' };
  let offset = 0;
  return {
    send: (body) => client.call(master, sendMessage(queue, { body })),
    async receive(onMessage) {
      const pulled = await client.call(master, pullMessages('classic', queue, { offset, waitMs: 1000 }));
      offset = pulled.nextOffset;
      for (const { body } of pulled.messages) onMessage(body);
    },
  };
}

/** Sends and consumes at the same time. A failed call is not a loss, so the client continues. */
async function exercise(client: Client, onSending: () => void, failover: Promise<unknown>): Promise<Result> {
  const [acknowledged, received] = [new Set<string>(), new Set<string>()];
  const lost = (): string[] => [...acknowledged].filter((body) => !received.has(body));
  let [target, untilMs, failed] = [Infinity, Infinity, 0];
  void failover.then(() => (target = acknowledged.size + sendsMin));
  const send = async (): Promise<void> => {
    for (let n = 0; acknowledged.size < target; n++) {
      await client.send(Buffer.from(String(n))).then(
        () => acknowledged.add(String(n)),
        () => failed++,
      );
      if (acknowledged.size >= sendsMin) onSending();
      await sleep(20);
    }
    untilMs = performance.now() + consumeMaxMs;
  };
  const isConsuming = (): boolean =>
    untilMs === Infinity || (lost().length > 0 && performance.now() < untilMs);
  const consume = async (): Promise<void> => {
    while (isConsuming()) await client.receive((body) => received.add(String(body))).catch(() => sleep(100));
  };
  await Promise.all([send(), consume()]);
  return { acknowledged: acknowledged.size, failed, lost: lost() };
}

async function run(task: ExternalRun): Promise<void> {
  const failover = once(process, 'message');
  const clients = { sdk: await sdk(task), official: await official(task), classic: await classic(task) };
  const report = (message: ExternalReport): void => notifyParent(message);
  const starting = new Set(Object.keys(clients));
  const results = Object.entries(clients).map(async ([name, client]) => {
    const onSending = (): void => {
      if (starting.delete(name) && starting.size === 0) report({ kind: 'sending' });
    };
    return [name, await exercise(client, onSending, failover)] as const;
  });
  report({ kind: 'done', results: Object.fromEntries(await Promise.all(results)) });
}

process.once('message', (task: ExternalRun) => endWith(run(task)));
