// The decisions of a topic restore. They depend only on what the leaders have reported. A mistake throws a FlotillaError.
import { command } from '../../../errors/command.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { ownerOf, ownersOf, placed, versionOf } from '../../../model/placement.ts';
import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import { restoredGroup } from '../../../model/backup/restored-groups.ts';
import {
  alreadyDeletedText,
  formerOwnerProblem,
  type ArchivedPart,
  type Inspection,
  type RestoreTarget,
} from '../../../model/backup/topic-restore.ts';
import { canBecome, isOrdered, slicesOf, type TopicConfig } from '../../../model/topics.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { maySeeGroup, type Rights } from '../../access/rights.ts';

/** `RestoreTopicRequest` in admin.proto describes the fields. */
export interface TopicRestoreRequest {
  readonly name: string;
  readonly target: string;
  readonly atMs: number;
  readonly run: string;
  readonly dryRun: boolean;
}

/** The source topic in all its broker groups. */
export interface Source {
  readonly config: TopicConfig;
  readonly parts: ReadonlyMap<string, ArchivedPart>;
  /** Describes the messages that the archive lacks. */
  readonly missing: readonly string[];
}

export const useAnotherName = 'restore it under another name with --as';

export function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** Broker groups delete a topic at slightly different times, so it counts as existing until the last of them has deleted it. */
export function chooseSource(
  { name, atMs }: TopicRestoreRequest,
  found: ReadonlyMap<string, Inspection>,
): Source {
  const all = [...found].flatMap(([group, { part }]) => (part === undefined ? [] : [[group, part] as const]));
  const existing = all.filter(([, { deletedMs }]) => deletedMs === 0 || deletedMs >= atMs);
  const [main] = existing.toSorted(
    ([, a], [, b]) =>
      Number(b.deletedMs === atMs) - Number(a.deletedMs === atMs) ||
      versionOf(b.config) - versionOf(a.config),
  );
  if (main === undefined) throw notFound(name, atMs, [...found.values()]);
  const { config } = main[1];
  const { placement } = config;
  const parts = new Map(
    all.filter(([group, part]) => {
      if (isPerBrokerGroup(name) || group === main[0]) return true;
      return placement?.groups.includes(group) === true && part.config.type === config.type;
    }),
  );
  const lacking = (placement?.groups ?? []).filter((group) => found.has(group) && !parts.has(group));
  if (lacking.some((group) => found.get(group)?.problem === formerOwnerProblem))
    throw formerOwner(name, atMs);
  const missing = [
    ...lacking.map(
      (group) =>
        `the messages in broker group ${group}, because ${(found.get(group)?.problem ?? '') || 'its archive lacks the topic'}`,
    ),
    ...[...parts.values()].flatMap((part) => part.missing),
  ];
  return { config, parts, missing };
}

function formerOwner(name: string, atMs: number): FlotillaError {
  return new FlotillaError(
    'FORBIDDEN',
    `your user had neither the right "sub" nor "admin" on topic ${name} at ${timeText(atMs)}; choose a later time, or ask an administrator to restore it`,
  );
}

function notFound(name: string, atMs: number, found: readonly Inspection[]): FlotillaError {
  const deletedMs = Math.max(...found.map(({ part }) => part?.deletedMs ?? 0));
  const isWithheld = found.some(({ problem }) => problem === formerOwnerProblem);
  if (isWithheld && deletedMs === 0) return formerOwner(name, atMs);
  const problems = found
    .map(({ problem }) => problem)
    .filter((problem) => problem !== '' && problem !== formerOwnerProblem);
  const time = timeText(atMs);
  let text = `the archive has no topic ${name} at ${time}; check the name, and choose a time before the deletion, which \`flotilla audit --action topic.delete\` shows`;
  if (deletedMs > 0) text = alreadyDeletedText(name, time, timeText(deletedMs));
  else if (problems.length === found.length) text = `the archive does not cover ${time}`;
  return new FlotillaError('INVALID_ARGUMENT', [text, ...problems].join('; '));
}

interface Existing extends Pick<RestoreTarget, 'isUsed' | 'deletedMs'> {
  readonly config: TopicConfig;
  /** Whether a broker group has left the cluster since the requested time. */
  readonly mayHaveMoved: boolean;
}

/** Checks that a new restore may add its messages to an existing topic. */
export function checkExisting(
  { name, target, atMs }: TopicRestoreRequest,
  source: Source,
  existing: Existing,
): void {
  const [archived, { type }] = [source.config.type, existing.config];
  let problem: string | undefined;
  if (!canBecome(archived, type))
    problem = `exists with type ${type}, but the archived topic has type ${archived}`;
  else if (name === target) problem = recreationProblem(atMs, source, existing);
  else if (existing.isUsed) problem = 'already exists and has messages';
  if (problem !== undefined)
    throw new FlotillaError('CHANGE_REFUSED', `topic ${target} ${problem}; ${useAnotherName}`);
}

