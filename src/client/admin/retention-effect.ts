import { FlotillaError } from '../../errors/flotilla-error.ts';
import { several } from '../../model/figures.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Admin } from './admin.ts';

interface SettingsChange {
  readonly before: TopicConfig;
  readonly after: TopicConfig;
}

/** Whether a change may shorten a topic's retention. Only the brokers know how long the default is. */
function mayShortenRetention({ before, after }: SettingsChange): boolean {
  return (
    after.retentionMs !== before.retentionMs && (after.retentionMs ?? 0) < (before.retentionMs ?? Infinity)
  );
}

/** Describes the stored messages that a change of a topic's retention would expire. Returns undefined if there are none. */
export async function retentionEffect(
  admin: Admin,
  change: SettingsChange,
  options: CallOptions,
): Promise<string | undefined> {
  if (!mayShortenRetention(change)) return undefined;
  const { name, unconsumed } = change.after;
  const exact = await countExpired(admin, change.after, options);
  const messages =
    exact ??
    (await admin.topic(name, options)).queues.reduce(
      (sum, queue) => sum + queue.maxOffset - queue.minOffset,
      0,
    );
  if (messages === 0) return undefined;
  const backlog =
    unconsumed === 'drop'
      ? 'whether consumed or not'
      : 'but consumer groups keep what they have not consumed';
  return `${exact === undefined ? 'up to ' : ''}${several(messages, 'message')} will expire, ${backlog}`;
}

/** Returns undefined if the retention is the broker's default, or if the caller may not read the topic. */
async function countExpired(
  admin: Admin,
  { name, retentionMs }: TopicConfig,
  options: CallOptions,
): Promise<number | undefined> {
  if (retentionMs === undefined) return undefined;
  try {
    return await admin.countMessagesBefore(name, new Date(Math.max(0, Date.now() - retentionMs)), options);
  } catch (error) {
    if (error instanceof FlotillaError && ['FORBIDDEN', 'TOPIC_FORBIDDEN'].includes(error.code))
      return undefined;
    throw error;
  }
}
