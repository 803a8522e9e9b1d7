import { done, mapDone, refused, type Failure, type Outcome } from '../../errors/outcome.ts';
import {
  logStart,
  type LogPlace,
  type MessageScan,
  type MessageSearch,
} from '../../model/message/message-search.ts';
import type { MessageTrace } from '../../model/message/message-trace.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { scanMessages, searchMessages, traceMessage } from '../operations/messages.ts';
import { groupsWith } from '../view/topics.ts';
import { firstOf, formatPlaces, type GroupRecord, type Places } from './found-messages.ts';

export interface SearchPage {
  readonly messages: GroupRecord[];
  /** The cursor of the next page, or '' after the last one. */
  readonly next: string;
  /** The broker groups that did not respond. */
  readonly missing: string[];
}

export interface ScanPage extends SearchPage {
  /** The number of messages that the broker groups examined. */
  readonly scanned: number;
  /** The store time up to which the scan is complete, or 0 after the last page. */
  readonly reachedMs: number;
  /** The cursor with which a later scan finds only newer messages. */
  readonly latest: string;
}

/**
 * Returns the broker groups to search, each with the log position at which to start. `after` is the cursor from the previous
 * page, and is empty for the first page.
 */
export async function groupsOf(
  backend: ClusterBackend,
  { topic }: Pick<MessageSearch, 'topic'>,
  after: Places,
  limits: CallLimits,
): Promise<Outcome<Places>> {
  if (after.size > 0) return done(after);
  const { groups } = backend.view;
  const having = groupsWith(topic, groups);
  if (topic !== '' && having.length === 0) {
    // The cluster view may not show a newly created topic yet.
    const found = await backend.lookupTopic(topic, limits);
    if (found.kind !== 'done') return found;
    if (found.value === undefined) return refused('TOPIC_NOT_FOUND', `topic ${topic} does not exist`);
  }
  const searched = having.length > 0 ? having : groups;
  if (searched.length === 0) return refused('NO_LEADER', 'no broker group is known');
  return done(new Map(searched.map(({ name }) => [name, logStart])));
}

/**
 * Returns a copy of `limits` with which a call does not wait out a long outage. The call fails if its broker group has been
 * leaderless for longer than an election takes.
 */
export function withoutMissing(limits: CallLimits): CallLimits {
  return { ...limits, onMissing: () => undefined };
}

interface Responses<Res> {
  readonly results: readonly (Res & { readonly brokerGroup: string })[];
  /** The broker groups that did not respond. */
  readonly missing: string[];
}

/**
 * Calls the given broker groups concurrently. Fails if none of them responds, or if a leader is too old for the request, because
 * the caller would otherwise report a healthy broker group as unavailable.
 */
export async function callGroups<Res extends object>(
  brokerGroups: Iterable<string>,
  call: (brokerGroup: string) => Promise<Outcome<Res>>,
): Promise<Outcome<Responses<Res>>> {
  const outcomes = await Promise.all(
    [...brokerGroups].toSorted().map(async (name) => [name, await call(name)] as const),
  );
  const results: (Res & { brokerGroup: string })[] = [];
  const missing: string[] = [];
  let failure: Failure | undefined;
  for (const [brokerGroup, outcome] of outcomes) {
    if (outcome.kind === 'done') results.push({ ...outcome.value, brokerGroup });
    else if (outcome.kind === 'refused' && outcome.code === 'UNSUPPORTED')
      return refused('UNSUPPORTED', `broker group ${brokerGroup}: ${outcome.message}`);
    else {
      missing.push(brokerGroup);
      failure ??= outcome;
    }
  }
  return results.length === 0 && failure !== undefined ? failure : done({ results, missing });
}

/** Searches the given broker groups, oldest first, and merges their results. Leaders of older releases support this search. */
export async function searchGroups(
  backend: ClusterBackend,
  wanted: MessageSearch,
  places: Places,
  limits: CallLimits,
): Promise<Outcome<SearchPage>> {
  const responses = await callGroups(places.keys(), async (brokerGroup) => {
    const from = places.get(brokerGroup) ?? logStart;
    const outcome = await backend.call(searchMessages, { brokerGroup, wanted, from }, withoutMissing(limits));
    return mapDone(outcome, ({ found, next }) => ({ found, next, from }));
  });
  return mapDone(responses, ({ results, missing }) => {
    const { messages, places: rest } = firstOf(results, { max: wanted.max, order: 'oldest' });
    return { messages, next: formatPlaces(rest), missing };
  });
}

