import { FlotillaError } from '../../errors/flotilla-error.ts';
import { didYouMean } from '../../errors/nearest.ts';
import { absentMembers, type BrokerInfo, type ClusterView } from '../../model/cluster.ts';
import {
  historyMs,
  historyQueryProblem,
  type BrokerHistory,
  type History,
  type HistoryQuery,
} from '../../model/history.ts';
import { historyFrom } from '../../proto/history-wire.ts';
import type { QueryBroker } from './facts.ts';
import { lastStepOf, mergeHistory } from './merge-history.ts';

interface HistorySources {
  readonly brokers: readonly BrokerInfo[];
  /** The broker groups that do not store the requested topic. */
  readonly unrelated: ReadonlySet<string>;
}

/** Returns the brokers that can have a part of the history. If no broker group stores the topic, it may have been deleted recently. */
export function historySources({ groups }: ClusterView, { topic }: HistoryQuery): HistorySources {
  const storing = groups.filter(
    (group) => topic === undefined || group.topics.has(topic) || group.hasUnknownTopics === true,
  );
  const related = storing.length > 0 ? storing : groups;
  return {
    brokers: related.flatMap(({ brokers }) => brokers),
    unrelated: new Set(groups.filter((group) => !related.includes(group)).map(({ name }) => name)),
  };
}

/** Reads one broker's part of a history. Returns the error instead of throwing it. */
export async function brokerHistory(
  ask: QueryBroker,
  { name, clientAddress }: BrokerInfo,
  query: HistoryQuery,
): Promise<BrokerHistory | FlotillaError> {
  const result = await ask(clientAddress, (broker) =>
    broker
      .call('History', query)
      .then(historyFrom, (error: unknown) => (FlotillaError.is(error) ? error : undefined)),
  );
  if (result instanceof FlotillaError && result.code === 'UNSUPPORTED')
    return new FlotillaError('UNSUPPORTED', `${name} runs a release that records no history; upgrade it`);
  if (result === undefined || (result instanceof FlotillaError && result.isPassing))
    return new FlotillaError('UNREACHABLE', `${name} did not respond`, { cause: result });
  return result;
}

/**
 * Reads a history from every broker and combines the responses. It needs no leader.
 * @throws FlotillaError INVALID_ARGUMENT, TOPIC_NOT_FOUND, GROUP_NOT_FOUND, or a broker's error if no broker returned a history
 */
export async function clusterHistory(
  view: ClusterView,
  ask: QueryBroker,
  query: HistoryQuery,
): Promise<History> {
  const fault = historyQueryProblem(query);
  if (fault !== undefined) throw new FlotillaError('INVALID_ARGUMENT', fault);
  const { brokers, unrelated } = historySources(view, query);
  const results = await Promise.all(
    brokers.map(async (broker) => ({ broker: broker.name, result: await brokerHistory(ask, broker, query) })),
  );
  const parts = results.flatMap(({ result }) => (result instanceof FlotillaError ? [] : [result]));
  const failures = results.flatMap(({ broker, result }) =>
    result instanceof FlotillaError ? [{ broker, result }] : [],
  );
  if (parts.length === 0) throw noHistory(failures.map(({ result }) => result));
  const hasAllGroups = view.groups.every(
    ({ name }) => unrelated.has(name) || parts.some((part) => part.brokerGroup === name),
  );
  if (hasAllGroups && !parts.some(({ isKnown }) => isKnown)) throw notFound(view, query);
  const merged = mergeHistory(parts, {
    lastStep: lastStepOf(parts),
    sinceMs: query.sinceMs ?? historyMs,
    unrelated,
  });
  const absent = view.groups.filter(({ name }) => !unrelated.has(name)).flatMap(absentMembers);
  const missing = [
    ...failures.map(({ broker, result }) => ({ broker, reason: result.message })),
    ...absent.map((broker) => ({ broker, reason: `${broker} is not registered with a NameServer` })),
  ];
  return { ...merged, missing };
}

function noHistory(errors: readonly FlotillaError[]): FlotillaError {
  const text = 'no broker responded, so no history is available; run `flotilla cluster health`';
  return errors.find(({ code }) => code !== 'UNREACHABLE') ?? new FlotillaError('UNREACHABLE', text);
}

function notFound({ groups }: ClusterView, { topic, group = '' }: HistoryQuery): FlotillaError {
  if (topic === undefined)
    return new FlotillaError('GROUP_NOT_FOUND', `consumer group ${group} does not exist`);
  const names = groups.flatMap(({ topics }) => [...topics.keys()]);
  return new FlotillaError('TOPIC_NOT_FOUND', `topic ${topic} does not exist${didYouMean(topic, names)}`);
}
