// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RedriveRequest {
  'topic'?: (string);
  'brokerGroup'?: (string);
  'queueId'?: (number);
  /**
   * Selects the dead letters in [from, until).
   */
  'from'?: (number | string | Long);
  'until'?: (number | string | Long);
  /**
   * One call moves at most 64.
   */
  'max'?: (number);
  /**
   * A topic in the same broker group to send them to, instead of their original topic.
   */
  'to'?: (string);
  'dryRun'?: (boolean);
  /**
   * Whether every consumer group and subscriber of the topic receives the messages, instead of only the dead letters' own
   * consumer group. `to` implies it.
   */
  'allGroups'?: (boolean);
}

export interface RedriveRequest__Output {
  'topic': (string);
  'brokerGroup': (string);
  'queueId': (number);
  /**
   * Selects the dead letters in [from, until).
   */
  'from': (number);
  'until': (number);
  /**
   * One call moves at most 64.
   */
  'max': (number);
  /**
   * A topic in the same broker group to send them to, instead of their original topic.
   */
  'to': (string);
  'dryRun': (boolean);
  /**
   * Whether every consumer group and subscriber of the topic receives the messages, instead of only the dead letters' own
   * consumer group. `to` implies it.
   */
  'allGroups': (boolean);
}
