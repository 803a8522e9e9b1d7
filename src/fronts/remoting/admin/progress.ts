/** Reports and resets the offsets of consumer groups, including those that only gRPC clients use. */
import { done } from '../../../errors/outcome.ts';
import {
  classicGroupKey,
  classicTopicKey,
  classicTopicName,
  detachedLimits,
  offsetDetails,
  queriedGroupKey,
  type GroupAdmin,
} from '../../../gateway/api.ts';
import type { QueueFacts } from '../../../model/classic/queues.ts';
import type { ResetQueue } from '../../../model/groups.ts';
import type { Fields } from '../../../proto/remoting/command.ts';
import { QueueMap, type MessageQueue } from '../../../proto/remoting/fastjson.ts';
import {
  optionalBool,
  optionalInt,
  optionalLong,
  optionalText,
  requiredLong,
  requiredText,
} from '../../../proto/remoting/fields.ts';
import { adminLimits, type BrokerCall } from '../call.ts';
import { jsonResponse, unwrap, type Response } from '../response.ts';
import { isAliasOnly } from '../routes.ts';
import { mapBounded, messageQueue, outcomeOf, unsupported, unwrapUnless } from './requests.ts';

/** The timeout of a reset, which waits for running receive requests and for consumers to drop their prefetched messages. */
const resetMs = 10_000;

interface QueueProgress {
  readonly brokerOffset: number;
  readonly consumerOffset: number;
  readonly lastTimestamp: number;
  readonly pullOffset: number;
}

interface ConsumeStats {
  readonly consumeTps: number;
  readonly offsetTable: QueueMap<QueueProgress>;
}

/** Serves GET_CONSUME_STATS. The table is empty if the consumer group has no offsets. */
export async function getConsumeStats(call: BrokerCall): Promise<Response> {
  const { fields } = call.command;
  const group = queriedGroupKey(requiredText(fields, 'consumerGroup'));
  const names = (optionalText(fields, 'topicList') ?? optionalText(fields, 'topic'))?.split(';');
  return jsonResponse(
    await statsOf(
      call,
      group,
      names?.map((name) => classicTopicKey(name)),
    ),
  );
}

/** Serves GET_BROKER_CONSUME_STATS. */
export async function getBrokerConsumeStats(call: BrokerCall): Promise<Response> {
  const consumeStatsList: object[] = [];
  let totalDiff = 0;
  for (const { group } of unwrap(await call.caller.groups.list(true, adminLimits(call.caller.clock))).value) {
    const stats = await statsOf(call, group);
    consumeStatsList.push({ [group]: [stats] });
    for (const [, { brokerOffset, consumerOffset }] of stats.offsetTable.entries)
      totalDiff += brokerOffset - consumerOffset;
  }
  return jsonResponse({ consumeStatsList, totalDiff });
}

/** Returns a consumer group's progress in this broker group, on the wanted topics that the caller may see. */
async function statsOf(call: BrokerCall, group: string, wanted?: readonly string[]): Promise<ConsumeStats> {
  const status = unwrapUnless(
    await call.caller.groups.describe(group, true, adminLimits(call.caller.clock)),
    'GROUP_NOT_FOUND',
  );
  const consumed = status?.value.queues ?? [];
  const topics = [...new Set(consumed.map(({ topic }) => topic))].filter(
    (topic) => wanted?.includes(topic) ?? true,
  );
  const leases = new Map(consumed.map(({ topic, queueId, leased }) => [`${topic} ${queueId}`, leased]));
  let consumeTps = 0;
  const rows = await mapBounded(topics, async (topic) => {
    const found = await call.classic.lookups.queues(
      { topic, group, hasTimes: true },
      adminLimits(call.caller.clock),
    );
    const queues = unwrapUnless(found, 'TOPIC_NOT_FOUND', 'FORBIDDEN') ?? [];
    const counter = { of: 'group', topic, group, field: 'messages' } as const;
    const growths = queues.length > 0 ? await call.front.statistics?.growths(counter) : undefined;
    consumeTps += growths?.minute.perSecond ?? 0;
    return queues.map(
      ({
        queue,
        queueId,
        minOffset,
        maxOffset,
        committed = minOffset,
        committedMs,
      }): [MessageQueue, QueueProgress] => [
        messageQueue(call, { topic, queue }),
        {
          brokerOffset: maxOffset,
          consumerOffset: committed,
          lastTimestamp: committedMs,
          // Tools show the difference from `consumerOffset` as in flight. Only the messages of gRPC consumers are leased.
          pullOffset: Math.min(maxOffset, committed + (leases.get(`${topic} ${queueId}`) ?? 0)),
        },
      ],
    );
  });
  return { consumeTps, offsetTable: new QueueMap(rows.flat()) };
}

/** Serves QUERY_TOPIC_CONSUME_BY_WHO. */
export async function getGroupsOfTopic({ command, classic, caller }: BrokerCall): Promise<Response> {
  const topic = classicTopicKey(requiredText(command.fields, 'topic'));
  return jsonResponse({
    groupList: unwrap(await classic.lookups.groupsOf(topic, adminLimits(caller.clock))),
  });
}

