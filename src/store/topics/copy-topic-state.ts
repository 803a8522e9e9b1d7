// What a move and a restore do with each part of a topic's state (S128). The compiler rejects a new field until it is listed here, and a
// new table until `test/store/copy-topic-state.test.ts` lists it, so that neither can omit it.
import { isSameFilter, type FilterExpression } from '../../model/filter/message-filter.ts';
import type { GroupFilters } from '../codecs/group-filters.ts';
import type { TopicRetentionCommand } from '../commands/floor.ts';
import type { OffsetsCommand } from '../commands/offsets.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { setFilters } from './apply-offsets-command.ts';
import { applyRetentionCommand } from './apply-retention-command.ts';
import type { TopicState } from './topics.ts';

type CopyCommand = TopicRetentionCommand | Extract<OffsetsCommand, { kind: 'setFilters' }>;

interface TopicCopy {
  /** The topic in its original broker group or history, with its consumer groups' progress. */
  readonly original: TopicState;
  readonly target: TopicState;
  /** Returns a consumer group's name on the target, or undefined if the group is not copied. */
  readonly groupOf: (original: string) => string | undefined;
  /** Whether a consumer group that has filters on the target also gets the original's. */
  readonly mergesFilters: boolean;
}

type Copier = (copy: TopicCopy) => readonly CopyCommand[];

/**
 * Either the function that copies a field, or the reason why it needs none:
 * - `with messages`: it refers to offsets, so it travels with the messages (`relocation/` and `broker/archive/restore/topic-copier.ts`).
 * - `rows`: a table that `topicTables` lists, which moves with a whole topic. A restore copies only its retained messages.
 * - `local`: it describes this broker group or this incarnation of the topic.
 * - `cluster`: every broker group has it.
 * - `derived`: it is computed from other fields, or is not stored.
 */
type Handling = Copier | 'with messages' | 'rows' | 'local' | 'cluster' | 'derived';
export type Fields<T> = {
  [K in keyof T as T[K] extends (...args: never[]) => unknown ? never : K]-?: Handling;
};

const topicFields: Fields<TopicState> = {
  addressUses: copyAddressUses,
  implicitGroup: copyImplicitGroup,
  config: 'with messages',
  groups: 'with messages',
  growths: 'with messages',
  barriers: 'with messages',
  inheritance: 'with messages',
  restore: 'with messages',
  ends: 'with messages',
  departed: 'local',
  deleted: 'local',
  deletedMs: 'local',
  startOffset: 'local',
  highestEnd: 'local',
  cooldownElapsedMs: 'local',
  keepsBelowFloor: 'local',
  firstQueue: 'local',
  nameBytes: 'derived',
  queueIds: 'derived',
  storedQueueIds: 'derived',
  isInternal: 'derived',
  routed: 'derived',
  bytes: 'derived',
  recentlyStored: 'derived',
  recentPollMs: 'derived',
};

const progressFields: Fields<QueueProgress> = {
  filters: copyFilters,
  next: 'with messages',
  leases: 'with messages',
  finishedAhead: 'with messages',
  deferred: 'with messages',
  mode: 'with messages',
  idleMs: 'with messages',
  owners: 'with messages',
  ref: 'derived',
  attempts: 'derived',
  waiting: 'derived',
  skipped: 'derived',
  committed: 'derived',
  leased: 'derived',
  outstanding: 'derived',
  isSettled: 'derived',
  isFenced: 'derived',
  nextExpiryMs: 'derived',
  parkable: 'derived',
  rewinds: 'derived',
  recentlyConsumed: 'derived',
  recentlyRedelivered: 'derived',
};

/**
 * Returns the commands that give the target the original's state, apart from the state that travels with the messages. The caller
 * applies them after it has created the consumer groups' progress. The list is empty if the target lacks nothing.
 */
export function copyTopicState(copy: TopicCopy): readonly CopyCommand[] {
  return [topicFields, progressFields]
    .flatMap((fields): readonly Handling[] => Object.values(fields))
    .flatMap((handling) => (typeof handling === 'string' ? [] : handling(copy)));
}

function copyAddressUses({ original, target }: TopicCopy): readonly CopyCommand[] {
  const uses = original.addressUses & ~target.addressUses;
  return uses === 0 ? [] : [{ kind: 'addAddressUses', name: target.config.name, uses }];
}

function copyImplicitGroup({ original, target, groupOf }: TopicCopy): readonly CopyCommand[] {
  const group = original.implicitGroup === undefined ? undefined : groupOf(original.implicitGroup);
  return group === undefined || target.isConsumedBy(group)
    ? []
    : [{ kind: 'markImplicitGroup', name: target.config.name }];
}

function copyFilters({ original, target, groupOf, mergesFilters }: TopicCopy): readonly CopyCommand[] {
  return [...original.groups.keys()].flatMap((name) => {
    const [group, filters] = [groupOf(name), original.filtersOf(name)];
    if (group === undefined || filters === undefined) return [];
    return mergesFilters || target.filtersOf(group) === undefined ? addFilters(target, group, filters) : [];
  });
}

/** Returns the command that adds filters from another broker group or history, unless the consumer group has them all. */
export function addFilters(target: TopicState, group: string, filters: GroupFilters): readonly CopyCommand[] {
  const own = target.filtersOf(group);
  // Finished messages look like skipped ones, so a new filter must not recover any.
  const value = own === undefined ? { ...filters, from: [], startupEndMs: 0 } : merged(own, filters);
  return value === undefined ? [] : [{ kind: 'setFilters', topic: target.config.name, group, value }];
}

/** Returns undefined if the group already knows all the other filters. */
function merged(own: GroupFilters, others: GroupFilters): GroupFilters | undefined {
  const known = [...own.filters, ...own.expired.map(({ source }) => source)];
  const isNew = (filter: FilterExpression): boolean => !known.some((one) => isSameFilter(one, filter));
  const [filters, expired] = [
    others.filters.filter(isNew),
    others.expired.filter(({ source }) => isNew(source)),
  ];
  return filters.length + expired.length === 0
    ? undefined
    : { ...own, filters: [...own.filters, ...filters], expired };
}

/** Applies the commands of `copyTopicState` as part of another command. */
export function applyCopied(
  state: Parameters<typeof setFilters>[0],
  target: TopicState,
  commands: readonly CopyCommand[],
): void {
  for (const command of commands)
    if (command.kind === 'setFilters') setFilters(state, target, command.group, command.value);
    else applyRetentionCommand(state, command);
}
