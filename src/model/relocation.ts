// A relocation moves whole topics, with their offsets and state, from a broker group that is being decommissioned (the source) to
// another one (the target). Of a multi-group topic, it moves the source's part, whose queues the target inherits.
// See docs/internals/multi-group-design.md.
import { refused, type Refusal } from '../errors/outcome.ts';
import type { DepartedQueue } from './queue-aliases.ts';
import type { TopicConfig } from './topics.ts';

export interface OfferedTopic {
  /** It has a placement only if the offer concerns the source's part of a multi-group topic. */
  readonly config: TopicConfig;
  /** For each queue, the first stored offset, and the first offset that a consumer or the topic's retention still needs. */
  readonly queues: readonly { readonly first: number; readonly needed: number }[];
}

/** Asks the target to keep a hidden copy of exactly these topics. */
export interface RelocationOffer {
  readonly source: string;
  /** The id of the source's history, or 0. A copy of another history may have different messages at the same offsets. */
  readonly history: number;
  /** The attempt for which the source has frozen topics, or ''. */
  readonly attempt: string;
  /** Whether that attempt continues. Otherwise the target starts a new attempt, and can no longer complete an earlier one. */
  readonly continues: boolean;
  readonly topics: readonly OfferedTopic[];
  /** How many steps a continuing attempt has sent, so that the target can refuse a late offer (data format 9). */
  readonly steps?: number | undefined;
}

export interface RelocationPlan {
  /** Whether the target has already activated the topics of the offer's attempt. */
  readonly isActivated: boolean;
  readonly attempt: string;
  /** The maximum size of a step. */
  readonly stepBytes: number;
  /** How far the target leader's clock is ahead of its store time. */
  readonly clockOffsetMs: number;
  /** The accepted topics, with the source's offset at which each queue's copy ends. */
  readonly topics: readonly { readonly name: string; readonly ends: readonly number[] }[];
}

/** The content of one log entry at the target. */
export interface RelocationStep {
  readonly source: string;
  readonly attempt: string;
  /** Counts the attempt's steps from 0. */
  readonly number: number;
  /** Stored messages, packs, delayed messages and half messages. */
  readonly records: readonly Buffer[];
  /** The next part of the encoded state. */
  readonly state: Buffer;
  /** Whether the target activates the topics. */
  readonly isLast: boolean;
  /** The id hashes of copied delayed messages that are no longer pending. The target removes them first (data format 9). */
  readonly dropped?: readonly Buffer[] | undefined;
}

/** The `ReachedLimit` key of a queue whose topic is frozen. */
export const frozenKey = 'move.frozen';
/** The start of the health problem of a long freeze. */
export const freezeProblem = 'a move has frozen';
export const freezeAdvice =
  'check that the target broker group has a leader that the source can reach; the freeze ends once the target responds';

const servedByPrefix = 'the topic is served by broker group ';

/** Redirects a request. It uses an existing code, so that the gateways of older releases retry instead of failing. */
export function servedBy(brokerGroup: string): Refusal {
  return refused('NO_LEADER', servedByPrefix + brokerGroup);
}

/** Returns the broker group that a `servedBy` refusal names, or undefined for any other refusal. */
export function redirectOf({ message }: Refusal): string | undefined {
  return message.startsWith(servedByPrefix) ? message.slice(servedByPrefix.length) : undefined;
}

/** What a retiring broker group hands to a topic's home, so that a stopped reader can still learn how many messages it missed. */
export interface Departure {
  readonly topic: string;
  readonly departed: readonly DepartedQueue[];
}
