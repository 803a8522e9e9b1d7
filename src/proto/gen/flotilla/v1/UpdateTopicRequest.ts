// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface UpdateTopicRequest {
  'name'?: (string);
  /**
   * If it is set, it must equal the topic's current type.
   */
  'type'?: (string);
  'queues'?: (number);
  'permission'?: (string);
  'unconsumed'?: (string);
  /**
   * 0 removes the quota.
   */
  'maxSendRate'?: (number | string | Long);
  /**
   * 0 removes the quota.
   */
  'maxSendBytes'?: (number | string | Long);
  'index'?: (string);
  /**
   * How long messages are kept. 0 selects the broker's retention, and infinity keeps them forever.
   */
  'retentionMs'?: (number | string);
  /**
   * The backlog limits in each broker group. 0 means unlimited.
   */
  'maxBacklogBytes'?: (number | string | Long);
  'maxBacklogMessages'?: (number | string | Long);
  /**
   * What happens at a backlog limit: refuse (the default) or drop-oldest.
   */
  'backlogPolicy'?: (string);
  '_type'?: "type";
  '_queues'?: "queues";
  '_permission'?: "permission";
  '_unconsumed'?: "unconsumed";
  '_maxSendRate'?: "maxSendRate";
  '_maxSendBytes'?: "maxSendBytes";
  '_index'?: "index";
  '_retentionMs'?: "retentionMs";
  '_maxBacklogBytes'?: "maxBacklogBytes";
  '_maxBacklogMessages'?: "maxBacklogMessages";
  '_backlogPolicy'?: "backlogPolicy";
}

export interface UpdateTopicRequest__Output {
  'name': (string);
  /**
   * If it is set, it must equal the topic's current type.
   */
  'type'?: (string);
  'queues'?: (number);
  'permission'?: (string);
  'unconsumed'?: (string);
  /**
   * 0 removes the quota.
   */
  'maxSendRate'?: (number);
  /**
   * 0 removes the quota.
   */
  'maxSendBytes'?: (number);
  'index'?: (string);
  /**
   * How long messages are kept. 0 selects the broker's retention, and infinity keeps them forever.
   */
  'retentionMs'?: (number);
  /**
   * The backlog limits in each broker group. 0 means unlimited.
   */
  'maxBacklogBytes'?: (number);
  'maxBacklogMessages'?: (number);
  /**
   * What happens at a backlog limit: refuse (the default) or drop-oldest.
   */
  'backlogPolicy'?: (string);
  '_type'?: "type";
  '_queues'?: "queues";
  '_permission'?: "permission";
  '_unconsumed'?: "unconsumed";
  '_maxSendRate'?: "maxSendRate";
  '_maxSendBytes'?: "maxSendBytes";
  '_index'?: "index";
  '_retentionMs'?: "retentionMs";
  '_maxBacklogBytes'?: "maxBacklogBytes";
  '_maxBacklogMessages'?: "maxBacklogMessages";
  '_backlogPolicy'?: "backlogPolicy";
}
