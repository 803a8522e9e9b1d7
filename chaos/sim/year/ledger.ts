import { defaultDeadLetterRetentionMs } from '../../../src/model/groups.ts';
import { groupOfDeadLetters } from '../../../src/model/resource-key.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import { hourMs, maxAgeMs } from './plan.ts';

/** Faults set a wall clock wrong by less than this, which shifts the store times of messages. */
const clockErrorMs = 3 * hourMs;

export interface SentMessage {
  readonly id: string;
  readonly queueId: number;
  readonly offset: number;
  readonly bytes: number;
  readonly sentMs: number;
  /** When the message's JMS time to live ends. */
  readonly expiresMs: number;
  /** The consumer groups that have not received the message. */
  readonly unreadBy: Set<string>;
}

export type TopicSettings = Pick<TopicConfig, 'name'> & Partial<TopicConfig>;

/** What the clients know about a topic. It derives the broker's promises from their requests alone, without the broker's policy. */
export class TopicLedger {
  readonly config: TopicConfig;
  readonly groups = new Set<string>();
  /** The acknowledged messages that the broker has not deleted yet. */
  readonly #messages = new Map<string, SentMessage>();

  constructor(settings: TopicSettings) {
    this.config = { type: 'NORMAL', queues: 1, permission: 'READ_WRITE', ...settings };
  }

  get name(): string {
    return this.config.name;
  }

  get messages(): readonly SentMessage[] {
    return [...this.#messages.values()];
  }

  at(queueId: number, offset: number): SentMessage | undefined {
    return this.#messages.get(`${queueId}/${offset}`);
  }

  add(message: Omit<SentMessage, 'unreadBy'>): void {
    this.#messages.set(`${message.queueId}/${message.offset}`, {
      unreadBy: new Set(this.groups),
      ...message,
    });
  }

  remove({ queueId, offset }: SentMessage): void {
    this.#messages.delete(`${queueId}/${offset}`);
  }

  removeGroup(group: string): void {
    this.groups.delete(group);
    for (const { unreadBy } of this.#messages.values()) unreadBy.delete(group);
  }

  /** Returns why the message must be readable at this time, or undefined if the broker may delete it. */
  promiseFor({ sentMs, expiresMs, unreadBy }: SentMessage, nowMs: number): string | undefined {
    const { retentionMs, unconsumed, backlogPolicy } = this.config;
    const latestMs = nowMs + clockErrorMs;
    if (latestMs - sentMs < (retentionMs ?? this.#defaultRetentionMs)) return 'its retention has not ended';
    if (unconsumed === 'drop' || backlogPolicy === 'drop-oldest' || latestMs >= expiresMs) return undefined;
    const [group] = unreadBy;
    return group === undefined ? undefined : `${group} has not consumed it`;
  }

  /** Returns how many discards the broker must report if it deletes the message. */
  discardsFor({ unreadBy }: SentMessage): number {
    return this.groups.size === 0 ? 1 : unreadBy.size;
  }

  /** The workload keeps its topics without a consumer small, so disk pressure must not shorten their retention. */
  get #defaultRetentionMs(): number {
    if (groupOfDeadLetters(this.name) !== undefined) return defaultDeadLetterRetentionMs;
    return this.groups.size === 0 ? maxAgeMs : 0;
  }
}
