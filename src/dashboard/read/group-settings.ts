import { formatRetryPolicy, parseRetryPolicy } from '../../config/retry-policy.ts';
import { formatPeriod } from '../../config/units.ts';
import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import {
  changedSettings,
  classicNotice,
  consumeStarts,
  settingsProblem,
  type GroupSettings,
  type GroupSettingsChange,
} from '../../model/groups.ts';
import type { ClusterLink } from './cluster-link.ts';
import { periodIn } from './period-field.ts';

/** A consumer group's settings as the text of form fields. */
export type SettingsFields = Readonly<
  Record<'maxAttempts' | 'retry' | 'consumeFrom' | 'deadLetterRetention' | 'idleExpiry', string>
>;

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
  const { maxAttempts, retry, consumeFrom, deadLetterRetentionMs, idleExpiryMs } = settings;
  return {
    maxAttempts: String(maxAttempts),
    retry: formatRetryPolicy(retry),
    consumeFrom,
    deadLetterRetention: formatPeriod(deadLetterRetentionMs),
    idleExpiry: formatPeriod(idleExpiryMs, 'never'),
  };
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
  try {
    const after = changedSettings(settings, changeIn(form));
    const fault = settingsProblem(after);
    return { ...plan, after: fault === undefined ? fieldsOf(after) : typed, fault };
  } catch (error) {
    return { ...plan, after: typed, fault: asFlotillaError(error).message };
  }
}

/** Changes the settings that the form contains, and keeps the others. */
export async function changeSettings(link: ClusterLink, group: string, form: URLSearchParams): Promise<void> {
  await link.admin.updateGroup({ group, ...changeIn(form) });
}

function changeIn(form: URLSearchParams): GroupSettingsChange {
  const [attempts, retry, start] = ['maxAttempts', 'retry', 'consumeFrom'].map((name) =>
    form.get(name)?.replaceAll(/\s/g, ''),
  );
  const consumeFrom = consumeStarts.find((known) => known === start);
  if (start !== consumeFrom)
    throw new FlotillaError('USAGE', 'the start position must be earliest or latest');
  return {
    maxAttempts: attempts === undefined ? undefined : Number(attempts),
    retry: retry === undefined ? undefined : parseRetryPolicy(retry),
    consumeFrom,
    deadLetterRetentionMs: periodIn(form, 'deadLetterRetention'),
    idleExpiryMs: periodIn(form, 'idleExpiry'),
  };
}
