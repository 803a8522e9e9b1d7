/**
 * Runs the official client. It needs its own process because it keeps sockets and timers open after `shutdown`. Sends messages,
 * reports progress to the parent, receives on request, and reports what it received.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ConsumeResult,
  FilterExpression,
  Producer,
  PushConsumer,
  SimpleConsumer,
} from 'rocketmq-client-nodejs';
import { quiet, notifyParent, endWith } from '../support/official/program.ts';

export interface ClientRun {
  readonly topic: string;
  readonly sendTo: string;
  readonly receiveFrom: string;
  readonly consumer: 'simple' | 'push';
  /** The maximum number of messages. The parent can end the sending earlier with `stop`. */
  readonly total: number;
  /** How long a worker pauses after each send. @default 0 */
  readonly pauseMs?: number;
  readonly filter: { readonly kind: 'tag' | 'sql'; readonly expression: string };
  /** Bodies that the filter lets through: the source of a regular expression. */
  readonly wanted: string;
}
export type ClientRunReport =
  | { readonly kind: 'progress'; readonly acknowledged: number }
  | {
      readonly kind: 'sent';
      readonly acknowledged: number;
      readonly errors: readonly string[];
      readonly slowestMs: number;
    }
  | {
      readonly kind: 'received';
      readonly lost: number;
      readonly duplicates: number;
      readonly foreign: number;
    };

const report = (message: ClientRunReport): void => notifyParent(message);
const inFlight = 64;
const receiveMs = 60_000;
const tags = ['a', 'b', 'c'];

async function send(run: ClientRun): Promise<Set<string>> {
  const producer = new Producer({ endpoints: run.sendTo, namespace: '', topics: [run.topic], logger: quiet });
  await producer.startup();
  const acknowledged = new Set<string>();
  const errors: string[] = [];
  let next = 0;
  let slowestMs = 0;
  const stop = new AbortController();
  process.on('message', (message) => {
    if (message === 'stop') stop.abort();
  });
  const worker = async (): Promise<void> => {
    for (let i = next++; i < run.total && !stop.signal.aborted; i = next++) {
      const tag = tags[i % tags.length] ?? 'a';
      const began = performance.now();
      try {
        await producer.send({
          topic: run.topic,
          tag,
          keys: [`key-${i}`],
          properties: new Map([['n', String(i)]]),
          body: Buffer.from(`${tag} ${i}`),
        });
        acknowledged.add(`${tag} ${i}`);
        if (acknowledged.size % 500 === 0) report({ kind: 'progress', acknowledged: acknowledged.size });
      } catch (error) {
        errors.push(String(error));
      }
      slowestMs = Math.max(slowestMs, performance.now() - began);
      if (run.pauseMs !== undefined) await sleep(run.pauseMs);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, worker));
  report({ kind: 'sent', acknowledged: acknowledged.size, errors, slowestMs });
  return acknowledged;
}

function subscriptionOf({ topic, filter }: ClientRun): Map<string, FilterExpression> {
  return new Map([[topic, new FilterExpression(filter.expression, filter.kind === 'sql' ? 2 : 1)]]);
}

/** Counts every body; resolves when all `expected` came, or after the deadline. */
class Inbox {
  readonly seen = new Map<string, number>();
  readonly missing: Set<string>;
  readonly #deadline = performance.now() + receiveMs;

  constructor(expected: ReadonlySet<string>) {
    this.missing = new Set(expected);
  }
  take(body: string): void {
    this.seen.set(body, (this.seen.get(body) ?? 0) + 1);
    this.missing.delete(body);
  }
  get open(): boolean {
    return this.missing.size > 0 && performance.now() < this.#deadline;
  }
}

async function pull(run: ClientRun, inbox: Inbox): Promise<void> {
  const consumer = new SimpleConsumer({
    endpoints: run.receiveFrom,
    namespace: '',
    consumerGroup: 'simple-readers',
    subscriptions: subscriptionOf(run),
    awaitDuration: 2000,
    logger: quiet,
  });
  await consumer.startup();
  const worker = async (): Promise<void> => {
    while (inbox.open) {
      // After its broker restarts, this client reports the broken connection, so the caller must retry.
      const messages = await consumer.receive(32, 30_000).catch(() => []);
      for (const message of messages) inbox.take(message.body.toString());
      await Promise.allSettled(messages.map(async (message) => consumer.ack(message)));
    }
  };
  await Promise.all(Array.from({ length: 8 }, worker));
}

async function listen(run: ClientRun, inbox: Inbox): Promise<void> {
  const consumer = new PushConsumer({
    endpoints: run.receiveFrom,
    namespace: '',
    consumerGroup: 'push-readers',
    subscriptions: subscriptionOf(run),
    logger: quiet,
    messageListener: {
      async consume(message) {
        inbox.take(message.body.toString());
        return Promise.resolve(ConsumeResult.SUCCESS);
      },
    },
  });
  await consumer.startup();
  while (inbox.open) await sleep(20);
}

async function main(run: ClientRun): Promise<void> {
  const acknowledged = await send(run);
  await new Promise((resolve) => process.once('message', resolve));
  const pattern = new RegExp(run.wanted);
  const wanted = (body: string): boolean => pattern.test(body);
  const inbox = new Inbox(new Set([...acknowledged].filter(wanted)));
  await (run.consumer === 'simple' ? pull(run, inbox) : listen(run, inbox));
  let duplicates = 0;
  let foreign = 0;
  for (const [body, count] of inbox.seen) {
    duplicates += count - 1;
    if (!wanted(body)) foreign++;
  }
  report({ kind: 'received', lost: inbox.missing.size, duplicates, foreign });
}

process.once('message', (run: ClientRun) => endWith(main(run)));
