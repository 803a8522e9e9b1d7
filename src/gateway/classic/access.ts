import type { Refusal } from '../../errors/outcome.ts';
import { groupOfRetries } from '../../model/resource-key.ts';
import { authorize, type Rights } from '../access/rights.ts';

/** Returns a refusal unless the caller may read the topic. A retry topic belongs to its consumer group, whose rights apply. */
export function authorizeReading(rights: Rights, topic: string): Refusal | undefined {
  const owner = groupOfRetries(topic);
  return owner === undefined
    ? authorize(rights, 'sub', 'topic', topic)
    : authorize(rights, 'sub', 'group', owner);
}

/** Returns a refusal unless the caller may consume the topic as a member of the consumer group. The group '' needs no right. */
export function authorizeConsuming(
  rights: Rights,
  { topic, group }: { readonly topic: string; readonly group: string },
): Refusal | undefined {
  return (
    authorizeReading(rights, topic) ?? (group === '' ? undefined : authorize(rights, 'sub', 'group', group))
  );
}

/** Returns a refusal unless the caller has some right on the topic. */
export function authorizeSeeing(rights: Rights, topic: string): Refusal | undefined {
  const owner = groupOfRetries(topic);
  return owner === undefined
    ? authorize(rights, ['pub', 'sub', 'admin'], 'topic', topic)
    : authorize(rights, ['sub', 'admin'], 'group', owner);
}
