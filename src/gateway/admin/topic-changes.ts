import type { Outcome } from '../../errors/outcome.ts';
import { isSharedInOrder, type TopicConfig, type TopicUpdate } from '../../model/topics.ts';
import { readyToGrow } from '../../model/setting-checks.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { growTopic } from '../operations/placements.ts';
import { updateTopic } from '../operations/topics.ts';
import { onceReady } from '../view/once-ready.ts';

/**
 * Changes a topic's settings in all of its broker groups. If the update adds queues to a multi-group FIFO topic, the topic's home
 * must decide a new placement, which takes a separate request. That request is sent last, because adding queues cannot be undone.
 */
export async function changeTopic(
  backend: ClusterBackend,
  update: TopicUpdate,
  limits: CallLimits,
): Promise<Outcome<TopicConfig>> {
  const { name, queues = 0, ...others } = update;
  const found = queues > 0 ? await backend.lookupTopic(name, limits) : undefined;
  const topic = found?.kind === 'done' ? found.value : undefined;
  if (topic === undefined || !isSharedInOrder(topic) || queues <= topic.queues)
    return backend.call(updateTopic, update, limits);
  const ready = await onceReady(backend.clock, () => readyToGrow(topic, queues, backend.view), limits);
  if (ready.kind !== 'done') return ready;
  if (Object.values(others).some((value) => value !== undefined)) {
    const outcome = await backend.call(updateTopic, { name, ...others }, limits);
    if (outcome.kind !== 'done') return outcome;
  }
  return backend.call(growTopic, { name, queues }, limits);
}
