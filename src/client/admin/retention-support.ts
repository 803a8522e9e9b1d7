// A server of an older release ignores the fields that it does not know. These checks keep that from passing as a success.
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { needsRetentionFormat, type GroupSettings } from '../../model/groups.ts';
import {
  namesRetention,
  retentionOf,
  type TopicConfig,
  type TopicRetentionChange,
} from '../../model/topics.ts';

export function checkRetention(wanted: TopicRetentionChange, stored: TopicConfig): TopicConfig {
  if (namesRetention(retentionOf(wanted)) && !namesRetention(stored))
    throw ignored('retention and backlog limits');
  return stored;
}

export function checkPeriods(wanted: GroupSettings, response: { readonly knowsPeriods: boolean }): void {
  if (needsRetentionFormat(wanted) && !response.knowsPeriods)
    throw ignored('dead-letter retention, idle expiry and pausing');
}

function ignored(settings: string): FlotillaError {
  return new FlotillaError(
    'UNSUPPORTED',
    `the server's release does not support ${settings}, so it applied only the other settings; upgrade the cluster and set them again`,
  );
}
