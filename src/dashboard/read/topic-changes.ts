import { retentionEffect } from '../../client/admin/retention-effect.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import {
  backlogPolicies,
  canBecome,
  changedTopic,
  permissions,
  topicIndexes,
  topicTypes,
  type TopicChange,
  type TopicConfig,
  type TopicType,
} from '../../model/topics.ts';
import type { NewTopic, TopicPlan } from '../model.ts';
import type { ClusterLink } from './cluster-link.ts';
import { periodIn } from './period-field.ts';

const timeoutMs = 5000;
const queuesByDefault = 8;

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
  const change = changeFrom(name, fields);
  if ((change.queues ?? before.queues) < before.queues)
    throw invalid(`the topic has ${before.queues} queues, and queues cannot be removed`);
  if (change.type !== undefined && !canBecome(before.type, change.type))
    throw invalid(`a ${before.type} topic cannot be changed to ${change.type}`);
  const plan = { before, after: changedTopic(before, change) };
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
  const { groups } = await link.cluster.clusterStatus();
  if (groups.some(({ topics }) => topics.has(name))) throw invalid(`topic "${name}" already exists`);
  return { name, type: typeIn(fields) ?? 'NORMAL', queues: numberIn(fields, 'queues') ?? queuesByDefault };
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

function typeIn(fields: URLSearchParams): TopicType | undefined {
  return topicTypes.find((known) => known === fields.get('type'));
}

function changeFrom(name: string, fields: URLSearchParams): TopicChange {
  const unconsumed = fields.get('unconsumed');
  return {
    name,
    type: typeIn(fields),
    queues: numberIn(fields, 'queues'),
    permission: permissions.find((known) => known === fields.get('permission')),
    unconsumed: unconsumed === 'keep' || unconsumed === 'drop' ? unconsumed : undefined,
    maxSendRate: numberIn(fields, 'maxSendRate'),
    maxSendBytes: numberIn(fields, 'maxSendBytes'),
    index: topicIndexes.find((known) => known === fields.get('index')),
    retentionMs: periodIn(fields, 'retention'),
    maxBacklogBytes: numberIn(fields, 'maxBacklogBytes'),
    maxBacklogMessages: numberIn(fields, 'maxBacklogMessages'),
    backlogPolicy: backlogPolicies.find((known) => known === fields.get('backlogPolicy')),
  };
}

/** Parses a numeric form field. Returns undefined for an empty field, which leaves the setting unchanged. */
function numberIn(fields: URLSearchParams, name: string): number | undefined {
  const text = fields.get(name)?.trim() ?? '';
  const number = Number(text);
  if (text === '') return undefined;
  if (!Number.isSafeInteger(number) || number < 0) throw invalid(`"${text}" is not a non-negative integer`);
  return number;
}

function invalid(message: string): FlotillaError {
  return new FlotillaError('INVALID_ARGUMENT', message);
}
