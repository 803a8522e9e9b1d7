import { inlineCommand } from '../../errors/command.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { GroupStatus } from '../../model/groups.ts';
import { isPerBrokerGroup } from '../../model/resource-key.ts';
import { addCounts, noRetries, type RetryRange } from '../../model/retries.ts';
import { groupBy } from '../../model/util/group-by.ts';
import type { AdminClient } from './admin-client.ts';
import type { RetryGroup, TopicRetries } from './types/consumer-groups.ts';

type Queues = GroupStatus['queues'];

/**
 * Makes a consumer group's waiting retries due, or dead-letters them. Returns a row for each topic that has any.
 * @throws FlotillaError GROUP_NOT_FOUND if the consumer group does not exist or does not consume the topic
 */
export async function retryGroup(client: AdminClient, retry: RetryGroup): Promise<readonly TopicRetries[]> {
  const { group, id, deadLetter = false, dryRun = false, onProgress } = retry;
  const includeExtended = retry.includeExtended === true || id !== undefined;
  const rows: TopicRetries[] = [];
  let total = 0;
  for (const [topic, queues] of groupBy(await leasedQueues(client, retry), (queue) => queue.topic)) {
    let positions = id === undefined ? queues.map(wholeQueue) : await placesOf(client, { group, topic, id });
    let counts = noRetries;
    while (positions.length > 0) {
      const request = { group, topic, positions, deadLetter, includeExtended, dryRun };
      const step = await client.call('RetryGroup', request);
      counts = addCounts(counts, step);
      positions = [...step.remaining];
      total += step.messages;
      onProgress?.(total);
    }
    if (counts.messages + counts.extended + counts.unreadable > 0) rows.push({ topic, ...counts });
  }
  return rows;
}

async function leasedQueues(client: AdminClient, { group, topic: only }: RetryGroup): Promise<Queues> {
  const { queues } = await client.describeGroup(group);
  const wanted = queues.filter(({ topic }) =>
    only === undefined ? !isPerBrokerGroup(topic) : topic === only,
  );
  if (only !== undefined && wanted.length === 0)
    throw new FlotillaError(
      'GROUP_NOT_FOUND',
      `consumer group ${group} does not consume topic ${only}; list its topics with ${inlineCommand`flotilla group describe ${group}`}`,
    );
  return wanted.filter(({ leased }) => leased > 0);
}

function wholeQueue({ queueId, maxOffset }: Queues[number]): RetryRange {
  return { queueId, from: 0, to: maxOffset, generation: 0 };
}

/** Finds the unacknowledged copies of a message. There may be several, for example after a redrive. */
async function placesOf(
  client: AdminClient,
  { group, topic, id }: Readonly<Record<'group' | 'topic' | 'id', string>>,
): Promise<RetryRange[]> {
  const { consumption } = await client.traceMessage(id, topic);
  return consumption.flatMap(({ queueId = 0, queueOffset: from = 0, ...copy }) =>
    copy.group === group && copy.topic === topic && copy.state !== 'done'
      ? { queueId, from, to: from + 1, generation: 0 }
      : [],
  );
}
