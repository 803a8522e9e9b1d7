// Original file: proto/flotilla/v1/namesrv.proto

import type { Long } from '@grpc/proto-loader';

/**
 * What differs from a placement that the receiver was told on the same stream, and still has.
 */
export interface PlacementChange {
  'baseVersion'?: (number | string | Long);
  'addedGroups'?: (string)[];
  /**
   * Runs as in TopicPlacement.owners, with 0 for slices that stay, and else 1 more than the part.
   */
  'moved'?: (number)[];
  /**
   * The earlier owners are the former ones.
   */
  'isMoving'?: (boolean);
  'home'?: (number);
}

/**
 * What differs from a placement that the receiver was told on the same stream, and still has.
 */
export interface PlacementChange__Output {
  'baseVersion': (number);
  'addedGroups': (string)[];
  /**
   * Runs as in TopicPlacement.owners, with 0 for slices that stay, and else 1 more than the part.
   */
  'moved': (number)[];
  /**
   * The earlier owners are the former ones.
   */
  'isMoving': (boolean);
  'home': (number);
}
