/**
 * Runs the official client on a FIFO topic. It needs its own process because it keeps sockets and timers open after `shutdown`.
 * Sends each message group in order while two push consumers compete, and reports their deliveries to the parent.
 */
import { ConsumeResult, FilterExpression, Producer, PushConsumer } from 'rocketmq-client-nodejs';
import { quiet, notifyParent, endWith } from '../support/official/program.ts';

export interface FifoRun {
  readonly topic: string;
  /** Each address gets one push consumer. */
  readonly receiveFrom: readonly string[];
  readonly sendTo: string;
  readonly messageGroups: number;
  readonly perGroup: number;
}
export type FifoReport =
  | { readonly kind: 'progress'; readonly consumed: number }
  | {
      readonly kind: 'ended';
      readonly lost: number;
      /** Messages that arrived before an earlier message of their message group was handled. */
      readonly overtaken: readonly string[];
      readonly failedOnce: number;
    };

const report = (message: FifoReport): void => notifyParent(message);
const runMs = 120_000;
/** Messages sent and not consumed. */
const aheadMax = 40;

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** What the consumers saw, by message group. */
class Inbox {
  readonly overtaken: string[] = [];
  readonly failed = new Set<string>();
  consumed = 0;
  readonly #handled = new Map<string, Set<number>>();

  /** Each message group has one message that its listener fails the first time. */
  async handle(body: string): Promise<ConsumeResult> {
    const [group = '', text] = body.split(' ');
    const number = Number(text);
    const handled = this.#handled.get(group) ?? new Set();
    this.#handled.set(group, handled);
    for (let earlier = 0; earlier < number; earlier += 1)
      if (!handled.has(earlier)) this.overtaken.push(`${body} before ${earlier}`);
    await pause(1);
    if (number === 3 && !this.failed.has(body)) {
      this.failed.add(body);
      return ConsumeResult.FAILURE;
    }
    if (!handled.has(number)) this.consumed += 1;
    handled.add(number);
    if (this.consumed % 50 === 0) report({ kind: 'progress', consumed: this.consumed });
    return ConsumeResult.SUCCESS;
  }
}

/** Stays a little ahead of the consumers, so that both work all the time. */
async function send(run: FifoRun, inbox: Inbox): Promise<void> {
  const producer = new Producer({ endpoints: run.sendTo, namespace: '', topics: [run.topic], logger: quiet });
  await producer.startup();
  let sent = 0;
  const worker = async (messageGroup: string): Promise<void> => {
    for (let number = 0; number < run.perGroup;) {
      while (sent - inbox.consumed > aheadMax) await pause(5);
      const body = Buffer.from(`${messageGroup} ${number}`);
      // This client pins a message group to one broker and does not retry elsewhere, so the application must retry.
      await producer.send({ topic: run.topic, messageGroup, body }).then(
        () => {
          number += 1;
          sent += 1;
        },
        () => pause(100),
      );
    }
  };
  await Promise.all(Array.from({ length: run.messageGroups }, (_, at) => worker(`group${at}`)));
}

async function main(run: FifoRun): Promise<void> {
  const inbox = new Inbox();
  for (const endpoints of run.receiveFrom) {
    const consumer = new PushConsumer({
      endpoints,
      namespace: '',
      consumerGroup: 'in-order',
      subscriptions: new Map([[run.topic, new FilterExpression('*')]]),
      logger: quiet,
      messageListener: { consume: (message) => inbox.handle(message.body.toString()) },
    });
    await consumer.startup();
  }
  const total = run.messageGroups * run.perGroup;
  const end = performance.now() + runMs;
  await send(run, inbox);
  while (inbox.consumed < total && performance.now() < end) await pause(20);
  const { overtaken, failed, consumed } = inbox;
  report({ kind: 'ended', lost: total - consumed, overtaken, failedOnce: failed.size });
}

process.once('message', (run: FifoRun) => endWith(main(run)));
