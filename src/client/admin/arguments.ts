import type { CallOptions, PartialOptions } from '../arguments/options.ts';
import { callRules } from '../arguments/rules.ts';
import { start } from '../reader/rules.ts';
import {
  anything,
  callback,
  date,
  expected,
  flag,
  isObject,
  listOf,
  named,
  oneOf,
  optional,
  options,
  shape,
  text,
  whole,
  type Rule,
} from '../arguments/expect.ts';
import {
  actions,
  effects,
  matches,
  resources,
  type AccessRule,
  type RuleKey,
  keepOldMsMax,
} from '../../model/identity/access.ts';
import { storedPolicies } from '../../model/remains.ts';
import { groupSettings, type RetryPolicy } from '../../model/groups.ts';
import type { HistoryQuery } from '../../model/history.ts';
import { deadLetterLimits } from '../../model/dead-letters.ts';
import { searchLimits, searchOrders } from '../../model/message/message-search.ts';
import { topicSettings, type TopicUpdate, type TopicValues } from '../../model/topics.ts';
import type { DecommissionOptions, DryRunOptions, HealthOptions, MemberOptions } from './types/cluster.ts';
import { filter } from '../messages/rules.ts';
import type { PurgeGroup, RemoveExpiredFilters, ResetGroup, RetryGroup } from './types/consumer-groups.ts';
import type { Redrive, ReadDeadLetters, RedriveOne } from './types/dead-letters.ts';
import type { InTopic, FindMessages, ListDelayed } from './types/messages.ts';
import type { NewTopic, SpreadTopic, WithRates } from './types/topics.ts';
import type { QuotaChange } from './types/quotas.ts';
import { prefixQuotaSettings } from '../../model/prefix-quotas.ts';
import type { UserChange } from './types/users.ts';
import { durationMs } from './retry-list.ts';
import type { DeviceCredentials } from '../../model/identity/devices.ts';
import { isQuota, parseValue, valuesOf, type Setting } from '../../model/setting-table.ts';

/** Validation rules for the arguments of `flotilla.admin`. The cluster, not the client, checks each setting's allowed range. */

const amount = optional(whole(0));
const period: Rule = (value) => (value === Infinity ? undefined : amount(value));

/**
 * Rejects the `dryRun` option in calls that have no dry run. If the option were ignored like other unknown options, the call
 * would make a change that the caller only wanted to preview.
 */
const withoutDryRun = {
  dryRun: (value: unknown) =>
    value === undefined || value === false ? undefined : ': this call does not support a dry run',
};
export const adminOptions = shape<CallOptions>({ ...callRules, ...withoutDryRun });
export const partialOptions = shape<PartialOptions>({ ...callRules, onMissing: optional(callback) });

type Kind<K extends RetryPolicy['kind']> = Extract<RetryPolicy, { readonly kind: K }>;
const kind = oneOf('list', 'exponential');
const list = shape<Kind<'list'>>({ kind, delaysMs: listOf(whole(1)) });
const exponential = shape<Kind<'exponential'>>({
  kind,
  initialMs: whole(1),
  maxMs: whole(1),
  multiplier: expected('a number', (value) => typeof value === 'number'),
});
const delay: Rule = (value) =>
  durationMs(value) === undefined
    ? expected('milliseconds, or a duration such as "30s"', () => false)(value)
    : undefined;
const retryPolicy: Rule = (value) => {
  if (Array.isArray(value))
    return value.length === 0 ? ': expected at least one delay' : listOf(delay)(value);
  if (!isObject(value)) return expected('an array of delays such as ["1s", "5s"]', () => false)(value);
  return (value['kind'] === 'exponential' ? exponential : list)(value);
};

function quota<T>(setting: Setting<T>): Rule {
  const rate = expected(
    `a whole number, or a rate such as "${setting.kind === 'size' ? '10MB' : '100'}/s"`,
    (value) => parseValue(setting, String(value)) !== undefined,
  );
  return (value) => (typeof value === 'string' ? rate : amount)(value);
}

/** Returns the settings that a validated argument names, with its quotas as numbers. */
export function topicValuesOf(topic: WithRates<TopicUpdate>): Partial<TopicValues> {
  return valuesOf(topicSettings, (setting) => {
    const value = topic[setting.field];
    return typeof value === 'string' ? parseValue(setting, value) : value;
  });
}

function settingRules<T>(table: readonly Setting<T>[]): Readonly<Record<string, Rule>> {
  const rules = { count: amount, limit: amount, size: amount, period, retry: retryPolicy, switch: flag };
  const ruleOf = (setting: Setting<T>): Rule => {
    if (setting.kind === 'choice') return oneOf(...setting.choices);
    return isQuota(setting) ? quota(setting) : rules[setting.kind];
  };
  return Object.fromEntries(table.map((setting) => [setting.field, optional(ruleOf(setting))]));
}

const topicRules = { ...withoutDryRun, name: named('a topic'), ...settingRules(topicSettings) };
/** Accepts the `placement` field in topic settings, so that callers can pass back the settings that an admin call has returned. */
const returned = { placement: anything };
export const topicUpdate = options<Omit<TopicUpdate, keyof TopicValues>>('updateTopic', {
  ...topicRules,
  ...returned,
});

const groupNames = listOf(named('a broker group'));
const brokerGroups: Rule = (value) =>
  Array.isArray(value)
    ? groupNames(value)
    : expected('all, a number, or names', () => value === 'all' || whole(1)(value) === undefined)(value);
