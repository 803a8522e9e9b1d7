// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface SkipMissingMessagesRequest {
  /**
   * The brokers' mqtt.topic.
   */
  'topic'?: (string);
  /**
   * Only missing messages below this offset are skipped.
   */
  'below'?: (number | string | Long);
}

export interface SkipMissingMessagesRequest__Output {
  /**
   * The brokers' mqtt.topic.
   */
  'topic': (string);
  /**
   * Only missing messages below this offset are skipped.
   */
  'below': (number);
}
