/** The retry and dead-letter topics of RocketMQ. */
import { classicGroupKey } from '../../gateway/classic/names.ts';
import { validated } from '../../gateway/validate/rejected.ts';
import { deadLetterKey, retryKey } from '../../model/resource-key.ts';
import { permissions } from '../../proto/remoting/codes.ts';
import type { MessageQueue } from '../../proto/remoting/fastjson.ts';
import { progressGroup, type Inventory, type SourceTopic } from './inventory.ts';
import { inParallel } from './lists.ts';
import type { Range, SourceCluster } from './source.ts';

export interface FailedTopic extends SourceTopic {
  readonly group: string;
  readonly kind: 'retries' | 'deadLetters';
  /** The key of the Flotilla topic that receives the messages. */
  readonly target: string;
  /** Maps each of the consumer group's POP retry topics to the topic whose messages it holds. */
  readonly origins: ReadonlyMap<string, string>;
}

export interface FailedQueue extends MessageQueue, Range {
  /** The first offset that was not consumed. RocketMQ does not record which dead letters were resent, so all of them count. */
  readonly first: number;
  /** The first offset that has been neither consumed nor forwarded. */
  readonly start: number;
}

/**
 * Returns a consumer group's retry and dead-letter topics. Flotilla has no retry topic for gRPC and POP consumers, so their
 * retries become dead letters.
 */
export function failedTopicsOf(
  { topics, groupsByTopic, groupConfigs }: Inventory,
  group: string,
): FailedTopic[] {
  const key = validated(() => classicGroupKey(group));
  if (key.kind !== 'done') return [];
  const origins = new Map<string, string>();
  for (const [topic, groups] of groupsByTopic)
    for (const name of groups.includes(group) ? [`${group}_${topic}`, `${group}+${topic}`] : [])
      // The same name can be the classic retry topic of another consumer group.
      if (topics.has(`%RETRY%${name}`) && !groupConfigs.some(({ groupName }) => groupName === name))
        origins.set(`%RETRY%${name}`, topic);
  const found = (name: string, kind: FailedTopic['kind'], target: string): FailedTopic[] => {
    const topic = topics.get(name);
    return topic === undefined ? [] : [{ ...topic, group, kind, target, origins }];
  };
  return [
    ...found(`%RETRY%${group}`, 'retries', retryKey(key.value)),
    ...found(`%DLQ%${group}`, 'deadLetters', deadLetterKey(key.value)),
    ...[...origins.keys()].flatMap((name) => found(name, 'retries', deadLetterKey(key.value))),
  ];
}

/** Returns the consumer groups that have a dead-letter topic, but no longer consume any topic. */
export function formerGroups({ topics, groupsByTopic }: Inventory): string[] {
  const active = new Set([...groupsByTopic.values()].flat());
  return [...topics.keys()]
    .flatMap((name) => /^%DLQ%(.+)/.exec(name)?.[1] ?? [])
    .filter((group) => !active.has(group));
}

export async function failedQueues(
  source: SourceCluster,
  { queues, group, kind }: FailedTopic,
): Promise<FailedQueue[]> {
  return inParallel(await source.withRanges(queues), async (queue) => {
    const clamp = (offset = 0): number => Math.min(queue.max, Math.max(queue.min, offset));
    const first = clamp(kind === 'retries' ? await source.offsetOf(group, queue) : 0);
    return { ...queue, first, start: Math.max(first, clamp(await source.offsetOf(progressGroup, queue))) };
  });
}

/** RocketMQ up to 4.9.1 created dead-letter topics write-only, and they keep that permission after an upgrade. */
export function isUnreadable({ configs }: SourceTopic): boolean {
  return [...configs.values()].some(({ perm }) => (perm & permissions.read) === 0);
}
