// Original file: proto/flotilla/v1/admin.proto

import type { TopicHolding as _flotilla_v1_TopicHolding, TopicHolding__Output as _flotilla_v1_TopicHolding__Output } from '../../flotilla/v1/TopicHolding.ts';
import type { DiscardTotal as _flotilla_v1_DiscardTotal, DiscardTotal__Output as _flotilla_v1_DiscardTotal__Output } from '../../flotilla/v1/DiscardTotal.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * What uses a broker's disk. Only a leader reports held bytes and a forecast.
 */
export interface DiskUsage {
  /**
   * The combined size of the log and the queue files at the soft limit, and at the cleanup limit.
   */
  'roomBytes'?: (number | string | Long);
  'cleanupBytes'?: (number | string | Long);
  'logBytes'?: (number | string | Long);
  'queueFileBytes'?: (number | string | Long);
  /**
   * The bytes that cleanup cannot delete.
   */
  'heldBytes'?: (number | string | Long);
  /**
   * The estimated time until sends may be refused. It is absent unless the space for backlogs is shrinking.
   */
  'fullInMs'?: (number | string | Long);
  /**
   * The topics that hold the most, largest first.
   */
  'topics'?: (_flotilla_v1_TopicHolding)[];
  /**
   * The unread messages that the broker has deleted since it started, most recent first.
   */
  'discards'?: (_flotilla_v1_DiscardTotal)[];
  '_fullInMs'?: "fullInMs";
}

/**
 * What uses a broker's disk. Only a leader reports held bytes and a forecast.
 */
export interface DiskUsage__Output {
  /**
   * The combined size of the log and the queue files at the soft limit, and at the cleanup limit.
   */
  'roomBytes': (number);
  'cleanupBytes': (number);
  'logBytes': (number);
  'queueFileBytes': (number);
  /**
   * The bytes that cleanup cannot delete.
   */
  'heldBytes': (number);
  /**
   * The estimated time until sends may be refused. It is absent unless the space for backlogs is shrinking.
   */
  'fullInMs'?: (number);
  /**
   * The topics that hold the most, largest first.
   */
  'topics': (_flotilla_v1_TopicHolding__Output)[];
  /**
   * The unread messages that the broker has deleted since it started, most recent first.
   */
  'discards': (_flotilla_v1_DiscardTotal__Output)[];
  '_fullInMs'?: "fullInMs";
}
