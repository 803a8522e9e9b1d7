import { retentionEffect } from '../../client/admin/retention-effect.ts';
import { connect } from '../../client/connect/connect.ts';
import { formatBytes, formatPeriod } from '../../config/units.ts';
import { periodForJson } from '../../model/periods.ts';
import {
  changedTopic,
  type BacklogPolicy,
  type TopicChange,
  type TopicConfig,
  type TopicRetentionChange,
} from '../../model/topics.ts';
import { clusterConnection } from '../shared/cluster-client.ts';
import { confirm } from '../shared/confirm.ts';
import { note } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';

export interface RetentionOptions {
  readonly retention?: number;
  readonly maxBacklog?: number;
  readonly maxBacklogMessages?: number;
  readonly backlogPolicy?: BacklogPolicy;
}

export function retentionChange(options: RetentionOptions): TopicRetentionChange {
  const { retention, maxBacklog, maxBacklogMessages, backlogPolicy } = options;
  return { retentionMs: retention, maxBacklogBytes: maxBacklog, maxBacklogMessages, backlogPolicy };
}

/** Describes the stored messages that the update may delete. Returns undefined if there are none. */
export async function expiryOf(update: TopicChange, options: ClusterOptions): Promise<string | undefined> {
  const { retentionMs, maxBacklogBytes, maxBacklogMessages, backlogPolicy } = update;
  if ((retentionMs ?? maxBacklogBytes ?? maxBacklogMessages ?? backlogPolicy) === undefined) return undefined;
  const limits = { timeoutMs: options.timeout };
  await using flotilla = await connect(clusterConnection(options));
  const { config: before } = await flotilla.admin.topic(update.name, limits);
  return await retentionEffect(flotilla.admin, { before, after: changedTopic(before, update) }, limits);
}

/** Shows which stored messages the update may delete, and asks for confirmation if there are any. */
export async function confirmExpiry(
  update: TopicChange,
  options: ClusterOptions & { readonly yes: boolean; readonly dryRun: boolean },
): Promise<void> {
  const effect = await expiryOf(update, options);
  if (effect === undefined) return;
  note(`with these settings, ${effect}`);
  if (!options.yes && !options.dryRun) await confirm('apply the settings', update.name);
}

export function retentionRows(config: TopicRetentionChange): { setting: string; value: string }[] {
  const { retentionMs, maxBacklogBytes, maxBacklogMessages = 'none', backlogPolicy = 'refuse' } = config;
  return [
    { setting: 'retention', value: formatPeriod(retentionMs) },
    { setting: 'max backlog', value: maxBacklogBytes === undefined ? 'none' : formatBytes(maxBacklogBytes) },
    { setting: 'max backlog messages', value: String(maxBacklogMessages) },
    { setting: 'backlog policy', value: backlogPolicy },
  ];
}

/** Describes each retention setting that differs from its default. */
export function retentionLines(config: TopicConfig): string[] {
  const defaults = retentionRows({});
  return retentionRows(config)
    .filter(({ value }, at) => value !== defaults[at]?.value)
    .map(({ setting, value }) => `${setting}: ${value}`)
    .concat(
      config.autoDeleteMs === undefined
        ? []
        : `auto-delete: after ${formatPeriod(config.autoDeleteMs)} without use`,
    );
}

type PrintedTopic = Omit<TopicConfig, 'retentionMs'> & { readonly retentionMs?: number | string | undefined };

/** Returns a topic's settings for JSON and YAML output. */
export function printable(config: TopicConfig): PrintedTopic {
  return config.retentionMs === undefined
    ? config
    : { ...config, retentionMs: periodForJson(config.retentionMs) };
}
