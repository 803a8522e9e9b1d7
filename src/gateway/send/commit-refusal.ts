import type { Refusal } from '../../errors/outcome.ts';
import { ownersOf } from '../../model/placement.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { CommitRequest } from '../../store/api.ts';
import { firstTopicOf, inOtherGroup, inSeveralGroups, moving } from '../../store/leader/commits/commits.ts';
import { namesMissingTopic } from '../../store/leader/refusals.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { describeTopic } from '../operations/topics.ts';
import { groupsWith } from '../view/topics.ts';

/**
 * Corrects a leader's refusal that depends on a topic's placement. A leader cannot distinguish a missing topic from the topic of
 * another broker group, and learns of a new placement only after the topic's home has confirmed it to the operator.
 */
export async function reviewRefusal(
  backend: ClusterBackend,
  request: CommitRequest,
  refusal: Refusal,
  limits: CallLimits,
): Promise<Refusal> {
  const first = firstTopicOf(request);
  const name = [...request.acks, ...request.sends].find(({ topic }) => blames(refusal, topic))?.topic;
  const isMissing = refusal.code === 'TOPIC_NOT_FOUND';
  if (name === undefined || (isMissing && name === first)) return refusal;
  const blamed = await backend.call(describeTopic, name, limits);
  if (blamed.kind !== 'done') return refusal;
  const anchor = name === first ? blamed : await backend.call(describeTopic, first, limits);
  const topics = anchor.kind === 'done' ? [blamed.value.config, anchor.value.config] : [];
  const moved = topics.find(({ placement }) => (placement?.formerOwners.length ?? 0) > 0);
  if (moved !== undefined && haveOneOwner(backend, topics)) return moving(moved.name);
  const reviewed = isMissing ? inOtherGroup(name) : refusal;
  const places = [
    ...new Set(topics.map((topic) => `${topic.name} is in ${ownerNames(backend, topic).join(' and ')}`)),
  ];
  return places.length > 1
    ? { ...reviewed, message: `${reviewed.message} (${places.join(', ')})` }
    : reviewed;
}

function blames({ code, message }: Refusal, topic: string): boolean {
  return code === 'TOPIC_NOT_FOUND'
    ? namesMissingTopic(message, topic)
    : message === inOtherGroup(topic).message || message === inSeveralGroups(topic).message;
}

function haveOneOwner(backend: ClusterBackend, topics: readonly TopicConfig[]): boolean {
  const owners = topics.flatMap((topic) => ownerNames(backend, topic));
  return new Set(owners).size === 1;
}

function ownerNames({ view }: ClusterBackend, { name, placement }: TopicConfig): readonly string[] {
  return placement === undefined
    ? groupsWith(name, view.groups).map((group) => group.name)
    : ownersOf(placement);
}
