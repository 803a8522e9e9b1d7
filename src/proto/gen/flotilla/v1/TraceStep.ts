// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface TraceStep {
  /**
   * stored, delayed (waiting for its delivery time), half (waiting for its transaction to end), synced, delivered,
   * acknowledged, givenBack, doubted (the client may not have received it), filtered, reset, deadLettered, redriven, recalled,
   * checked, rolledBack or expired.
   */
  'step'?: (string);
  /**
   * In ms since 1970, or absent if the log has no time. For synced, it is an estimate, and never follows a delivery.
   */
  'atMs'?: (number | string | Long);
  'topic'?: (string);
  /**
   * The queue id and offset are absent while the message is not in a queue.
   */
  'queueId'?: (number);
  'queueOffset'?: (number | string | Long);
  /**
   * The consumer group, or empty if the step involves none.
   */
  'group'?: (string);
  'clientId'?: (string);
  /**
   * The delivery attempt, or 0 if the step is not a delivery.
   */
  'attempt'?: (number);
  /**
   * When the lease or the delay ends, in ms since 1970.
   */
  'untilMs'?: (number | string | Long);
  /**
   * The leader at that time, or empty if the log no longer records it.
   */
  'broker'?: (string);
  'term'?: (number | string | Long);
  /**
   * CommitLog position.
   */
  'position'?: (number | string | Long);
  'brokerGroup'?: (string);
  '_atMs'?: "atMs";
  '_queueId'?: "queueId";
  '_queueOffset'?: "queueOffset";
  '_untilMs'?: "untilMs";
}

export interface TraceStep__Output {
  /**
   * stored, delayed (waiting for its delivery time), half (waiting for its transaction to end), synced, delivered,
   * acknowledged, givenBack, doubted (the client may not have received it), filtered, reset, deadLettered, redriven, recalled,
   * checked, rolledBack or expired.
   */
  'step': (string);
  /**
   * In ms since 1970, or absent if the log has no time. For synced, it is an estimate, and never follows a delivery.
   */
  'atMs'?: (number);
  'topic': (string);
  /**
   * The queue id and offset are absent while the message is not in a queue.
   */
  'queueId'?: (number);
  'queueOffset'?: (number);
  /**
   * The consumer group, or empty if the step involves none.
   */
  'group': (string);
  'clientId': (string);
  /**
   * The delivery attempt, or 0 if the step is not a delivery.
   */
  'attempt': (number);
  /**
   * When the lease or the delay ends, in ms since 1970.
   */
  'untilMs'?: (number);
  /**
   * The leader at that time, or empty if the log no longer records it.
   */
  'broker': (string);
  'term': (number);
  /**
   * CommitLog position.
   */
  'position': (number);
  'brokerGroup': (string);
  '_atMs'?: "atMs";
  '_queueId'?: "queueId";
  '_queueOffset'?: "queueOffset";
  '_untilMs'?: "untilMs";
}
