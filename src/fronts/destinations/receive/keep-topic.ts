import { done, type Outcome } from '../../../errors/outcome.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { Destination } from '../contracts.ts';
import type { ClientScope } from '../scope.ts';
import { isTopicMissing, openTopic, recreatorOf } from '../targets.ts';

const intervalTicks = 3;
const start = [{ queueId: 0, queueOffset: 0 }];

/** Opens a consumer's topic. It reads an auto-delete topic, which restarts the idle time or reveals that the topic must be recreated. */
export async function openConsumedTopic(
  scope: ClientScope,
  destination: Destination,
): Promise<Outcome<TopicConfig>> {
  const topic = await openTopic(scope, destination, 'sub');
  if (topic.kind !== 'done') return topic;
  const recreate = recreatorOf(scope, destination, topic.value);
  return recreate !== undefined && isTopicMissing(await scope.reads.histories(topic.value.name, start))
    ? recreate()
    : topic;
}

/**
 * Reads an auto-delete topic periodically until the returned function is called. A subscriber without credit sends no requests, so
 * the leader would otherwise consider the topic unused.
 */
export function keepTopic(
  { reads, tickers, onInternalError }: ClientScope,
  topic: string,
): () => Promise<Outcome<null>> {
  let ticks = 0;
  const ticker = {
    tick(): void {
      if (++ticks % intervalTicks === 0) reads.histories(topic, start).catch(onInternalError);
    },
  };
  tickers.add(ticker);
  return () => {
    tickers.delete(ticker);
    return Promise.resolve(done(null));
  };
}
