// Original file: proto/flotilla/v1/namesrv.proto

import type { Long } from '@grpc/proto-loader';

// Original file: proto/flotilla/v1/namesrv.proto

export const _flotilla_v1_ReplicaState_Role = {
  ROLE_UNSPECIFIED: 'ROLE_UNSPECIFIED',
  FOLLOWER: 'FOLLOWER',
  CANDIDATE: 'CANDIDATE',
  LEADER: 'LEADER',
} as const;

export type _flotilla_v1_ReplicaState_Role =
  | 'ROLE_UNSPECIFIED'
  | 0
  | 'FOLLOWER'
  | 1
  | 'CANDIDATE'
  | 2
  | 'LEADER'
  | 3

export type _flotilla_v1_ReplicaState_Role__Output = typeof _flotilla_v1_ReplicaState_Role[keyof typeof _flotilla_v1_ReplicaState_Role]

/**
 * What the broker knows about the leadership of its group.
 */
export interface ReplicaState {
  'term'?: (number | string | Long);
  'role'?: (_flotilla_v1_ReplicaState_Role);
  /**
   * The leader's name, or empty if it is unknown.
   */
  'leader'?: (string);
  /**
   * The newest data format that its broker group uses and all of its NameServers support. 0 means format 1.
   */
  'format'?: (number);
  /**
   * The names of the cluster's broker groups, according to this group's log. Those that are not running count as missing.
   */
  'brokerGroups'?: (string)[];
  /**
   * Whether clients should use other brokers of the group.
   */
  'drained'?: (boolean);
  /**
   * The broker group's mode: open (the default), draining, read-only, leaving or retired.
   */
  'mode'?: (string);
  /**
   * The names of all members of its broker group.
   */
  'members'?: (string)[];
  /**
   * Whether the broker is a standby, which refuses clients.
   */
  'standby'?: (boolean);
}

/**
 * What the broker knows about the leadership of its group.
 */
export interface ReplicaState__Output {
  'term': (number);
  'role': (_flotilla_v1_ReplicaState_Role__Output);
  /**
   * The leader's name, or empty if it is unknown.
   */
  'leader': (string);
  /**
   * The newest data format that its broker group uses and all of its NameServers support. 0 means format 1.
   */
  'format': (number);
  /**
   * The names of the cluster's broker groups, according to this group's log. Those that are not running count as missing.
   */
  'brokerGroups': (string)[];
  /**
   * Whether clients should use other brokers of the group.
   */
  'drained': (boolean);
  /**
   * The broker group's mode: open (the default), draining, read-only, leaving or retired.
   */
  'mode': (string);
  /**
   * The names of all members of its broker group.
   */
  'members': (string)[];
  /**
   * Whether the broker is a standby, which refuses clients.
   */
  'standby': (boolean);
}
