import { done, refused, type Outcome } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { ownersOf } from '../../model/placement.ts';
import { groupOfRetries } from '../../model/resource-key.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { delay } from '../../runtime/clock.ts';
import type { Rights } from '../access/rights.ts';
import { onceReady } from '../view/once-ready.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { findTopic } from '../gateway-state.ts';
import {
  formatGap,
  isComplete,
  isOpen,
  isReadOnly,
  modeOf,
  type BrokerGroupInfo,
  type ClusterView,
} from '../../model/cluster.ts';
import { authorizeSeeing } from './access.ts';

/** One broker group's queues of a topic. */
export interface RoutePart {
  readonly group: BrokerGroupInfo;
  readonly queues: number;
  /** The number of queues including the inherited ones, which accept no sends. @default queues */
  readonly readQueues?: number;
  readonly isReadable: boolean;
  readonly isWritable: boolean;
}

const viewCheckMs = 10;

/**
 * Returns the broker groups that take part in the cluster, or a refusal if some of them cannot serve classic clients. Waits briefly
 * for a new broker group, which switches to the newest data format just after its first election.
 */
export function classicGroups(
  source: Pick<ClusterBackend, 'view' | 'clock'>,
  limits: CallLimits,
): Promise<Outcome<readonly BrokerGroupInfo[]>> {
  return onceReady(source.clock, () => groupsIn(source.view), limits);
}

function groupsIn(view: ClusterView): Outcome<readonly BrokerGroupInfo[]> {
  if (!isComplete(view))
    return refused('NO_LEADER', 'this server has not discovered the broker groups yet; retry later');
  const groups = view.groups.filter((group) => modeOf(group) !== 'retired');
  // A broker group that has never reported its format is down, which must not stop the clients of the other groups.
  const running = groups.filter(({ brokers }) => brokers.length > 0).map(({ name }) => name);
  const gap = formatGap(view, running, dataFormats.classic);
  return gap === undefined ? done(groups) : refused('CHANGE_PENDING', gap);
}

/** Returns the queues of a topic in each broker group, sorted by broker group. */
export async function routeOf(
  backend: ClusterBackend,
  rights: Rights,
  topic: string,
  limits: CallLimits,
): Promise<Outcome<readonly RoutePart[]>> {
  const groups = authorizeSeeing(rights, topic) ?? (await classicGroups(backend, limits));
  if (groups.kind !== 'done') return groups;
  // A retry topic has a route before it exists, so that consumers are already pulling when the first retry arrives.
  if (groupOfRetries(topic) !== undefined)
    return done(
      groups.value.map((group) => ({ group, queues: 1, isReadable: true, isWritable: isOpen(group) })),
    );
  return partsOf(backend, topic, limits);
}

/**
 * Returns a topic's queues in each broker group. Waits for a topic that the leaders have but the cluster view does not list yet.
 * @param receiver a broker group that a producer has chosen. If the route offers its queues, waits until it has created them.
 */
export async function partsOf(
  backend: ClusterBackend,
  topic: string,
  limits: CallLimits,
  receiver?: string,
): Promise<Outcome<readonly RoutePart[]>> {
  const found = await findTopic(backend, topic, limits);
  if (found.kind !== 'done') return found;
  for (;;) {
    const parts = partsInView(backend.view, topic);
    const isPending = parts.some(
      ({ group, isWritable }) => group.name === receiver && isWritable && !group.topics.has(topic),
    );
    if (parts.length > 0 && !isPending) return done(parts);
    if (limits.signal.aborted || backend.clock.monotonicMs() >= limits.deadlineMs)
      return refused(
        'NO_LEADER',
        `this server does not know the broker groups of topic ${topic} yet; retry later`,
      );
    await delay(backend.clock, viewCheckMs);
  }
}

/** Chooses a broker group that has the topic. Prefers one that accepts sends, and among those the one named `preferred`. */
export function holderOf(
  parts: readonly RoutePart[],
  topic: string,
  preferred: string,
): BrokerGroupInfo | undefined {
  const holders = parts.filter(({ group }) => group.topics.has(topic));
  const writable = holders.filter(({ isWritable }) => isWritable);
  return (writable.find(({ group }) => group.name === preferred) ?? writable[0] ?? holders[0])?.group;
}

function partsInView({ groups }: ClusterView, topic: string): readonly RoutePart[] {
  const configs = groups.flatMap(({ topics }) => topics.get(topic) ?? []);
  const [newest] = configs.toSorted((a, b) => (b.placement?.version ?? 0) - (a.placement?.version ?? 0));
  const holders = groups.filter(
    ({ name, topics }) => topics.has(topic) || newest?.placement?.groups.includes(name) === true,
  );
  return newest === undefined
    ? []
    : holders
        .filter((group) => modeOf(group) !== 'retired')
        .map((group) => partOf(group, newest, isReadOnly(groups)));
}

function partOf(
  group: BrokerGroupInfo,
  { name, placement, ...newest }: TopicConfig,
  refusesSends: boolean,
): RoutePart {
  const { queues, permission } = group.topics.get(name) ?? newest;
  const readQueues = group.topics.get(name)?.readQueues;
  const ownsSlices = placement === undefined || ownersOf(placement).includes(group.name);
  return {
    group,
    queues,
    ...(readQueues !== undefined && { readQueues }),
    isReadable: permission.startsWith('READ'),
    isWritable: ownsSlices && !refusesSends && permission.endsWith('WRITE'),
  };
}