function recreationProblem(atMs: number, { parts }: Source, existing: Existing): string | undefined {
  const { queues, placement } = existing.config;
  const hint =
    existing.deletedMs > 0
      ? ` (to undo its last deletion, pass ${command`--at ${timeText(existing.deletedMs)}`})`
      : '';
  if ([...parts.values()].some(({ deletedMs }) => deletedMs === 0))
    return `exists and has not been deleted since ${timeText(atMs)}${hint}, so a restore would duplicate its messages`;
  if (sum(parts, 'retained') > 0 && queues * (placement?.groups.length ?? 1) > 1)
    return 'has several queues, so it cannot store retained messages';
  return existing.isUsed && existing.mayHaveMoved
    ? 'exists, and a broker group that has left the cluster may already have restored it'
    : undefined;
}

/**
 * Returns the settings with which to create the target. It keeps its broker groups if they are still open.
 * @param open the broker groups that accept new topics
 */
export function newTarget(
  clock: Clock,
  name: string,
  { config, parts }: Source,
  open: readonly string[],
): TopicConfig {
  const { placement, ...settings } = config;
  const permission = holdsSends(config) ? 'READ' : config.permission;
  if (isPerBrokerGroup(name) || (placement === undefined && open.length === 1))
    return { ...settings, name, permission };
  const kept = (placement === undefined ? [...parts.keys()] : ownersOf(placement)).filter((group) =>
    open.includes(group),
  );
  const first = placed(kept.length > 0 ? kept : open.slice(0, 1), clock.wallMs(), slicesOf(config));
  return {
    ...settings,
    name,
    permission,
    placement: { ...first, goal: kept.length > 0 ? (placement?.goal ?? []) : [] },
  };
}

export function holdsSends({ type, permission }: TopicConfig): boolean {
  return isOrdered(type) && permission === 'READ_WRITE';
}

/** Returns `RestorePlan.owners`. @param hosts the broker groups that have the target */
export function ownersFor(
  { type, queues, placement }: TopicConfig,
  hosts: readonly string[],
): readonly string[] {
  if (!isOrdered(type)) return placement === undefined ? hosts : ownersOf(placement);
  return Array.from(
    { length: queues },
    (_, queue) => placement?.groups[ownerOf(placement, queue)] ?? hosts[0] ?? '',
  );
}

export function isRetainedOnly(
  { name, target }: TopicRestoreRequest,
  { parts }: Source,
  targets: readonly RestoreTarget[],
): boolean {
  return name === target && [...targets, ...parts.values()].some(({ hasSessions }) => hasSessions);
}

function sum(parts: Source['parts'], field: 'messages' | 'pending' | 'retained' | 'sessions'): number {
  return [...parts.values()].reduce((total, part) => total + part[field], 0);
}

function groupsOf({ parts }: Source): string[] {
  return [...new Set([...parts.values()].flatMap((part) => part.groups))].toSorted();
}

/** Returns the source's consumer groups on which the caller has no right, under either their old or their new name. */
export function foreignGroups(
  { name, target }: TopicRestoreRequest,
  source: Source,
  rights: Rights,
): string[] {
  return groupsOf(source).filter(
    (group) =>
      !maySeeGroup(rights, group) || !maySeeGroup(rights, restoredGroup(group, name, target) ?? group),
  );
}

/**
 * Returns what the restore includes, and describes the rest.
 * @param foreign the result of `foreignGroups`. These groups are never named, and a copy under another name omits them
 */
export function contentsOf(
  request: TopicRestoreRequest,
  source: Source,
  retainedOnly: boolean,
  foreign: readonly string[],
): { messages: number; pending: number; retained: number; groups: string[]; omitted: string[] } {
  const { parts } = source;
  const [messages, pending, retained, sessions] = [
    sum(parts, 'messages'),
    sum(parts, 'pending'),
    sum(parts, 'retained'),
    sum(parts, 'sessions'),
  ];
  const omitted = sessions > 0 ? [`the sessions (${sessions}); their clients must subscribe again`] : [];
  if (retainedOnly && messages + pending > 0)
    omitted.push(
      `the queued messages (${messages + pending}), because MQTT subscribers would receive them again; to read them, ${useAnotherName}`,
    );
  if (!retainedOnly && retained > 0)
    omitted.push(`the retained messages (${retained}), which need the original name`);
  const progress = progressOf(request, source, retainedOnly, foreign);
  return {
    ...(retainedOnly ? { messages: 0, pending: 0, retained } : { messages, pending, retained: 0 }),
    groups: progress.groups,
    omitted: [...omitted, ...progress.omitted],
  };
}

function progressOf(
  { name, target }: TopicRestoreRequest,
  source: Source,
  retainedOnly: boolean,
  foreign: readonly string[],
): { groups: string[]; omitted: string[] } {
  const omitted: string[] = [];
  const groups: string[] = [];
  const hidden = new Set(foreign);
  for (const group of groupsOf(source).filter((one) => !hidden.has(one))) {
    const restored = retainedOnly ? undefined : restoredGroup(group, name, target);
    if (restored === undefined) omitted.push(`the progress of the subscription ${group}`);
    else groups.push(restored);
  }
  if (hidden.size > 0 && (retainedOnly || name !== target))
    omitted.push('the progress of the consumer groups on which you have no right');
  return { groups, omitted };
}
