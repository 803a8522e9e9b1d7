/** Runs the official client in its own process. It sends transactional messages, and ends them itself or in its checker. */
import {
  FilterExpression,
  Producer,
  SimpleConsumer,
  type MessageView,
  type TransactionChecker,
} from 'rocketmq-client-nodejs';
import { quiet, notifyParent, endWith } from '../support/official/program.ts';

export interface TransactionReport {
  /** Body and message id of each received message. */
  readonly received: readonly (readonly [body: string, messageId: string])[];
  /** Bodies that the checker was asked about. */
  readonly checked: readonly string[];
  /** Body and message id of each sent message. */
  readonly sent: readonly (readonly [body: string, messageId: string])[];
}

export interface TransactionRun {
  readonly endpoints: string;
  readonly topic: string;
  /** Bodies that consumers should eventually receive. */
  readonly wanted: readonly string[];
}

const report = (message: TransactionReport): void => notifyParent(message);
/** The client's numeric codes for transaction outcomes. */
const resolution = { unknown: 0, commit: 1, rollback: 2 } as const;
const receiveMs = 60_000;

async function main({ endpoints, topic, wanted }: TransactionRun): Promise<void> {
  const checked: string[] = [];
  const checker: TransactionChecker = {
    check({ body }) {
      const text = body.toString();
      const first = !checked.includes(text);
      checked.push(text);
      if (text.startsWith('unknown') && first) return Promise.resolve(resolution.unknown);
      return Promise.resolve(text.endsWith('commit') ? resolution.commit : resolution.rollback);
    },
  };
  const producer = new Producer({ endpoints, namespace: '', topics: [topic], checker, logger: quiet });
  await producer.startup();
  const sent: [string, string][] = [];
  const begin = async (text: string): Promise<ReturnType<Producer['beginTransaction']>> => {
    const transaction = producer.beginTransaction();
    const message = { topic, tag: 'pay', keys: [text], body: Buffer.from(text) };
    const { messageId } = await producer.send(message, transaction);
    sent.push([text, messageId]);
    return transaction;
  };
  await (await begin('commit')).commit();
  await (await begin('rollback')).rollback();
  for (const text of ['checked commit', 'checked rollback', 'unknown first, commit']) await begin(text);
  for (let i = 0; i < 6; i++) await begin(`part ${i} ${i % 2 === 0 ? 'commit' : 'rollback'}`);

  const consumer = new SimpleConsumer({
    endpoints,
    namespace: '',
    consumerGroup: 'payment-readers',
    subscriptions: new Map([[topic, new FilterExpression('pay', 1)]]),
    awaitDuration: 2000,
    logger: quiet,
  });
  await consumer.startup();
  const received: MessageView[] = [];
  const missing = (): boolean =>
    wanted.some((text) => !received.some(({ body }) => body.toString() === text));
  // Receive once more to check that nothing else arrives.
  for (let last = false, end = Date.now() + receiveMs; !last && Date.now() < end;) {
    last = !missing();
    const some = await consumer.receive(16, 30_000);
    received.push(...some);
    for (const message of some) await consumer.ack(message);
  }
  const got = received.map(({ body, messageId }) => [body.toString(), messageId] as const);
  report({ received: got, checked, sent });
}

process.once('message', (run: TransactionRun) => endWith(main(run)));
