import { formatBytes, formatPeriod } from '../../config/units.ts';
import { periodForJson } from '../../model/periods.ts';
import type { BacklogPolicy, TopicConfig, TopicRetentionChange } from '../../model/topics.ts';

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
    .map(({ setting, value }) => `${setting}: ${value}`);
}

type PrintedTopic = Omit<TopicConfig, 'retentionMs'> & { readonly retentionMs?: number | string | undefined };

/** Returns a topic's settings for JSON and YAML output. */
export function printable(config: TopicConfig): PrintedTopic {
  return config.retentionMs === undefined
    ? config
    : { ...config, retentionMs: periodForJson(config.retentionMs) };
}
