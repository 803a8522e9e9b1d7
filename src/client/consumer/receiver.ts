import { randomUUID } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { refused, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { isUnavailable } from '../../errors/retry-policy.ts';
import type { DeliveredRun } from '../../proto/consume/responses.ts';
import type { Session } from '../wire/session.ts';
import { receiveMessages } from '../wire/consume/consume-calls.ts';
import { receiveMax } from '../wire/messaging-calls.ts';
import type { AttemptLimits } from '../wire/cluster-connection.ts';
import { defaultTimeoutMs, retry } from '../wire/retry.ts';
import type { ConsumerOptions, ReceiveOptions } from './consumer.ts';
import type { Delivery } from './prefetch/delivery.ts';
import type { HeldMessage } from './prefetch/held-message.ts';
import type { Prefetcher } from './prefetch/prefetcher.ts';
import type { TopicSubscription } from './subscription.ts';
import { Unreadable } from './unreadable.ts';

/**
 * The maximum time for which one long poll waits for messages. The limit is short if the consumer has several topics, because the
 * topics are polled one at a time.
 */
const waitMaxMs = { oneTopic: 10_000, severalTopics: 100 } as const;
const passive = { freeSlots: () => 0, onReady: () => undefined, onFatal: () => undefined } as const;

interface Polled<Out> {
  readonly subscription: TopicSubscription<Out>;
  /** Renews the leases of the received messages, and sends their acks, nacks and rejects. It does not fetch any messages itself. */
  readonly prefetcher: Prefetcher<Out>;
}

/** Implements `Consumer.receive` with ReceiveMessage requests, polling the consumer's topics in turn. */
export class Receiver<Out> {
  readonly #session: Session;
  readonly #unreadable: ConsumerOptions['unreadable'];
  readonly #polled: readonly Polled<Out>[];
  #turn = 0;

  constructor(
    session: Session,
    subscriptions: readonly TopicSubscription<Out>[],
    { unreadable }: ConsumerOptions,
  ) {
    this.#session = session;
    this.#unreadable = unreadable;
    this.#polled = subscriptions.map((subscription) => ({
      subscription,
      prefetcher: subscription.prefetcher(undefined, passive),
    }));
  }

  get prefetchers(): readonly Prefetcher<Out>[] {
    return this.#polled.map(({ prefetcher }) => prefetcher);
  }

  async receive(options: ReceiveOptions): Promise<readonly Delivery<Out>[]> {
    const untilMs = performance.now() + (options.waitMs ?? defaultTimeoutMs);
    do {
      const first = this.#turn % this.#polled.length;
      for (const { subscription, prefetcher } of [
        ...this.#polled.slice(first),
        ...this.#polled.slice(0, first),
      ]) {
        this.#turn += 1;
        const runs = await this.#poll(subscription, untilMs, options);
        if (runs.length > 0) return this.#deliver(prefetcher.takeAll(runs));
      }
    } while (performance.now() < untilMs);
    return [];
  }

  #poll(
    subscription: TopicSubscription<Out>,
    untilMs: number,
    options: ReceiveOptions,
  ): Promise<readonly DeliveredRun[]> {
    const { max = receiveMax, signal, timeoutMs = defaultTimeoutMs } = options;
    const { hooks, identity } = this.#session;
    const remainingMs = (): number => Math.max(0, Math.ceil(untilMs - performance.now()));
    const maximumMs = this.#polled.length === 1 ? waitMaxMs.oneTopic : waitMaxMs.severalTopics;
    const attemptId = randomUUID();
    let lastRefusal: Refusal | undefined;
    const attempt = async (limits: AttemptLimits): Promise<Outcome<readonly DeliveredRun[]>> => {
      const call = {
        batchSize: Math.min(receiveMax, max),
        waitMs: Math.min(maximumMs, remainingMs()),
        attemptId,
      };
      const outcome = await receiveMessages(subscription, call, limits);
      if (outcome.kind === 'done') return outcome;
      if (outcome.kind === 'refused') {
        if (!isUnavailable(outcome.code)) return outcome;
        // Switch to the next address, because another server may be able to reach a leader.
        subscription.cluster.turn(outcome.message);
        if (outcome.code !== 'UNREACHABLE') lastRefusal = outcome;
      }
      // A retry is safe, because the broker redelivers the messages of a lost response. If any server has refused the request,
      // report that refusal, which is more informative than UNREACHABLE.
      return lastRefusal ?? refused('UNREACHABLE', outcome.message);
    };
    return retry(
      attempt,
      { signal, timeoutMs: remainingMs() + timeoutMs },
      { call: 'receive', hooks, identity },
    );
  }

  async #deliver(messages: readonly HeldMessage<Out>[]): Promise<readonly Delivery<Out>[]> {
    const faults: Error[] = [];
    const unreadable = new Unreadable(this.#unreadable, (error) => faults.push(error));
    const deliveries = await Promise.all(messages.map((message) => unreadable.deliver(message)));
    const [fault] = faults;
    if (fault === undefined) return deliveries.filter((delivery) => delivery !== undefined);
    for (const message of messages) {
      message.isStarted = false;
      message.prefetcher.release(message);
    }
    throw fault;
  }
}
