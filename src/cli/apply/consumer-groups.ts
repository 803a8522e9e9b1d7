import type { AdminClient } from '../../client/admin/admin-client.ts';
import { groupKey, writtenName } from '../../gateway/validate/names.ts';
import { validated } from '../../gateway/validate/rejected.ts';
import { isSubscriptionGroup } from '../../model/generated-groups.ts';
import {
  changedSettings,
  defaultGroupSettings,
  settingsProblem,
  groupSettings,
  type GroupSettings,
  type GroupSummary,
} from '../../model/groups.ts';
import { queueGroup } from '../../model/jms.ts';
import { isSharedGroup } from '../../model/mqtt/shared-groups.ts';
import { isPerBrokerGroup } from '../../model/resource-key.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { throwIfRefused, readyForGroupSettings } from '../../model/setting-checks.ts';
import { settingsIn, valuesByKey } from '../shared/settings.ts';
import { several } from '../shared/table.ts';
import {
  actionFor,
  changesBetween,
  invalid,
  planEach,
  warnOfOmitted,
  type Planning,
  type Settings,
  type Step,
} from './plan.ts';
import type { Declarations } from './resource-file.ts';
import type { GroupSpec } from './schema.ts';

const kind = 'consumer group';

/** Returns a consumer group's settings as a resource file would declare them. */
export function declaredGroup(settings: GroupSettings): Settings {
  return valuesByKey(groupSettings, settings);
}

/** Lists the consumer groups, except reserved ones and those that the brokers generate for JMS and MQTT subscriptions. */
export async function applicationGroups(
  admin: AdminClient,
  topics: readonly TopicConfig[],
): Promise<GroupSummary[]> {
  return (await admin.listGroups()).filter(
    ({ group }) =>
      validated(() => groupKey(writtenName(group), '')).kind === 'done' &&
      !topics.some(({ name }) => isSubscriptionGroup(name, group) || isSharedGroup(name, group)),
  );
}

export async function planGroups(planning: Planning, declarations: Declarations<GroupSpec>): Promise<Step[]> {
  const { admin, view } = planning;
  const existing = new Set((await admin.listGroups()).map(({ group }) => group));
  return planEach(planning, declarations, async (declaration): Promise<Step> => {
    const { name, spec } = declaration;
    throwIfRefused(validated(() => groupKey(writtenName(name), '')));
    const change = settingsIn(groupSettings, spec);
    const current = await admin.groupSettings(name);
    const wanted = changedSettings(current, change);
    const fault = settingsProblem(wanted);
    if (fault !== undefined) throw invalid(fault);
    throwIfRefused(readyForGroupSettings(wanted, view));
    warnOfOmitted(planning, declaration, declaredGroup(defaultGroupSettings), declaredGroup(current));
    const changes = changesBetween(declaredGroup(current), declaredGroup(wanted));
    return {
      kind,
      name,
      action: actionFor(existing.has(name), changes),
      changes,
      run: () => admin.updateGroup(name, change),
    };
  });
}

export async function pruneGroups(
  { admin, topics, warnings }: Planning,
  declarations: Declarations<GroupSpec>,
): Promise<Step[]> {
  // Without its consumer group, a JMS queue would redeliver every stored message.
  const queues = new Set(
    topics.filter(({ name }) => !isPerBrokerGroup(name)).map(({ name }) => queueGroup(name)),
  );
  const steps: Step[] = [];
  for (const { group: name, lag } of await applicationGroups(admin, topics)) {
    if (declarations.has(name) || queues.has(name)) continue;
    const loss = `deletes its offsets and a backlog of ${several(lag, 'message')}`;
    if ((await admin.describeGroup(name)).subscriptions.length > 0)
      warnings.push(`consumer group "${name}" is not pruned, because it has consumers`);
    else steps.push({ kind, name, action: 'delete', changes: [], loss, run: () => admin.deleteGroup(name) });
  }
  return steps;
}
