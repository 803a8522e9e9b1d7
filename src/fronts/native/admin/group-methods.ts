import { done, mapDone, type Outcome } from '../../../errors/outcome.ts';
import {
  offsetDetails,
  redriveChange,
  redriveOneChange,
  resetChange,
  retryChange,
  type Caller,
  type CallLimits,
  type Gateway,
  type GroupAdmin,
  type Details,
} from '../../../gateway/api.ts';
import { changedSettings, groupSettings, type GroupTopic } from '../../../model/groups.ts';
import { valuesForJson } from '../../../model/setting-table.ts';
import { empty, unaryMethod } from '../unary-method.ts';
import { settingsFrom, settingsMessage, groupChangeFrom } from '../../../proto/admin-wire.ts';
import type { DescribeGroupRequest__Output } from '../../../proto/gen/flotilla/v1/DescribeGroupRequest.ts';
import type { DescribeGroupResponse } from '../../../proto/gen/flotilla/v1/DescribeGroupResponse.ts';
import type { RemoveExpiredFiltersRequest__Output } from '../../../proto/gen/flotilla/v1/RemoveExpiredFiltersRequest.ts';
import type { RemoveExpiredFiltersResponse } from '../../../proto/gen/flotilla/v1/RemoveExpiredFiltersResponse.ts';
import { filterOf } from '../filter.ts';
import type { PurgeGroupRequest__Output } from '../../../proto/gen/flotilla/v1/PurgeGroupRequest.ts';
import type { ReadDeadLettersRequest__Output } from '../../../proto/gen/flotilla/v1/ReadDeadLettersRequest.ts';
import type { RedriveOneRequest__Output } from '../../../proto/gen/flotilla/v1/RedriveOneRequest.ts';
import type { RedriveRequest__Output } from '../../../proto/gen/flotilla/v1/RedriveRequest.ts';
import type { RedriveResponse } from '../../../proto/gen/flotilla/v1/RedriveResponse.ts';
import type { ResetGroupRequest__Output } from '../../../proto/gen/flotilla/v1/ResetGroupRequest.ts';
import type { RetryGroupRequest__Output } from '../../../proto/gen/flotilla/v1/RetryGroupRequest.ts';
import type { SetGroupRequest__Output } from '../../../proto/gen/flotilla/v1/SetGroupRequest.ts';
import type { AdminHandlers } from './handlers.ts';
import { isForOwnGroup } from '../../../model/dead-letters.ts';
import type { ListGroupsRequest__Output } from '../../../proto/gen/flotilla/v1/ListGroupsRequest.ts';

type GroupMethod =
  | 'DescribeGroup'
  | 'ListGroups'
  | 'SetGroup'
  | 'DeleteGroup'
  | 'DeleteGroupOffsets'
  | 'ResetGroup'
  | 'PurgeGroup'
  | 'RetryGroup'
  | 'RemoveExpiredFilters'
  | 'ListDeadLetters'
  | 'ReadDeadLetters'
  | 'RedriveOne'
  | 'Redrive';