/** Serves QUERY_TOPICS_BY_CONSUMER. */
export async function getTopicsOfGroup({ command, caller, classic }: BrokerCall): Promise<Response> {
  const group = queriedGroupKey(requiredText(command.fields, 'group'));
  const status = unwrapUnless(
    await caller.groups.describe(group, true, adminLimits(caller.clock)),
    'GROUP_NOT_FOUND',
  );
  const topics = [...new Set(status?.value.queues.map(({ topic }) => topic))];
  const visible = topics.filter((topic) => classic.lookups.authorize({ topic }) === undefined);
  return jsonResponse({ topicList: visible.map((topic) => classicTopicName(topic)) });
}

/**
 * Serves INVOKE_BROKER_TO_RESET_OFFSET, whether or not the consumer group is running. Running classic consumers learn the new
 * offsets from their next pulls.
 */
export async function resetOffsets(call: BrokerCall): Promise<Response> {
  const { command, caller, brokerGroup } = call;
  const topic = classicTopicKey(requiredText(command.fields, 'topic'));
  const group = classicGroupKey(requiredText(command.fields, 'group'));
  const target = targetOf(command.fields);
  // Tools send a reset of all queues to every name in the route, but a reset of one queue only to the address that the user gave.
  const isExempt = target.queue === undefined && isAliasOnly(call);
  const details = { topic, brokerGroup, queue: target.queue, atMs: target.atMs };
  const limits = detachedLimits(caller.clock, resetMs);
  const { queues, moved } = unwrap(
    await caller.change.group<QueueResets>(
      {
        action: 'group.reset',
        name: group,
        details,
        result: (reset) => offsetDetails(reset.moved),
        isExempt,
      },
      limits,
      async (groups) =>
        isExempt
          ? done({ queues: [], moved: [] })
          : outcomeOf(resetQueues(call, groups, { ...target, topic, group })),
    ),
  );
  const offsets = new Map(moved.map(({ queueId, after }) => [queueId, after]));
  return jsonResponse({
    offsetTable: new QueueMap(
      queues.map((facts) => [messageQueue(call, { topic, queue: facts.queue }), offsets.get(facts.queueId)]),
    ),
  });
}

interface QueueResets {
  readonly queues: readonly QueueFacts[];
  readonly moved: readonly ResetQueue[];
}

async function resetQueues(
  call: BrokerCall,
  groups: GroupAdmin,
  { topic, group, queue, atMs, offsetOf }: ResetTarget & { readonly topic: string; readonly group: string },
): Promise<QueueResets> {
  await checkResettable(call, group);
  const queues = unwrap(
    await call.classic.lookups.queues({ topic, group, queue, atMs }, adminLimits(call.caller.clock)),
  );
  const positions = queues.map((facts) => ({ queueId: facts.queueId, queueOffset: offsetOf(facts) }));
  const reset = { group, topic, positions, dryRun: false };
  return {
    queues,
    moved: unwrap(await groups.reset(reset, detachedLimits(call.caller.clock, resetMs), call.brokerGroup)),
  };
}

interface ResetTarget {
  /** The only queue to reset, or undefined for all queues. */
  readonly queue: number | undefined;
  /** Undefined means the end of the queue. */
  readonly atMs: number | undefined;
  readonly offsetOf: (facts: QueueFacts) => number;
}

/** Tools send -1 for a field that is not set. Without `isForce`, a reset by time never skips messages. */
function targetOf(fields: Fields): ResetTarget {
  const [queue, offset, atMs] = [
    optionalInt(fields, 'queueId'),
    optionalLong(fields, 'offset'),
    requiredLong(fields, 'timestamp'),
  ].map((value) => (value === undefined || value < 0 ? undefined : value));
  if (queue !== undefined && offset !== undefined) return { queue, atMs: undefined, offsetOf: () => offset };
  const isForce = optionalBool(fields, 'isForce') ?? false;
  return {
    queue,
    atMs,
    offsetOf: ({ offsetAtTime, minOffset, committed = minOffset }) =>
      isForce ? offsetAtTime : Math.min(offsetAtTime, committed),
  };
}

/** @throws ResponseError if the reset cannot have the effect that the user expects */
async function checkResettable({ caller, classic }: BrokerCall, group: string): Promise<void> {
  // A mistyped name must not create a consumer group, because retention would keep messages for it.
  unwrap(await caller.groups.describe(group, true, adminLimits(caller.clock)));
  const clients = unwrap(await classic.members.list({ role: 'consumer', group }, adminLimits(caller.clock)));
  if (clients.some(({ consumers }) => consumers.some((one) => one.group === group && one.isBroadcasting)))
    throw unsupported(
      `consumer group ${group} is broadcasting, so its clients store their own offsets; stop them and edit their offset files`,
    );
}
