// Original file: proto/flotilla/v1/namesrv.proto

import type { TopicPlacement as _flotilla_v1_TopicPlacement, TopicPlacement__Output as _flotilla_v1_TopicPlacement__Output } from '../../flotilla/v1/TopicPlacement.ts';
import type { PlacementChange as _flotilla_v1_PlacementChange, PlacementChange__Output as _flotilla_v1_PlacementChange__Output } from '../../flotilla/v1/PlacementChange.ts';

// Original file: proto/flotilla/v1/namesrv.proto

export const _flotilla_v1_RouteTopic_Permission = {
  PERMISSION_UNSPECIFIED: 'PERMISSION_UNSPECIFIED',
  NONE: 'NONE',
  READ: 'READ',
  WRITE: 'WRITE',
  READ_WRITE: 'READ_WRITE',
} as const;

export type _flotilla_v1_RouteTopic_Permission =
  | 'PERMISSION_UNSPECIFIED'
  | 0
  | 'NONE'
  | 1
  | 'READ'
  | 2
  | 'WRITE'
  | 3
  | 'READ_WRITE'
  | 4

export type _flotilla_v1_RouteTopic_Permission__Output = typeof _flotilla_v1_RouteTopic_Permission[keyof typeof _flotilla_v1_RouteTopic_Permission]

// Original file: proto/flotilla/v1/namesrv.proto

export const _flotilla_v1_RouteTopic_Type = {
  TYPE_UNSPECIFIED: 'TYPE_UNSPECIFIED',
  NORMAL: 'NORMAL',
  FIFO: 'FIFO',
  DELAY: 'DELAY',
  TRANSACTION: 'TRANSACTION',
  PRIORITY: 'PRIORITY',
  MIXED: 'MIXED',
  MIXED_FIFO: 'MIXED_FIFO',
} as const;

export type _flotilla_v1_RouteTopic_Type =
  | 'TYPE_UNSPECIFIED'
  | 0
  | 'NORMAL'
  | 1
  | 'FIFO'
  | 2
  | 'DELAY'
  | 3
  | 'TRANSACTION'
  | 4
  | 'PRIORITY'
  | 5
  | 'MIXED'
  | 6
  | 'MIXED_FIFO'
  | 7

export type _flotilla_v1_RouteTopic_Type__Output = typeof _flotilla_v1_RouteTopic_Type[keyof typeof _flotilla_v1_RouteTopic_Type]

/**
 * A topic of one broker group.
 */
export interface RouteTopic {
  /**
   * `topic` or `namespace%topic`.
   */
  'name'?: (string);
  'type'?: (_flotilla_v1_RouteTopic_Type);
  'queues'?: (number);
  'permission'?: (_flotilla_v1_RouteTopic_Permission);
  /**
   * Absent if a single broker group has all of the topic's messages. It contains only the version if the receiver already has
   * the placement from another broker group, or can derive it from `change`.
   */
  'placement'?: (_flotilla_v1_TopicPlacement | null);
  /**
   * Sent only to watchers that request short responses, and to NameServers that send the header flotilla-placement-changes.
   */
  'change'?: (_flotilla_v1_PlacementChange | null);
  /**
   * The number of queues including those that the broker group has inherited. Absent if it equals `queues`.
   */
  'readQueues'?: (number);
  '_readQueues'?: "readQueues";
}

/**
 * A topic of one broker group.
 */
export interface RouteTopic__Output {
  /**
   * `topic` or `namespace%topic`.
   */
  'name': (string);
  'type': (_flotilla_v1_RouteTopic_Type__Output);
  'queues': (number);
  'permission': (_flotilla_v1_RouteTopic_Permission__Output);
  /**
   * Absent if a single broker group has all of the topic's messages. It contains only the version if the receiver already has
   * the placement from another broker group, or can derive it from `change`.
   */
  'placement': (_flotilla_v1_TopicPlacement__Output | null);
  /**
   * Sent only to watchers that request short responses, and to NameServers that send the header flotilla-placement-changes.
   */
  'change': (_flotilla_v1_PlacementChange__Output | null);
  /**
   * The number of queues including those that the broker group has inherited. Absent if it equals `queues`.
   */
  'readQueues'?: (number);
  '_readQueues'?: "readQueues";
}
