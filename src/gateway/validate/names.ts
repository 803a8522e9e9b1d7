import { fileNameBytesMax, topicFolder } from '../../commitlog/format/paths.ts';
import { deadLetterKey, resourceKey, splitKey } from '../../model/resource-key.ts';
import { Rejected } from './rejected.ts';

const namePattern = /^[%|a-zA-Z0-9_-]+$/;
export const topicCharsMax = 127;
export const groupCharsMax = 120;

/** The topic names that RocketMQ reserves for internal use. Like RocketMQ, the gateway does not let applications use them. */
const systemTopics: ReadonlySet<string> = new Set([
  'TBW102',
  'SCHEDULE_TOPIC_XXXX',
  'BenchmarkTest',
  'RMQ_SYS_TRANS_HALF_TOPIC',
  'RMQ_SYS_TRACE_TOPIC',
  'RMQ_SYS_TRANS_OP_HALF_TOPIC',
  'TRANS_CHECK_MAX_TIME_TOPIC',
  'SELF_TEST_TOPIC',
  'OFFSET_MOVED_EVENT',
  'CHECKPOINT_TOPIC',
]);
const systemGroups: ReadonlySet<string> = new Set([
  'DEFAULT_CONSUMER',
  'DEFAULT_PRODUCER',
  'TOOLS_CONSUMER',
  'SCHEDULE_CONSUMER',
  'FILTERSRV_CONSUMER',
  'SELF_TEST_C_GROUP',
  'SELF_TEST_P_GROUP',
  '__MONITOR_CONSUMER',
  'CLIENT_INNER_PRODUCER',
]);

/** Whether RocketMQ reserves the consumer group name for itself and its tools. */
export function isSystemGroup(name: string): boolean {
  return systemGroups.has(name) || name.startsWith('CID_RMQ_SYS_') || name.startsWith('CID_ONSAPI_');
}

/** A topic or consumer group name with an optional namespace, in the shape of RocketMQ's `Resource` message. */
export interface ResourceName {
  readonly resourceNamespace?: string;
  readonly name?: string;
}

/** Parses a topic or consumer group name that is written as `name` or `namespace%name`. */
export function writtenName(key: string): ResourceName {
  const { namespace, name } = splitKey(key);
  return { resourceNamespace: namespace, name };
}

function check(name: string, charsMax: number): string | undefined {
  if (name.trim() === '') return 'is blank';
  if (name.length > charsMax) return `is longer than ${charsMax} characters`;
  if (namePattern.test(name)) return undefined;
  const hint = name.includes('.') ? ' (write | for each dot in a JMS name)' : '';
  return `has characters other than letters, digits, %, |, _ and -${hint}`;
}

/**
 * Explains why a namespace is invalid, or returns undefined if it is valid. A namespace must not contain `%`, because keys have
 * the form `namespace%name`, and two different resources could otherwise have the same key.
 */
function namespaceProblem(namespace: string): string | undefined {
  if (namespace === '') return undefined;
  const fault = namespace.includes('%') ? 'contains %' : check(namespace, topicCharsMax);
  return fault === undefined ? undefined : `has a namespace that ${fault}`;
}

/**
 * Returns the namespace in a topic or consumer group name. If the name has none, returns `fallback`, which comes from the
 * request's headers.
 */
function namespaceOf(resource: ResourceName | null | undefined, fallback: string): string {
  const own = resource?.resourceNamespace ?? '';
  return own === '' ? fallback : own;
}

/**
 * Validates a topic name and returns its key, `name` or `namespace%name`.
 * @throws Rejected
 */
export function topicKey(resource: ResourceName | null | undefined, namespace: string): string {
  const name = resource?.name ?? '';
  const effective = namespaceOf(resource, namespace);
  const fault =
    check(name, topicCharsMax) ??
    namespaceProblem(effective) ??
    (systemTopics.has(name) || name.startsWith('rmq_sys_') ? 'is reserved for the system' : undefined);
  if (fault !== undefined) throw new Rejected('topicName', `topic name ${fault}: ${shorten(name)}`);
  return resourceKey({ namespace: effective, name });
}

/**
 * Validates a consumer group name and returns its key, `name` or `namespace%name`.
 * @throws Rejected
 */
export function groupKey(resource: ResourceName | null | undefined, namespace: string): string {
  const name = resource?.name ?? '';
  const effective = namespaceOf(resource, namespace);
  const group = resourceKey({ namespace: effective, name });
  const fault =
    check(name, groupCharsMax) ??
    namespaceProblem(effective) ??
    (topicFolder(deadLetterKey(group)).length > fileNameBytesMax
      ? 'is too long to form its dead-letter topic name, which includes the namespace (each % or | counts as three characters)'
      : undefined) ??
    (isSystemGroup(name) ? 'is reserved for the system' : undefined);
  if (fault !== undefined) throw new Rejected('groupName', `consumer group name ${fault}: ${shorten(name)}`);
  return group;
}

/** Truncates and quotes a caller's text for an error message. */
export function shorten(text: string): string {
  return JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}...` : text);
}
