import type { Clock } from '../../runtime/clock.ts';
import type { SiblingCall, Siblings } from '../siblings.ts';

/**
 * How long the gateway remembers that a consumer group requested a topic that did not exist. The official RocketMQ clients retry
 * a missing topic every 30 s, which renews the entry.
 */
const rememberedMs = 120_000;
const entriesMax = 10_000;
/** The broker's other processes learn of a renewed entry at most once in this interval. */
const shareEveryMs = 10_000;

type Entries = readonly (readonly [key: string, remainingMs: number])[];

const earlyCall: SiblingCall<[key: string], void> = { name: 'earlyConsumer' };
const allEarlyCall: SiblingCall<[Entries], void> = { name: 'earlyConsumers' };

interface Consumed {
  readonly group: string;
  readonly topic: string;
}

/**
 * Remembers the consumer groups that recently requested a topic from this server before the topic existed. These consumer groups
 * receive the topic from its first message, even if they are configured to start at the latest message.
 */
export class EarlyConsumers {
  readonly #clock: Clock;
  readonly #siblings: Siblings;
  /** The monotonic expiry time of each entry, earliest first. The key consists of the consumer group and the topic. */
  readonly #untilMs = new Map<string, number>();

  constructor(clock: Clock, siblings: Siblings) {
    this.#clock = clock;
    this.#siblings = siblings;
    siblings.serve(earlyCall, (key) => this.#remember(key));
    siblings.serve(allEarlyCall, (entries) => {
      for (const [key, remainingMs] of entries) this.#remember(key, remainingMs);
    });
    siblings.tellNewWorkers(allEarlyCall, (): [Entries] => [
      [...this.#untilMs].map(([key, untilMs]) => [key, untilMs - clock.monotonicMs()] as const),
    ]);
  }

  note(consumed: Consumed): void {
    const key = keyOf(consumed);
    const interval = (): number => Math.floor((this.#untilMs.get(key) ?? -Infinity) / shareEveryMs);
    const before = interval();
    this.#remember(key);
    if (interval() !== before) this.#siblings.tell(earlyCall, key);
  }

  #remember(key: string, forMs = rememberedMs): void {
    this.#untilMs.delete(key);
    this.#untilMs.set(key, this.#clock.monotonicMs() + forMs);
    for (const [oldest, untilMs] of this.#untilMs) {
      if (this.#untilMs.size <= entriesMax && untilMs > this.#clock.monotonicMs()) return;
      this.#untilMs.delete(oldest);
    }
  }

  /** Returns the request, with `isEarly` set if its consumer group requested the topic before the topic existed. */
  marked<Request extends Consumed>(request: Request): Request & { readonly isEarly?: boolean } {
    const untilMs = this.#untilMs.size === 0 ? undefined : this.#untilMs.get(keyOf(request));
    return untilMs !== undefined && untilMs > this.#clock.monotonicMs()
      ? { ...request, isEarly: true }
      : request;
  }
}

function keyOf({ group, topic }: Consumed): string {
  return `${group} ${topic}`;
}