/**
 * Scans the given broker groups and merges their results.
 * @param since the places before which the scan ignores messages
 */
export async function scanGroups(
  backend: ClusterBackend,
  wanted: MessageScan,
  { places, since }: { readonly places: Places; readonly since: Places },
  limits: CallLimits,
): Promise<Outcome<ScanPage>> {
  const responses = await callGroups(places.keys(), async (brokerGroup) => {
    const start = { from: places.get(brokerGroup) ?? logStart, since: since.get(brokerGroup) ?? logStart };
    const outcome = await backend.call(
      scanMessages,
      { brokerGroup, wanted, ...start },
      withoutMissing(limits),
    );
    return mapDone(outcome, (result) => ({
      ...result,
      from: placeBefore(result.found[0]?.next) ?? start.from,
    }));
  });
  return mapDone(responses, ({ results, missing }) => {
    const { messages, places: rest, reachedMs = 0 } = firstOf(results, wanted);
    const ends = results.map(({ brokerGroup, end }) => [brokerGroup, { position: end, passed: 0 }] as const);
    const latest = new Map([...since, ...ends, ...(wanted.order === 'oldest' ? rest : [])]);
    // A missing broker group stays in the cursor, so that each later page includes it or reports it as missing.
    const unread = rest.size === 0 ? [] : [...places].filter(([name]) => missing.includes(name));
    const next = formatPlaces(new Map([...rest, ...unread]));
    const scanned = results.reduce((sum, result) => sum + result.scanned, 0);
    return { messages, next, missing, scanned, reachedMs, latest: formatPlaces(latest) };
  });
}

/** Converts the place after a message into the place before it. */
function placeBefore(place: LogPlace | undefined): LogPlace | undefined {
  return place && { position: place.position, passed: place.passed - 1 };
}

/** Traces a message in the given broker groups and merges their results. Fails only if no broker group responds. */
export async function traceInGroups(
  backend: ClusterBackend,
  wanted: { readonly messageId: string; readonly topic: string },
  brokerGroups: readonly string[],
  limits: CallLimits,
): Promise<Outcome<MessageTrace>> {
  const outcomes = await Promise.all(
    brokerGroups.map((brokerGroup) =>
      backend.call(traceMessage, { brokerGroup, ...wanted }, withoutMissing(limits)),
    ),
  );
  const traces = outcomes.flatMap((outcome) => (outcome.kind === 'done' ? [outcome.value] : []));
  const [failure] = outcomes.flatMap((outcome) => (outcome.kind === 'done' ? [] : [outcome]));
  if (traces.length === 0 && failure !== undefined) return failure;
  const silent = brokerGroups.filter((_group, at) => outcomes[at]?.kind !== 'done');
  return done({
    steps: byTime(traces.flatMap(({ steps }) => syncedBeforeDelivery(steps))),
    consumption: traces.flatMap(({ consumption }) => consumption),
    gaps: [
      ...traces.flatMap(({ gaps }) => gaps),
      ...silent.map((group) => `broker group ${group} did not respond, so its part of the trace is missing`),
    ],
  });
}

/**
 * A leader dates the step `synced` by a later log entry, which may follow the delivery's. A delivery is committed with or after its
 * message, so its time is the better estimate then.
 */
function syncedBeforeDelivery(steps: MessageTrace['steps']): MessageTrace['steps'] {
  return steps.map((step, at) => {
    if (step.step !== 'synced' || step.atMs === undefined) return step;
    const delivered = steps.slice(at).find((later) => later.step === 'delivered');
    return { ...step, atMs: Math.min(step.atMs, delivered?.atMs ?? Infinity) };
  });
}

/**
 * Sorts the steps of a message trace by time, keeping the order within each broker group. A step without a timestamp is sorted as
 * if it had the previous step's timestamp.
 */
function byTime(steps: MessageTrace['steps']): MessageTrace['steps'] {
  let lastMs = 0;
  const timed = steps.map((step) => {
    lastMs = step.atMs ?? lastMs;
    return { step, ms: lastMs };
  });
  return timed.toSorted((a, b) => a.ms - b.ms).map(({ step }) => step);
}
