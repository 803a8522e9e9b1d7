import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import type { GroupStatus } from '../../model/groups.ts';
import { countsAsLag } from '../../model/resource-key.ts';
import type { ConsumerGroupDetails, EarlierGroup, GroupQueuePicture } from '../model.ts';
import type { Visit } from '../visit.ts';
import type { ClusterLink } from './cluster-link.ts';
import { countDeadLetters } from './dead-letter-counts.ts';
import { diagnose, type Diagnosis } from './diagnosis.ts';
import type { GroupMemory } from './memory.ts';
import { storedAt } from './topics.ts';

const queuesRead = 32;

export interface DiagnosedGroup extends ConsumerGroupDetails {
  /** Undefined if no leader responded. */
  readonly diagnosis: Diagnosis | undefined;
}

type GroupSources = Pick<Visit, 'link' | 'view' | 'memory' | 'visitor'>;

/**
 * Reads the current state of a consumer group, plus the last known state of any unavailable queues.
 * @throws FlotillaError GROUP_NOT_FOUND, or an authorization error
 */
export async function readGroup(
  { link, view: { groups }, memory, visitor: { user = '' } }: GroupSources,
  group: string,
): Promise<DiagnosedGroup> {
  const counts = countDeadLetters(link);
  const silent: string[] = [];
  const status = await link.cluster
    .describeGroup(group, (names) => void silent.push(...names))
    .catch((error: unknown) => {
      if (FlotillaError.is(error) && error.isPassing) return undefined;
      memory.statuses.forget(`${user} ${group}`);
      throw error;
    });
  if (status === undefined) {
    // The error does not say which leader timed out. If the cluster has one broker group, its leader must be the cause. If the
    // cluster has several, name only the broker groups that are known to have no leader.
    const late = groups.length === 1 ? groups : groups.filter(({ leader }) => leader === undefined);
    const names = late.map(({ name }) => name);
    const earlier = earlierOf(memory, user, group);
    return { group, status, silent: names, queues: [], earlier, diagnosis: undefined };
  }
  const isWhole = silent.length === 0;
  const consumed = status.queues.filter(({ topic }) => countsAsLag(topic, group));
  if (isWhole) memory.statuses.note(`${user} ${group}`, { ...status, queues: consumed }, performance.now());
  const [queues, diagnosis] = await Promise.all([
    withTimes(link, groups, status.queues),
    counts.then((known) => diagnose({ link, groups, counts: known }, status)),
  ]);
  return {
    group,
    status,
    silent,
    queues,
    earlier: isWhole ? undefined : missingIn(status.queues, earlierOf(memory, user, group)),
    diagnosis,
  };
}

function earlierOf(memory: GroupMemory, user: string, group: string): EarlierGroup | undefined {
  const nowMs = performance.now();
  const reported = memory.statuses.of(`${user} ${group}`);
  if (reported !== undefined) {
    const { settings, queues } = reported.value;
    return { ageMs: nowMs - reported.atMs, lag: lagOf(queues), settings, queues };
  }
  const listed = memory.lags.of(user);
  const lag = listed?.value.get(group);
  if (listed === undefined || lag === undefined) return undefined;
  return { ageMs: nowMs - listed.atMs, lag, settings: undefined, queues: [] };
}

/** Returns the last known state of the queues that are missing from the current response. Returns undefined if no queue is missing. */
function missingIn(
  queues: GroupStatus['queues'],
  earlier: EarlierGroup | undefined,
): EarlierGroup | undefined {
  const reported = new Set(queues.map(({ topic, queueId }) => `${topic}/${queueId}`));
  const missing = earlier?.queues.filter(({ topic, queueId }) => !reported.has(`${topic}/${queueId}`)) ?? [];
  if (earlier === undefined || missing.length === 0) return undefined;
  return { ageMs: earlier.ageMs, lag: lagOf(missing), settings: undefined, queues: missing };
}

function lagOf(queues: GroupStatus['queues']): number {
  return queues.reduce((sum, { lag }) => sum + lag, 0);
}

/**
 * Returns the queues with `waitsSinceMs` added: the time at which each queue's first unacknowledged message was stored. Only the
 * first `queuesRead` queues that have a backlog get a time.
 */
async function withTimes(
  link: ClusterLink,
  brokerGroups: readonly BrokerGroupInfo[],
  queues: GroupStatus['queues'],
): Promise<readonly GroupQueuePicture[]> {
  const read = new Set(queues.filter(({ lag }) => lag > 0).slice(0, queuesRead));
  return Promise.all(
    queues.map(async (queue) => {
      const place = { ...queue, offset: queue.committedOffset };
      return {
        ...queue,
        waitsSinceMs: read.has(queue) ? await storedAt(link, brokerGroups, place) : undefined,
      };
    }),
  );
}
