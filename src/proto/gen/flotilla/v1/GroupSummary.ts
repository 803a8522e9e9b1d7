// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface GroupSummary {
  'group'?: (string);
  /**
   * False if the group uses the default settings.
   */
  'configured'?: (boolean);
  'topics'?: (number);
  /**
   * Sums over all of its queues, except those of its own dead-letter topic.
   */
  'lag'?: (number | string | Long);
  'leased'?: (number | string | Long);
  /**
   * The age of the oldest unacknowledged message, excluding dead letters, or 0 if there is none. It is absent if a broker group
   * cannot determine it.
   */
  'lagMs'?: (number | string | Long);
  /**
   * Present only while the group is paused.
   */
  'paused'?: (boolean);
  '_lagMs'?: "lagMs";
  '_paused'?: "paused";
}

export interface GroupSummary__Output {
  'group': (string);
  /**
   * False if the group uses the default settings.
   */
  'configured': (boolean);
  'topics': (number);
  /**
   * Sums over all of its queues, except those of its own dead-letter topic.
   */
  'lag': (number);
  'leased': (number);
  /**
   * The age of the oldest unacknowledged message, excluding dead letters, or 0 if there is none. It is absent if a broker group
   * cannot determine it.
   */
  'lagMs'?: (number);
  /**
   * Present only while the group is paused.
   */
  'paused'?: (boolean);
  '_lagMs'?: "lagMs";
  '_paused'?: "paused";
}
