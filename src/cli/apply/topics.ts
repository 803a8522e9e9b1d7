import { mqttThrough } from '../../client/admin/mqtt.ts';
import { formatBytes, formatPeriod } from '../../config/units.ts';
import { newTopicKey } from '../../gateway/admin/topic-admin.ts';
import { readyForSettings, wantedPlacement, wantedSpread } from '../../gateway/admin/wanted-groups.ts';
import { traceTopic } from '../../gateway/classic/names.ts';
import { validated } from '../../gateway/validate/rejected.ts';
import { defaultMqttTopic } from '../../model/mqtt/inspection.ts';
import { ownersOf, versionOf } from '../../model/placement.ts';
import { isPerBrokerGroup } from '../../model/resource-key.ts';
import { claimsTopic } from '../../model/sessions/claims.ts';
import { changedTopic, type TopicConfig, type TopicUpdate } from '../../model/topics.ts';
import { systemClock } from '../../runtime/clock.ts';
import { topicProblem } from '../../store/leader/topics.ts';
import { several } from '../shared/table.ts';
import { topicDefaults } from '../topic/commands.ts';
import { expiryOf } from '../topic/retention.ts';
import { messagesOf, mqttExtent, previewUpdate } from '../topic/run.ts';
import { waitForPlacement } from '../topic/spread.ts';
import {
  actionFor,
  changesBetween,
  invalid,
  planEach,
  throwIfRefused,
  warnOfOmitted,
  type Planning,
  type Settings,
  type Step,
} from './plan.ts';
import type { Declaration, Declarations } from './resource-file.ts';
import type { TopicSpec } from './schema.ts';

export function topicSettings(config: TopicConfig): Settings<keyof TopicSpec> {
  return {
    type: config.type,
    queues: config.queues,
    groups: brokerGroupsOf(config),
    permission: config.permission,
    unconsumed: config.unconsumed ?? 'keep',
    retention: formatPeriod(config.retentionMs),
    maxBacklog: size(config.maxBacklogBytes),
    maxBacklogMessages: config.maxBacklogMessages ?? 0,
    backlogPolicy: config.backlogPolicy ?? 'refuse',
    maxSendRate: config.maxSendRate ?? 0,
    maxSendBytes: size(config.maxSendBytes),
    index: config.index ?? 'on',
  };
}

/** Formats a limit in a decimal unit if that needs fewer digits, so that 40GB is not exported as 39062500KiB. */
function size(bytes = 0): string | number {
  if (bytes === 0) return 0;
  return Object.entries({ kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12 })
    .filter(([, factor]) => bytes % factor === 0)
    .map(([unit, factor]) => `${bytes / factor}${unit}`)
    .reduce((best, text) => (text.length < best.length - 1 ? text : best), formatBytes(bytes));
}

function brokerGroupsOf({ placement }: TopicConfig): string | undefined {
  return placement && (placement.goal.length > 0 ? placement.goal : ownersOf(placement)).toSorted().join();
}

/** Whether the brokers create the topic and choose its settings. */
export function isGeneratedTopic({ name, autoDeleteMs }: TopicConfig): boolean {
  return isPerBrokerGroup(name) || name === claimsTopic || autoDeleteMs !== undefined;
}

export function planTopics(planning: Planning, declarations: Declarations<TopicSpec>): Promise<Step[]> {
  const existing = new Map(planning.topics.map((topic) => [topic.name, topic]));
  return planEach(planning, declarations, (declaration) => {
    const { name } = declaration;
    if (isPerBrokerGroup(name)) throw invalid('the brokers manage this topic, so it cannot be declared');
    const current = existing.get(name);
    return current === undefined
      ? planCreation(planning, declaration)
      : planUpdate(planning, declaration, current);
  });
}

function defaultTopic(name: string): TopicConfig {
  return { name, type: 'NORMAL', ...topicDefaults };
}

