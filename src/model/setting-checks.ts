// Checks of a change to settings. The servers enforce them, and the previews of the CLI and the dashboard predict their result.
import { FlotillaError } from '../errors/flotilla-error.ts';
import { done, refused, type Outcome } from '../errors/outcome.ts';
import { isComplete, hasLeader, formatGap, type ClusterView } from './cluster.ts';
import { groupSettings, type GroupSettings } from './groups.ts';
import { moveCooldownMs } from './placement.ts';
import {
  formatForTopic,
  changedTopic,
  canBecome,
  isSharedInOrder,
  growthProblem,
  type TopicUpdate,
  type TopicChange,
  type TopicConfig,
} from './topics.ts';
import { dataFormats } from './data-formats.ts';
import { changedValues, formatToStore } from './setting-table.ts';

/**
 * Extra time that a refusal adds when it tells the user how long a topic's cooldown will last. The topic's home needs up to one
 * second to announce a slice move, and another second to announce the end of the cooldown.
 */
const settlingMs = 2000;

/**
 * Returns the settings that a topic would have after the update.
 * @throws FlotillaError the error that the cluster would return
 */
export function previewUpdate(
  config: TopicConfig,
  update: TopicUpdate,
  view: ClusterView,
  nowMs: number,
): TopicConfig {
  const { queues = config.queues } = update;
  throwIfRefused(
    typeProblem(config, update) ?? indexProblem(config, update) ?? readyForSettings(update, view),
  );
  if (queues < config.queues)
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `topic ${config.name} has ${config.queues} queues, and the number of queues cannot be reduced`,
    );
  if (isSharedInOrder(config) && queues > config.queues) {
    throwIfRefused(readyToGrow(config, queues, view));
    throwIfRefused(cooldownRefusal(config, nowMs));
  }
  return changedTopic(config, update);
}

/** Throws the result of one of the broker's own checks if it is a refusal. */
export function throwIfRefused(outcome: Outcome<unknown> | undefined): void {
  if (outcome?.kind === 'refused') throw new FlotillaError(outcome.code, outcome.message);
}

/**
 * Checks whether a topic can get these settings now. Every broker group must support them, even one that
 * does not host the topic, because any broker may serve requests for the topic and an older broker cannot decode them.
 */
export function readyForSettings(settings: Omit<TopicChange, 'name'>, view: ClusterView): Outcome<null> {
  const format = formatForTopic(settings);
  return format === 0 ? done(null) : everyGroupHas(format, view);
}

/** Checks whether every broker group can store a consumer group with these settings. */
export function readyForGroupSettings(settings: GroupSettings, view: ClusterView): Outcome<null> {
  const format = formatToStore(groupSettings, changedValues(groupSettings, settings));
  return format === 0 ? done(null) : everyGroupHas(format, view);
}

/** Returns a refusal unless every broker group of the cluster uses the data format. */
export function everyGroupHas(format: number, view: ClusterView): Outcome<null> {
  if (!isComplete(view))
    return refused('CHANGE_PENDING', 'this server has not discovered the broker groups yet; retry later');
  const known = view.groups.map(({ name }) => name);
  const gap = formatGap(view, known, format);
  return gap === undefined ? done(null) : refused('CHANGE_PENDING', gap);
}

/**
 * Checks whether the queue count of a multi-group FIFO topic can be raised to `queues` now. Returns CHANGE_PENDING if a broker
 * group has no leader or its data format is too old.
 */
export function readyToGrow(topic: TopicConfig, queues: number, view: ClusterView): Outcome<null> {
  const problem = growthProblem(topic, queues);
  if (problem !== undefined) return refused('INVALID_ARGUMENT', problem);
  const known = view.groups.map(({ name }) => name);
  // Every broker group that hosts the topic needs a leader to apply the change. A broker group that missed the change would keep
  // appending messages to the old queues.
  const holders = topic.placement?.groups.filter((name) => known.includes(name)) ?? [];
  const led = view.groups.filter(hasLeader).map(({ name }) => name);
  const gap = formatGap(view, known, dataFormats.growth) ?? leaderGap(led, holders, 1);
  return gap === undefined ? done(null) : refused('CHANGE_PENDING', gap);
}

/** Returns an error message unless `led` includes all `needed` broker groups, and at least `count` in total. */
export function leaderGap(
  led: readonly string[],
  needed: readonly string[],
  count: number,
): string | undefined {
  const missing = needed.find((name) => !led.includes(name));
  if (missing !== undefined) return `broker group "${missing}" has no leader`;
  return led.length < count ? `only ${led.length} broker groups have a leader` : undefined;
}

export function typeProblem(config: TopicConfig, { name, type }: TopicUpdate): Outcome<never> | undefined {
  if (type === undefined || canBecome(config.type, type)) return undefined;
  const text = `topic ${name} has type ${config.type}, and a topic's type cannot be changed, except from NORMAL, DELAY or TRANSACTION to MIXED; create a new topic instead`;
  return refused('INVALID_ARGUMENT', text);
}

/** Reads rely on the levels of all of a topic's messages being indexed, and a change does not reindex old messages. */
export function indexProblem(config: TopicConfig, { name, index }: TopicUpdate): Outcome<never> | undefined {
  if (index !== 'levels' || config.index === 'levels') return undefined;
  const text = `the index of topic ${name} cannot be changed to levels; choose it when you create a topic`;
  return refused('INVALID_ARGUMENT', text);
}

/**
 * Returns a refusal while the topic is in the cooldown after a placement change, and undefined otherwise.
 * @param nowMs the current time, in ms since 1970
 */
export function cooldownRefusal({ name, placement }: TopicConfig, nowMs: number): Outcome<never> | undefined {
  if (placement === undefined || placement.formerOwners.length === 0) return undefined;
  const leftMs = Math.min(moveCooldownMs, placement.version + moveCooldownMs - nowMs) + settlingMs;
  const why =
    leftMs > 0
      ? `less than a minute ago; try again in ${Math.ceil(leftMs / 1000)} s`
      : 'and stays in cooldown until all its broker groups have had a leader for 60 s; see flotilla cluster health';
  return refused(
    'CHANGE_PENDING',
    `topic ${name} cannot be changed yet: it was moved or its queue count was increased ${why}`,
  );
}
