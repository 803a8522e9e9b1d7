import { retentionEffect } from '../../client/admin/retention-effect.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { topicSettings, withTopicDefaults, type TopicChange, type TopicConfig } from '../../model/topics.ts';
import { previewUpdate, readyForSettings, throwIfRefused } from '../../model/setting-checks.ts';
import { valuesOf, currentValue } from '../../model/setting-table.ts';
import { settingsInForm } from './setting-fields.ts';
import type { NewTopic, TopicPlan } from '../model.ts';
import type { ClusterLink } from './cluster-link.ts';

const timeoutMs = 5000;

/**
 * Returns a topic's settings before and after the requested change, without applying the change.
 * @throws FlotillaError INVALID_ARGUMENT, TOPIC_NOT_FOUND
 */
export async function planTopic(
  link: ClusterLink,
  name: string,
  fields: URLSearchParams,
): Promise<TopicPlan> {
  // Ignore unavailable broker groups, because any broker group that hosts the topic can report its settings.
  const { config: before } = await link.cluster.describeTopic(name, () => undefined);
  const entered = changeFrom(name, fields);
  // Check only what the confirmation submits, because an older data format refuses newer settings even at their defaults.
  const differing = topicSettings.filter(
    (setting) => entered[setting.field] !== currentValue(setting, before),
  );
  const change = { name, ...valuesOf(differing, ({ field }) => entered[field]) };
  const view = await link.cluster.clusterStatus();
  const plan = { before, after: previewUpdate(before, change, view, Date.now()) };
  return { ...plan, expiry: await retentionEffect(link.admin, plan, { timeoutMs }) };
}

export async function changeTopic(link: ClusterLink, name: string, fields: URLSearchParams): Promise<void> {
  await link.admin.updateTopic(changeFrom(name, fields), { timeoutMs });
}

/**
 * Returns the settings of the topic that the form would create, without creating the topic.
 * @throws FlotillaError INVALID_ARGUMENT
 */
export async function planNewTopic(
  link: ClusterLink,
  name: string,
  fields: URLSearchParams,
): Promise<NewTopic> {
  const view = await link.cluster.clusterStatus();
  if (view.groups.some(({ topics }) => topics.has(name))) throw invalid(`topic "${name}" already exists`);
  const topic = withTopicDefaults(changeFrom(name, fields));
  throwIfRefused(readyForSettings(topic, view));
  return topic;
}

/** Creates the topic and returns its name. */
export async function createTopic(link: ClusterLink, fields: URLSearchParams): Promise<string> {
  const name = fields.get('name')?.trim() ?? '';
  const config: TopicConfig = await link.admin.createTopic(changeFrom(name, fields), { timeoutMs });
  return config.name;
}

/**
 * Deletes a topic.
 * @throws FlotillaError INVALID_ARGUMENT unless the visitor typed the topic name as confirmation
 */
export async function deleteTopic(link: ClusterLink, name: string, fields: URLSearchParams): Promise<void> {
  if (fields.get('name')?.trim() !== name)
    throw invalid(`to confirm the deletion, type the topic name: ${name}`);
  await link.admin.deleteTopic(name, { timeoutMs });
}

function changeFrom(name: string, fields: URLSearchParams): TopicChange {
  return { name, ...settingsInForm(topicSettings, fields) };
}

function invalid(message: string): FlotillaError {
  return new FlotillaError('INVALID_ARGUMENT', message);
}
