// Original file: proto/flotilla/v1/admin.proto

import type { TopicSettings as _flotilla_v1_TopicSettings, TopicSettings__Output as _flotilla_v1_TopicSettings__Output } from '../../flotilla/v1/TopicSettings.ts';
import type { Long } from '@grpc/proto-loader';

export interface RestoreTopicResponse {
  /**
   * One of reading, planned, copying and done.
   */
  'phase'?: (string);
  /**
   * How much of the archived log the phase `reading` has searched.
   */
  'readBytes'?: (number | string | Long);
  /**
   * The numbers of messages that all runs have stored, and have skipped because of missing or damaged objects.
   */
  'copied'?: (number | string | Long);
  'unreadable'?: (number | string | Long);
  /**
   * The remaining fields describe the phase `planned`.
   */
  'archived'?: (_flotilla_v1_TopicSettings | null);
  /**
   * The target's settings, if it exists and the restore has not begun.
   */
  'existing'?: (_flotilla_v1_TopicSettings | null);
  'messages'?: (number | string | Long);
  /**
   * The number of delayed messages and open transactions.
   */
  'pending'?: (number | string | Long);
  'retained'?: (number | string | Long);
  'groups'?: (string)[];
  /**
   * Descriptions of what the archive lacks, and of what a restore does not include.
   */
  'missing'?: (string)[];
  'omitted'?: (string)[];
  /**
   * A failure of the archive's store that a leader is retrying.
   */
  'problem'?: (string);
}

export interface RestoreTopicResponse__Output {
  /**
   * One of reading, planned, copying and done.
   */
  'phase': (string);
  /**
   * How much of the archived log the phase `reading` has searched.
   */
  'readBytes': (number);
  /**
   * The numbers of messages that all runs have stored, and have skipped because of missing or damaged objects.
   */
  'copied': (number);
  'unreadable': (number);
  /**
   * The remaining fields describe the phase `planned`.
   */
  'archived': (_flotilla_v1_TopicSettings__Output | null);
  /**
   * The target's settings, if it exists and the restore has not begun.
   */
  'existing': (_flotilla_v1_TopicSettings__Output | null);
  'messages': (number);
  /**
   * The number of delayed messages and open transactions.
   */
  'pending': (number);
  'retained': (number);
  'groups': (string)[];
  /**
   * Descriptions of what the archive lacks, and of what a restore does not include.
   */
  'missing': (string)[];
  'omitted': (string)[];
  /**
   * A failure of the archive's store that a leader is retrying.
   */
  'problem': (string);
}