export const topicSpread = options<SpreadTopic>('spreadTopic', {
  name: named('a topic'),
  brokerGroups,
  dryRun: optional(flag),
  force: optional(flag),
});
export const dryRunOptions = shape<DryRunOptions>({ ...callRules, dryRun: optional(flag) });
export const decommissionOptions = shape<DecommissionOptions>({
  ...callRules,
  dryRun: optional(flag),
  stored: optional(oneOf(...storedPolicies)),
});
export const newTopic = options<Omit<NewTopic, keyof TopicValues>>('createTopic', {
  ...topicRules,
  ...returned,
  brokerGroups: optional(brokerGroups),
});

const settings = { ...withoutDryRun, ...settingRules(groupSettings) };
const changeByName = options<{ readonly name: string }>('updateGroup', {
  name: named('a consumer group'),
  ...settings,
});
const changeByGroup = options<{ readonly group: string }>('updateGroup', {
  group: named('a consumer group'),
  ...settings,
});
export const groupUpdate: Rule = (value) =>
  (isObject(value) && 'group' in value ? changeByGroup : changeByName)(value);

export const quotaChange = options<Pick<QuotaChange, 'prefix'>>('quotas.set', {
  prefix: named('a prefix'),
  ...withoutDryRun,
  ...settingRules(prefixQuotaSettings),
});

export const groupPurge = options<PurgeGroup>('purgeGroup', {
  group: named('a consumer group'),
  topic: optional(named('a topic')),
  dryRun: optional(flag),
});

export const groupRetry = options<RetryGroup>('retryGroup', {
  group: named('a consumer group'),
  topic: optional(named('a topic')),
  id: optional(named('a message')),
  deadLetter: optional(flag),
  includeExtended: optional(flag),
  dryRun: optional(flag),
  onProgress: optional(callback),
});

export const filterRemoval = options<RemoveExpiredFilters>('removeExpiredFilters', {
  group: named('a consumer group'),
  topic: named('a topic'),
  filter: optional(filter),
  dryRun: optional(flag),
});

export const groupReset = options<ResetGroup>('resetGroup', {
  group: named('a consumer group'),
  topic: named('a topic'),
  to: start,
  create: optional(flag),
  dryRun: optional(flag),
});

export const findMessages = options<FindMessages>('messages', {
  topic: named('a topic'),
  id: optional(text),
  key: optional(text),
  tag: optional(text),
  sql: optional(text),
  text: optional(text),
  order: optional(oneOf(...searchOrders)),
  since: optional(text),
  from: optional(date),
  to: optional(date),
  max: optional(whole(1, searchLimits.messages)),
  after: optional(text),
});
export const listDelayed = options<ListDelayed>('delayedMessages', {
  topic: named('a topic'),
  max: optional(whole(1, searchLimits.messages)),
  after: optional(text),
});
export const inTopic = shape<InTopic>({ ...callRules, topic: optional(named('a topic')) });

export const redriveRequest = options<Redrive & { readonly position?: undefined }>('redrive', {
  // If this option were ignored like other unknown options, the call would redrive every dead letter.
  position: (value) => (value === undefined ? undefined : ': use redriveOne to redrive a single dead letter'),
  group: named('a consumer group'),
  to: optional(named('a topic')),
  allGroups: optional(flag),
  max: optional(whole(1)),
  perSecond: optional(whole(1)),
  dryRun: optional(flag),
});

export const redriveOneRequest = options<RedriveOne>('redriveOne', {
  group: named('a consumer group'),
  position: text,
  to: optional(named('a topic')),
  allGroups: optional(flag),
  dryRun: optional(flag),
});

export const readDeadLettersRequest = options<ReadDeadLetters>('readDeadLetters', {
  group: named('a consumer group'),
  order: optional(oneOf('newest', 'oldest')),
  max: optional(whole(1, deadLetterLimits.pageDeadLetters)),
  after: optional(text),
});

export const memberOptions = shape<
  MemberOptions & { readonly force: boolean; readonly to: string; readonly turnAway: boolean }
>({
  ...withoutDryRun,
  ...callRules,
  brokerGroup: optional(named('a broker group')),
  force: optional(flag),
  turnAway: optional(flag),
  to: optional(named('a broker')),
});
export const healthOptions = shape<HealthOptions>({
  ...callRules,
  brokerGroup: optional(named('a broker group')),
  without: optional(named('a broker')),
});
export const historyQuery = shape<HistoryQuery>({
  topic: optional(named('a topic')),
  group: optional(named('a consumer group')),
  sinceMs: amount,
});
export const newMember = shape({
  name: named('a broker'),
  address: expected('the peer address as host:port', (value) => typeof value === 'string' && value !== ''),
});

/** Unlike `text`, this rule does not include the value in the error message. */
const secret = optional((value) => (typeof value === 'string' ? undefined : ': expected a string'));
export const devices = listOf(
  shape<DeviceCredentials>({ name: named('a device'), password: secret, passwordHash: secret }),
);
export const userChange = options<UserChange>('users.set', {
  name: named('a user'),
  secretKey: secret,
  noSecret: optional(flag),
  keepOldMs: optional(whole(1, keepOldMsMax)),
  dropOld: optional(flag),
  administrator: optional(flag),
  enabled: optional(flag),
});
const keyRules = {
  effect: oneOf(...effects),
  resource: oneOf(...resources),
  match: oneOf(...matches),
  name: text,
};
export const ruleKey = shape<RuleKey>(keyRules);
export const accessRule = shape<AccessRule>({ ...keyRules, actions: listOf(oneOf(...actions)) });

/** Converts the `brokerGroups` option to the list that requests carry: broker group names, `['all']`, or a count such as `['2']`. */
export function groupsOf(option: SpreadTopic['brokerGroups']): readonly string[] {
  return typeof option === 'object' ? option : [String(option)];
}
