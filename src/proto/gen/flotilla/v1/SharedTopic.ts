// Original file: proto/flotilla/v1/namesrv.proto

import type { RouteTopic as _flotilla_v1_RouteTopic, RouteTopic__Output as _flotilla_v1_RouteTopic__Output } from '../../flotilla/v1/RouteTopic.ts';

/**
 * A topic that several broker groups share.
 */
export interface SharedTopic {
  'topic'?: (_flotilla_v1_RouteTopic | null);
  /**
   * Those of the groups of the answer that have it, by their positions.
   */
  'groups'?: (number)[];
  /**
   * In their place in short answers: a bit for each group of the whole view afterwards, sorted by name, from the lowest bit of the first
   * byte on. The answer lists no group of which nothing else has changed.
   */
  'holders'?: (Buffer | Uint8Array | string);
}

/**
 * A topic that several broker groups share.
 */
export interface SharedTopic__Output {
  'topic': (_flotilla_v1_RouteTopic__Output | null);
  /**
   * Those of the groups of the answer that have it, by their positions.
   */
  'groups': (number)[];
  /**
   * In their place in short answers: a bit for each group of the whole view afterwards, sorted by name, from the lowest bit of the first
   * byte on. The answer lists no group of which nothing else has changed.
   */
  'holders': (Buffer);
}
