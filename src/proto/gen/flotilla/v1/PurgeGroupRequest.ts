// Original file: proto/flotilla/v1/admin.proto

import type { QueuePosition as _flotilla_v1_QueuePosition, QueuePosition__Output as _flotilla_v1_QueuePosition__Output } from '../../flotilla/v1/QueuePosition.ts';

export interface PurgeGroupRequest {
  'group'?: (string);
  'topic'?: (string);
  /**
   * The first offset to keep in each queue.
   */
  'positions'?: (_flotilla_v1_QueuePosition)[];
  /**
   * Selects one broker group's retry or dead-letter topic. It is empty for other topics.
   */
  'brokerGroup'?: (string);
}

export interface PurgeGroupRequest__Output {
  'group': (string);
  'topic': (string);
  /**
   * The first offset to keep in each queue.
   */
  'positions': (_flotilla_v1_QueuePosition__Output)[];
  /**
   * Selects one broker group's retry or dead-letter topic. It is empty for other topics.
   */
  'brokerGroup': (string);
}
