// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface DescribeTopicRequest {
  'name'?: (string);
  /**
   * See ListTopicsRequest.partial. It applies if the topic spans several broker groups and at least one has a leader.
   */
  'partial'?: (boolean);
  /**
   * If it is not 0, the response includes `since` for this time, in ms since 1970.
   */
  'sinceMs'?: (number | string | Long);
}

export interface DescribeTopicRequest__Output {
  'name': (string);
  /**
   * See ListTopicsRequest.partial. It applies if the topic spans several broker groups and at least one has a leader.
   */
  'partial': (boolean);
  /**
   * If it is not 0, the response includes `since` for this time, in ms since 1970.
   */
  'sinceMs': (number);
}
