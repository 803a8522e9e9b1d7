import type { BrokerConfig } from '../config/types.ts';
import type { Outcome } from '../errors/outcome.ts';
import { isMissing } from '../gateway/forward/topic-places.ts';
import type { Operation } from '../gateway/operations/operation.ts';
import { takePlacement } from '../gateway/operations/placements.ts';
import { deleteTopic, describeTopic } from '../gateway/operations/topics.ts';
import { topicInView } from '../gateway/view/topics.ts';
import type { ClusterView } from '../model/cluster.ts';
import { ownersOf, placed, spread, type Placement } from '../model/placement.ts';
import { claimsTopic } from '../model/sessions/claims.ts';
import { frontProblem } from '../model/front-topics.ts';
import type { TopicConfig, TopicStatus } from '../model/topics.ts';
import type { Leader } from '../store/leader/leader.ts';
import { sessionTopicProblem } from '../store/leader/sessions/topic-check.ts';
import { callLimits, type ReconcilerContext } from './reconcilers/context.ts';

const responseMs = 1000;

/** Returns a problem for each enabled front whose topic has settings with which it cannot serve clients. */
export function frontProblems(
  { mqtt, amqpListen, stompListen }: Pick<BrokerConfig, 'mqtt' | 'amqpListen' | 'stompListen'>,
  view: ClusterView,
): readonly string[] {
  const topics = {
    MQTT: mqtt?.topic,
    AMQP: amqpListen === undefined ? undefined : claimsTopic,
    STOMP: stompListen === undefined ? undefined : claimsTopic,
  };
  return Object.entries(topics).flatMap(([protocol, name]) => {
    const config = name === undefined ? undefined : topicInView(view, name);
    const refusal = config && sessionTopicProblem(config);
    return refusal === undefined ? [] : `${frontProblem} ${protocol} clients: ${refusal.message}`;
  });
}

/**
 * Takes the next step in returning a spread front topic to its home. Such a topic cannot have sessions. Other producers may have
 * used it, so the repair first routes their sends to the home, and never deletes a part that has messages.
 */
export async function repairFrontTopic(context: ReconcilerContext, config: TopicConfig): Promise<void> {
  const { leader } = context;
  const { name, placement } = config;
  if (placement === undefined) return;
  const others = leader.placements.othersOf(config);
  const [home, version] = [[context.group], placement.version + 1];
  const replace = (next: Placement): Promise<void> =>
    new Promise((resolve) => leader.placements.replace(config, { ...next, goal: home }, () => resolve()));
  // Sessions need the queue id 0, so a home with other queue ids must recreate the topic.
  const dropped = placement.home === 0 ? others : [...others, ...home];
  const fenced = await callEach(context, others, takePlacement, (brokerGroup) => ({
    brokerGroup,
    config,
    consumers: [],
  }));
  const parts = await callEach(context, dropped, describeTopic, () => name);
  if (fenced === undefined || parts?.every(isEmpty) !== true) return;
  if (ownersOf(placement).join() !== context.group) return replace(spread(placement, home, version));
  if ((await callEach(context, others, deleteTopic, () => name)) === undefined) return;
  await (placement.home === 0 ? replace(placed(home, version)) : recreate(leader, config, parts.at(-1)));
}

/** Recreates the local part as a single-group topic, unless a message has arrived since `seen`. */
async function recreate(
  { topics, sends }: Leader,
  { placement: _placement, ...config }: TopicConfig,
  seen: TopicStatus | undefined,
): Promise<void> {
  const isDeleted = await new Promise<boolean>((resolve) => {
    const isUnchanged = (): boolean => {
      const topic = sends.topic(config.name);
      if (topic !== undefined && sends.tail(topic).next[0] === seen?.queues[0]?.maxOffset) return true;
      resolve(false);
      return false;
    };
    topics.delete(config.name, ({ kind }) => resolve(kind === 'done'), isUnchanged);
  });
  if (isDeleted)
    await new Promise<Outcome<TopicConfig>>((resolve) =>
      topics.create({ ...config, isRestored: true }, resolve),
    );
}

function isEmpty({ pending, queues }: TopicStatus): boolean {
  return pending === 0 && queues.every(({ minOffset, maxOffset }) => minOffset === maxOffset);
}

/** Returns the results of the broker groups that still have the topic, or undefined if a request failed. */
async function callEach<Req, Res>(
  context: ReconcilerContext,
  groups: readonly string[],
  operation: Operation<Req, Res>,
  requestFor: (group: string) => Req,
): Promise<readonly Res[] | undefined> {
  const results: Res[] = [];
  for (const group of groups) {
    const route = { to: 'broker group', brokerGroup: () => group } as const;
    const limits = callLimits(context, responseMs);
    const outcome = await context.backend.call({ ...operation, route }, requestFor(group), limits);
    if (outcome.kind === 'done') results.push(outcome.value);
    else if (!isMissing(outcome)) return undefined;
  }
  return results;
}
