// Original file: proto/flotilla/v1/admin.proto

import type { TopicHolding as _flotilla_v1_TopicHolding, TopicHolding__Output as _flotilla_v1_TopicHolding__Output } from '../../flotilla/v1/TopicHolding.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * The retained messages of a topic, and the bytes that they occupy on disk. Both are absent if the broker does not know them.
 */
export interface TopicSize {
  'name'?: (string);
  'messages'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  /**
   * Absent if the topic holds nothing, or if the broker is not the leader.
   */
  'held'?: (_flotilla_v1_TopicHolding | null);
  /**
   * The approximate size of the messages that have moved to the archive. `bytes` does not include them.
   */
  'archivedBytes'?: (number | string | Long);
  '_messages'?: "messages";
  '_bytes'?: "bytes";
}

/**
 * The retained messages of a topic, and the bytes that they occupy on disk. Both are absent if the broker does not know them.
 */
export interface TopicSize__Output {
  'name': (string);
  'messages'?: (number);
  'bytes'?: (number);
  /**
   * Absent if the topic holds nothing, or if the broker is not the leader.
   */
  'held': (_flotilla_v1_TopicHolding__Output | null);
  /**
   * The approximate size of the messages that have moved to the archive. `bytes` does not include them.
   */
  'archivedBytes': (number);
  '_messages'?: "messages";
  '_bytes'?: "bytes";
}
