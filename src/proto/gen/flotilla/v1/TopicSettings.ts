// Original file: proto/flotilla/v1/admin.proto

import type { TopicPlacement as _flotilla_v1_TopicPlacement, TopicPlacement__Output as _flotilla_v1_TopicPlacement__Output } from '../../flotilla/v1/TopicPlacement.ts';
import type { Long } from '@grpc/proto-loader';

export interface TopicSettings {
  'name'?: (string);
  /**
   * NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, MIXED or MIXED_FIFO. A response reports the last two as NORMAL and FIFO, and sets `mixed`.
   */
  'type'?: (string);
  'queues'?: (number);
  /**
   * NONE, READ, WRITE or READ_WRITE.
   */
  'permission'?: (string);
  /**
   * What retention does with messages that a consumer group has not acknowledged: keep (the default) or drop.
   */
  'unconsumed'?: (string);
  /**
   * The send quota in messages per second. 0 means unlimited.
   */
  'maxSendRate'?: (number | string | Long);
  /**
   * The send quota in stored bytes per second. 0 means unlimited.
   */
  'maxSendBytes'?: (number | string | Long);
  /**
   * Whether messages are indexed by id and key: on (the default), off or levels. ClusterStatus does not report it.
   */
  'index'?: (string);
  /**
   * Absent if a single broker group has all of the topic's messages.
   */
  'placement'?: (_flotilla_v1_TopicPlacement | null);
  /**
   * If true, the type is MIXED or MIXED_FIFO. Responses use this field because older clients fail on a type that they do not know.
   */
  'mixed'?: (boolean);
  /**
   * If true, the index is levels. Responses use this field, and report `index` as on, for the same reason.
   */
  'indexLevels'?: (boolean);
  /**
   * How long messages are kept. 0 selects the broker's retention, and infinity keeps them forever.
   */
  'retentionMs'?: (number | string);
  /**
   * The backlog limits in each broker group. 0 means unlimited.
   */
  'maxBacklogBytes'?: (number | string | Long);
  'maxBacklogMessages'?: (number | string | Long);
  /**
   * What happens at a backlog limit: refuse (the default) or drop-oldest.
   */
  'backlogPolicy'?: (string);
  /**
   * How long the topic may be unused before the broker deletes it. Only responses have this field.
   */
  'autoDeleteMs'?: (number | string | Long);
  '_retentionMs'?: "retentionMs";
  '_maxBacklogBytes'?: "maxBacklogBytes";
  '_maxBacklogMessages'?: "maxBacklogMessages";
  '_backlogPolicy'?: "backlogPolicy";
  '_autoDeleteMs'?: "autoDeleteMs";
}

export interface TopicSettings__Output {
  'name': (string);
  /**
   * NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, MIXED or MIXED_FIFO. A response reports the last two as NORMAL and FIFO, and sets `mixed`.
   */
  'type': (string);
  'queues': (number);
  /**
   * NONE, READ, WRITE or READ_WRITE.
   */
  'permission': (string);
  /**
   * What retention does with messages that a consumer group has not acknowledged: keep (the default) or drop.
   */
  'unconsumed': (string);
  /**
   * The send quota in messages per second. 0 means unlimited.
   */
  'maxSendRate': (number);
  /**
   * The send quota in stored bytes per second. 0 means unlimited.
   */
  'maxSendBytes': (number);
  /**
   * Whether messages are indexed by id and key: on (the default), off or levels. ClusterStatus does not report it.
   */
  'index': (string);
  /**
   * Absent if a single broker group has all of the topic's messages.
   */
  'placement': (_flotilla_v1_TopicPlacement__Output | null);
  /**
   * If true, the type is MIXED or MIXED_FIFO. Responses use this field because older clients fail on a type that they do not know.
   */
  'mixed': (boolean);
  /**
   * If true, the index is levels. Responses use this field, and report `index` as on, for the same reason.
   */
  'indexLevels': (boolean);
  /**
   * How long messages are kept. 0 selects the broker's retention, and infinity keeps them forever.
   */
  'retentionMs'?: (number);
  /**
   * The backlog limits in each broker group. 0 means unlimited.
   */
  'maxBacklogBytes'?: (number);
  'maxBacklogMessages'?: (number);
  /**
   * What happens at a backlog limit: refuse (the default) or drop-oldest.
   */
  'backlogPolicy'?: (string);
  /**
   * How long the topic may be unused before the broker deletes it. Only responses have this field.
   */
  'autoDeleteMs'?: (number);
  '_retentionMs'?: "retentionMs";
  '_maxBacklogBytes'?: "maxBacklogBytes";
  '_maxBacklogMessages'?: "maxBacklogMessages";
  '_backlogPolicy'?: "backlogPolicy";
  '_autoDeleteMs'?: "autoDeleteMs";
}
