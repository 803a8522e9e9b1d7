import { readDeadLetters } from '../../client/admin/dead-letters.ts';
import type { DeadLetter } from '../../client/admin/types/dead-letters.ts';
import { lagCauses, type LagCause, type TopicRates } from '../../client/admin/lag-causes.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import type { GroupStatus } from '../../model/groups.ts';
import { MessageFields } from '../../model/message/decode-message.ts';
import { countsAsLag } from '../../model/resource-key.ts';
import type { ClusterLink } from './cluster-link.ts';
import { deadLettersOf, type DeadLetterCounts } from './dead-letter-counts.ts';
import { messageAt } from './topics.ts';

/** The maximum number of causes on a page. Each cause may read one message from a broker on every refresh. */
const causesMax = 8;

export interface ShownCause extends LagCause {
  /** The message that `stall` refers to. Undefined if the visitor may not read it, or if no broker responded. */
  readonly message: { readonly id: string; readonly messageGroup: string | undefined } | undefined;
}

/** What keeps a consumer group from processing its messages. */
export interface Diagnosis {
  readonly causes: readonly ShownCause[];
  /** The number of further causes that are not shown. */
  readonly omitted: number;
  /** Whether the rates of all topics with a backlog are known, so that slow consumers would have been detected. */
  readonly hasRates: boolean;
  readonly hasConsumers: boolean;
  readonly isPaused: boolean;
  /** The number of pending dead letters. Undefined if it is unknown. */
  readonly deadLetters: number | undefined;
  readonly isCountComplete: boolean;
  /** The newest dead letter. Undefined if there is none or the visitor may not read it. */
  readonly newest: DeadLetter | undefined;
}

interface Sources {
  readonly link: ClusterLink;
  readonly groups: readonly BrokerGroupInfo[];
  readonly counts: DeadLetterCounts;
}

/** A consumer that holds leases counts too, because it may not have contacted a new leader yet. */
export function hasConsumers({ group, subscriptions, queues }: GroupStatus): boolean {
  return (
    subscriptions.length > 0 || queues.some(({ topic, leased }) => leased > 0 && countsAsLag(topic, group))
  );
}

export async function diagnose({ link, groups, counts }: Sources, status: GroupStatus): Promise<Diagnosis> {
  const { group, queues } = status;
  const behind = queues.filter(({ topic, lag }) => lag > 0 && countsAsLag(topic, group));
  const [traffic, letters] = await Promise.all([
    behind.length === 0 ? undefined : link.traffic(groups),
    counts.byGroup.has(group)
      ? readDeadLetters(link.cluster, { group, max: 1 }).catch(() => undefined)
      : undefined,
  ]);
  const ratesOf = (topic: string): TopicRates | undefined => {
    const { inRate, groups: consumers = [] } = traffic?.topics.get(topic) ?? {};
    const outRate = consumers.find((consumer) => consumer.group === group)?.outRate;
    return inRate === undefined || outRate === undefined ? undefined : { inRate, outRate };
  };
  const withMessage = async (cause: LagCause): Promise<ShownCause> => {
    const stored = cause.stall && (await messageAt(link, groups, cause.stall));
    const message = stored && {
      id: stored.messageId,
      messageGroup: new MessageFields(stored.message).messageGroup,
    };
    return { ...cause, message };
  };
  const causes = lagCauses(status, ratesOf);
  return {
    causes: await Promise.all(causes.slice(0, causesMax).map(withMessage)),
    omitted: Math.max(0, causes.length - causesMax),
    hasRates: behind.every(({ topic }) => ratesOf(topic) !== undefined),
    hasConsumers: hasConsumers(status),
    isPaused: status.settings.paused === true,
    deadLetters: deadLettersOf(counts, group),
    isCountComplete: counts.isComplete,
    newest: letters?.letters[0],
  };
}
