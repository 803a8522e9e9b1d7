import { asFlotillaError } from '../../errors/flotilla-error.ts';
import {
  changedSettings,
  classicNotice,
  settingsProblem,
  editableGroupSettings,
  type GroupSettings,
} from '../../model/groups.ts';
import { readyForGroupSettings, throwIfRefused } from '../../model/setting-checks.ts';
import { formatValue, currentValue } from '../../model/setting-table.ts';
import { fieldName, settingsInForm } from './setting-fields.ts';
import type { ClusterLink } from './cluster-link.ts';

/** A consumer group's settings as the text of form fields. */
export type SettingsFields = Readonly<Record<string, string>>;

export interface SettingsPlan {
  readonly group: string;
  readonly before: SettingsFields;
  /** The settings that the visitor entered. They are normalized if they are valid. */
  readonly after: SettingsFields;
  /** Whether the visitor has submitted the form. */
  readonly isPreview: boolean;
  /** Why the entered settings are invalid. */
  readonly fault: string | undefined;
  /** A warning if connected consumers ignore the settings. */
  readonly notice: string | undefined;
}

export function fieldsOf(settings: GroupSettings): SettingsFields {
  return Object.fromEntries(
    editableGroupSettings.map((setting) => [
      fieldName(setting),
      String(formatValue(setting, currentValue(setting, settings))),
    ]),
  );
}

/** Reads a consumer group's settings, and previews the change that the form's fields describe. */
export async function planSettings(
  link: ClusterLink,
  group: string,
  form: URLSearchParams,
): Promise<SettingsPlan> {
  const { settings, subscriptions } = await link.cluster.describeGroup(group, () => undefined);
  const before = fieldsOf(settings);
  const isPreview = Object.keys(before).some((name) => form.has(name));
  const plan = { group, before, isPreview, notice: classicNotice(subscriptions) };
  const typed = { ...before, ...Object.fromEntries(form) };
  const view = isPreview ? await link.cluster.clusterStatus() : undefined;
  try {
    const after = changedSettings(settings, settingsInForm(editableGroupSettings, form));
    if (view !== undefined) throwIfRefused(readyForGroupSettings(after, view));
    const fault = settingsProblem(after);
    return { ...plan, after: fault === undefined ? fieldsOf(after) : typed, fault };
  } catch (error) {
    return { ...plan, after: typed, fault: asFlotillaError(error).message };
  }
}

/** Changes the settings that the form contains, and keeps the others. */
export async function changeSettings(link: ClusterLink, group: string, form: URLSearchParams): Promise<void> {
  await link.admin.updateGroup({ group, ...settingsInForm(editableGroupSettings, form) });
}
