/** Describes the changes to a consumer group's progress for the audit log. */
import type {
  RedriveOneRequest,
  RedriveOneResult,
  RedriveRequest,
  RedriveResult,
} from '../../model/dead-letters.ts';
import type { GroupReset, ResetQueue } from '../../model/groups.ts';
import { groupOfDeadLetters } from '../../model/resource-key.ts';
import type { GroupRetry, RetryStep } from '../../model/retries.ts';
import type { Placed } from '../operations/operation.ts';
import type { Change } from './changes.ts';
import type { Details } from '../audit/records.ts';

export function resetChange({ group, topic, positions, dryRun }: GroupReset): Change<readonly ResetQueue[]> {
  return {
    action: 'group.reset',
    name: group,
    details: { topic, to: positions.map(({ queueId, queueOffset }) => `${queueId}:${queueOffset}`) },
    result: offsetDetails,
    isExempt: dryRun,
  };
}

/** Lists the offsets as `queue:offset`. The previous offsets are included, so that an operator can undo the reset. */
export function offsetDetails(queues: readonly ResetQueue[]): Details {
  return {
    from: queues.map(({ queueId, before }) => `${queueId}:${before}`),
    to: queues.map(({ queueId, after }) => `${queueId}:${after}`),
  };
}

export function retryChange(request: GroupRetry): Change<RetryStep> {
  const { group, topic, positions, deadLetter, includeExtended, dryRun } = request;
  const ranges = positions.map(({ queueId, from, to }) => `${queueId}:${from}-${to}`);
  return {
    action: 'group.retry',
    name: group,
    details: { topic, deadLetter, includeExtended, ranges },
    result: ({ messages }) => ({ messages }),
    isExempt: dryRun,
  };
}

export function redriveChange(request: Placed<RedriveRequest>): Change<RedriveResult> {
  const { topic, brokerGroup, queueId, from, until, to, dryRun } = request;
  return {
    action: 'group.redrive',
    name: groupOfDeadLetters(topic) ?? topic,
    details: { brokerGroup, queue: queueId, from, until, to },
    result: ({ moved, skipped, isGroupOnly }) => ({ moved, skipped, allGroups: isGroupOnly !== true }),
    isExempt: dryRun,
  };
}

export function redriveOneChange(request: Placed<RedriveOneRequest>): Change<RedriveOneResult> {
  const { topic, brokerGroup, queueId, offset, to, dryRun } = request;
  return {
    action: 'group.redrive',
    name: groupOfDeadLetters(topic) ?? topic,
    details: { brokerGroup, queue: queueId, offset, to },
    result: (result) => ({ allGroups: result?.isGroupOnly !== true }),
    isExempt: dryRun,
  };
}
