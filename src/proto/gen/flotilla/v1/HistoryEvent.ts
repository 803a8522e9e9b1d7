// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface HistoryEvent {
  'atMs'?: (number | string | Long);
  'brokerGroup'?: (string);
  /**
   * election, drain, failure or change.
   */
  'kind'?: (string);
  'text'?: (string);
}

export interface HistoryEvent__Output {
  'atMs': (number);
  'brokerGroup': (string);
  /**
   * election, drain, failure or change.
   */
  'kind': (string);
  'text': (string);
}