function updateOf(
  name: string,
  { retention, maxBacklog, groups: _groups, ...others }: TopicSpec,
): TopicUpdate {
  return { name, retentionMs: retention, maxBacklogBytes: maxBacklog, ...others };
}

function planCreation({ admin, view }: Planning, { name, spec }: Declaration<TopicSpec>): Step {
  const defaults = defaultTopic(name);
  const config = changedTopic({ ...defaults, queues: spec.queues ?? defaults.queues }, updateOf(name, spec));
  throwIfRefused(validated(() => newTopicKey(name)));
  throwIfRefused(topicProblem(config));
  throwIfRefused(readyForSettings(config, view));
  throwIfRefused(wantedPlacement(systemClock, config, spec.groups ?? [], view));
  const changes = changesBetween(topicSettings(defaults), {
    ...topicSettings(config),
    groups: spec.groups?.join(),
  });
  return {
    kind: 'topic',
    name,
    action: 'create',
    changes,
    run: () => admin.createTopic(config, spec.groups),
  };
}

async function planUpdate(
  planning: Planning,
  declaration: Declaration<TopicSpec>,
  current: TopicConfig,
): Promise<Step> {
  const { admin, view, options } = planning;
  const { name, spec } = declaration;
  const before = topicSettings(current);
  warnOfOmitted(planning, declaration, topicSettings(defaultTopic(name)), before);
  const wanted = { ...changedTopic(current, updateOf(name, spec)), queues: spec.queues ?? current.queues };
  const changes = changesBetween(before, topicSettings(wanted));
  // Send only what differs, because a cluster with an older data format refuses newer settings even at their defaults.
  const differing = Object.entries(spec).filter(([key]) => changes.some(({ setting }) => setting === key));
  const update = updateOf(name, Object.fromEntries(differing));
  previewUpdate(current, update, view);
  const { groups = [] } = spec;
  const spreads = await needsSpread(planning, current, wanted, groups);
  if (spreads) changes.push({ setting: 'groups', before: brokerGroupsOf(current), after: groups.join() });
  const run = async (): Promise<void> => {
    if (differing.length > 0) await admin.updateTopic(update);
    if (spreads)
      await waitForPlacement(
        admin,
        await admin.spreadTopic(name, groups, false),
        performance.now() + options.timeout,
      );
  };
  return {
    kind: 'topic',
    name,
    action: actionFor(true, changes),
    changes,
    loss: await expiryOf(update, options),
    run,
  };
}

async function needsSpread(
  { admin, view }: Planning,
  current: TopicConfig,
  wanted: TopicConfig,
  groups: readonly string[],
): Promise<boolean> {
  if (groups.length === 0 || groups.toSorted().join() === brokerGroupsOf(current)) return false;
  throwIfRefused(wantedSpread(wanted, groups, view));
  // The broker's dry run would use the old number of queues.
  if (wanted.queues !== current.queues) return true;
  return versionOf(await admin.spreadTopic(current.name, groups, true)) !== versionOf(current);
}

export async function pruneTopics(
  { admin, topics }: Planning,
  declarations: Declarations<TopicSpec>,
): Promise<Step[]> {
  const steps: Step[] = [];
  for (const topic of topics) {
    const { name, index, queues } = topic;
    if (declarations.has(name) || isGeneratedTopic(topic) || name === traceTopic) continue;
    if (name === defaultMqttTopic || index === 'levels') continue;
    // An MQTT topic with a custom name has no level index if an operator or an older release created it.
    if (queues === 1 && (await mqttExtent(mqttThrough(admin), name)) !== '') continue;
    const status = await admin.describeTopic(name);
    const loss = `deletes ${several(messagesOf(status) + status.pending, 'message')}`;
    steps.push({
      kind: 'topic',
      name,
      action: 'delete',
      changes: [],
      loss,
      run: () => admin.deleteTopic(name),
    });
  }
  return steps;
}
