// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface TopicHolding {
  'topic'?: (string);
  'bytes'?: (number | string | Long);
  /**
   * The largest holder: "group", "session", "retention", "dead-letters", "pending", "move" or "no-consumer".
   */
  'kind'?: (string);
  /**
   * The holder's consumer group or session. It is empty if there is none, or if the caller may not see it.
   */
  'name'?: (string);
  'isRefused'?: (boolean);
}

export interface TopicHolding__Output {
  'topic': (string);
  'bytes': (number);
  /**
   * The largest holder: "group", "session", "retention", "dead-letters", "pending", "move" or "no-consumer".
   */
  'kind': (string);
  /**
   * The holder's consumer group or session. It is empty if there is none, or if the caller may not see it.
   */
  'name': (string);
  'isRefused': (boolean);
}
