// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RedriveOneRequest {
  'topic'?: (string);
  'brokerGroup'?: (string);
  'queueId'?: (number);
  'offset'?: (number | string | Long);
  /**
   * See RedriveRequest.to.
   */
  'to'?: (string);
  'dryRun'?: (boolean);
  /**
   * See RedriveRequest.all_groups.
   */
  'allGroups'?: (boolean);
}

export interface RedriveOneRequest__Output {
  'topic': (string);
  'brokerGroup': (string);
  'queueId': (number);
  'offset': (number);
  /**
   * See RedriveRequest.to.
   */
  'to': (string);
  'dryRun': (boolean);
  /**
   * See RedriveRequest.all_groups.
   */
  'allGroups': (boolean);
}