export function groupMethods(gateway: Gateway): AdminHandlers<GroupMethod> {
  return {
    DescribeGroup: unaryMethod(gateway, describeGroup),
    ListGroups: unaryMethod(
      gateway,
      async ({ groups }, { partial, page }: ListGroupsRequest__Output, limits) =>
        mapDone(await groups.list(partial, limits, page), ({ value, ...rest }) => ({
          groups: value,
          ...rest,
        })),
    ),
    SetGroup: unaryMethod(gateway, ({ change }, { group, settings }: SetGroupRequest__Output, limits) => {
      const details = settings === null ? {} : auditDetails(settings);
      return change.group({ action: 'group.set', name: group, details }, limits, async (groups) =>
        mapDone(await setGroup(groups, { group, settings }, limits), () => ({
          knowsPeriods: true,
          knowsDeliveryLimits: true,
        })),
      );
    }),
    DeleteGroup: unaryMethod(gateway, ({ change }, { group }: { group: string }, limits) =>
      change.group({ action: 'group.delete', name: group }, limits, (groups) =>
        empty(groups.delete(group, limits)),
      ),
    ),
    DeleteGroupOffsets: unaryMethod(gateway, ({ change }, { group, topic }: GroupTopic, limits) =>
      change.group({ action: 'group.delete', name: group, details: { topic } }, limits, (groups) =>
        empty(groups.deleteOffsets({ group, topic }, limits)),
      ),
    ),
    ResetGroup: unaryMethod(gateway, async ({ change }, request: ResetGroupRequest__Output, limits) =>
      mapDone(
        await change.group(resetChange(request), limits, (groups) => groups.reset(request, limits)),
        (queues) => ({ queues }),
      ),
    ),
    PurgeGroup: unaryMethod(gateway, ({ change }, request: PurgeGroupRequest__Output, limits) => {
      const { group, topic, positions } = request;
      const brokerGroup = request.brokerGroup || undefined;
      const purge = {
        action: 'group.purge',
        name: group,
        details: { topic, brokerGroup },
        result: offsetDetails,
      } as const;
      return empty(
        change.group(purge, limits, (groups) =>
          groups.reset({ group, topic, positions, dryRun: false }, limits, brokerGroup),
        ),
      );
    }),
    RetryGroup: unaryMethod(gateway, ({ change }, request: RetryGroupRequest__Output, limits) =>
      change.group(retryChange(request), limits, (groups) => groups.retry(request, limits)),
    ),
    RemoveExpiredFilters: unaryMethod(gateway, removeExpiredFilters),
    ListDeadLetters: unaryMethod(gateway, async ({ groups }, { partial }: { partial: boolean }, limits) =>
      mapDone(await groups.listDeadLetters(partial, limits), ({ value, missing }) => ({
        queues: value,
        missing,
      })),
    ),
    ReadDeadLetters: unaryMethod(gateway, ({ groups }, request: ReadDeadLettersRequest__Output, limits) =>
      groups.readDeadLetters(request, limits),
    ),
    RedriveOne: unaryMethod(gateway, async ({ change }, message: RedriveOneRequest__Output, limits) => {
      const request = { isGroupOnly: isForOwnGroup(message), ...message };
      const outcome = await change.group(redriveOneChange(request), limits, (groups) =>
        groups.redriveOne(request, limits),
      );
      return mapDone(outcome, (result) => ({ isGroupOnly: result?.isGroupOnly === true }));
    }),
    Redrive: unaryMethod<RedriveRequest__Output, RedriveResponse>(
      gateway,
      async ({ change }, message, limits) => {
        const request = { isGroupOnly: isForOwnGroup(message), ...message };
        const outcome = await change.group(redriveChange(request), limits, (groups) =>
          groups.redrive(request, limits),
        );
        return mapDone(outcome, (result) => ({ ...result, isGroupOnly: result.isGroupOnly === true }));
      },
    ),
  };
}

/** Keeps the optional settings that the request omits, so that an older client cannot shorten a retention or end a pause. */
async function setGroup(
  groups: GroupAdmin,
  request: SetGroupRequest__Output,
  limits: CallLimits,
): Promise<Outcome<unknown>> {
  const settings = settingsFrom(request.settings);
  const current = await groups.settings(request.group, limits);
  if (current.kind !== 'done') return current;
  const change = { ...settings, ...groupChangeFrom(request.settings) };
  return groups.set(request.group, changedSettings(current.value, change), limits);
}

/** Returns the settings that a request contains, except for periods and limits that have their default value. */
function auditDetails(message: NonNullable<SetGroupRequest__Output['settings']>): Details {
  const { maxAttempts, retryDelaysMs, exponentialRetry } = message;
  const recorded = groupSettings.filter(({ field }) => field !== 'retry' && message[field] !== 0);
  return { maxAttempts, retryDelaysMs, exponentialRetry, ...valuesForJson(recorded, message) };
}

async function removeExpiredFilters(
  { change }: Caller,
  { group, topic, tags, sql, dryRun }: RemoveExpiredFiltersRequest__Output,
  limits: CallLimits,
): Promise<Outcome<RemoveExpiredFiltersResponse>> {
  const only = tags === '' && sql === '' ? done(undefined) : filterOf({ tags, sql });
  if (only.kind !== 'done') return only;
  const details = { topic, filter: only.value?.expression };
  const removed = await change.group(
    { action: 'group.remove-filters', name: group, details, isExempt: dryRun },
    limits,
    (groups) => groups.removeExpiredFilters({ group, topic, filter: only.value, dryRun }, limits),
  );
  return mapDone(removed, (filters) => ({ filters: [...filters] }));
}

async function describeGroup(
  { groups }: Caller,
  { group, partial, settingsOnly }: DescribeGroupRequest__Output,
  limits: CallLimits,
): Promise<Outcome<DescribeGroupResponse>> {
  if (settingsOnly)
    return mapDone(await groups.settings(group, limits), (settings) => ({
      group,
      settings: settingsMessage(settings),
    }));
  return mapDone(await groups.describe(group, partial, limits), ({ value: status, missing }) => ({
    group: status.group,
    settings: settingsMessage(status.settings),
    queues: [...status.queues],
    subscriptions: [...status.subscriptions],
    stalls: (status.stalls ?? []).map(({ retryInMs, ...stall }) => ({
      ...stall,
      ...(retryInMs !== undefined && { retryInMs }),
    })),
    knowsStalls: status.stalls !== undefined,
    limits: [...(status.limits ?? [])],
    archiveWaits: [...(status.archiveWaits ?? [])],
    missing,
  }));
}
