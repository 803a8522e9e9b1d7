import { z } from 'zod';
import { classicGroupKey, classicTopicKey } from '../../../gateway/api.ts';
import { callLimits, parseBody, type BrokerCall } from '../call.ts';
import { jsonResponse, unwrap, type Response } from '../response.ts';
import { unsupported } from './requests.ts';

const assignmentBody = z.object({
  topic: z.string(),
  consumerGroup: z.string(),
  clientId: z.string(),
  strategyName: z.string().default('AVG'),
  messageModel: z.string().default('CLUSTERING'),
});

/**
 * Serves QUERY_ASSIGNMENT, which a consumer sends instead of computing its own share of the queues. The result is the share that
 * the client's strategy would compute, so that both kinds of consumer can be in one group. The mode is always PULL.
 */
export async function queryAssignment({ command, caller, classic }: BrokerCall): Promise<Response> {
  const { topic, consumerGroup, clientId, strategyName, messageModel } = parseBody(command, assignmentBody);
  const limits = callLimits(caller.clock);
  const parts = unwrap(await caller.classic.route(classicTopicKey(topic), limits)).filter(
    ({ isReadable }) => isReadable,
  );
  let queues = parts.flatMap(({ group, queues: length }) =>
    Array.from({ length }, (_, queueId) => ({ brokerName: group.name, queueId, topic })),
  );
  if (messageModel !== 'BROADCASTING') {
    const group = classicGroupKey(consumerGroup);
    const clients = unwrap(await classic.members.list({ role: 'consumer', group }, limits));
    const ids = clients.map((client) => client.clientId).toSorted();
    queues = shareOf(queues, strategyName, { index: ids.indexOf(clientId), members: ids.length });
  }
  return jsonResponse({
    messageQueueAssignments: queues.map((messageQueue) => ({ messageQueue, mode: 'PULL' })),
  });
}

function shareOf<T>(
  queues: readonly T[],
  strategy: string,
  { index, members }: { index: number; members: number },
): T[] {
  if (strategy !== 'AVG' && strategy !== 'AVG_BY_CIRCLE')
    throw unsupported(
      `the server assigns queues only with AVG or AVG_BY_CIRCLE, not ${strategy}; enable clientRebalance`,
    );
  if (index < 0) return [];
  if (strategy === 'AVG_BY_CIRCLE') return queues.filter((_, at) => at % members === index);
  const startOf = (member: number): number =>
    member * Math.floor(queues.length / members) + Math.min(member, queues.length % members);
  return queues.slice(startOf(index), startOf(index + 1));
}
