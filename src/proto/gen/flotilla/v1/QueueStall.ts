// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * The messages that hold a consumer group back in one queue.
 */
export interface QueueStall {
  'topic'?: (string);
  'queueId'?: (number);
  /**
   * Unacknowledged messages that were given back, or whose lease expired, at least once.
   */
  'retrying'?: (number);
  /**
   * Messages that a consumer has held for at least 30 seconds in their first attempt.
   */
  'overdue'?: (number);
  /**
   * A lower bound for the FIFO messages that wait behind a retrying or overdue message of their message group.
   */
  'blocked'?: (number);
  /**
   * The error that a consumer last reported on this queue, or empty if the current leader has received none.
   */
  'error'?: (string);
  /**
   * The remaining fields describe the message that blocks the most FIFO messages, or otherwise the oldest one, preferring a
   * message that is being retried.
   */
  'offset'?: (number | string | Long);
  'attempt'?: (number);
  'clientId'?: (string);
  /**
   * The time since the message was last delivered or given back.
   */
  'ageMs'?: (number | string | Long);
  /**
   * The time until the message may be redelivered. It is absent while a consumer holds the message.
   */
  'retryInMs'?: (number | string | Long);
  '_retryInMs'?: "retryInMs";
}

/**
 * The messages that hold a consumer group back in one queue.
 */
export interface QueueStall__Output {
  'topic': (string);
  'queueId': (number);
  /**
   * Unacknowledged messages that were given back, or whose lease expired, at least once.
   */
  'retrying': (number);
  /**
   * Messages that a consumer has held for at least 30 seconds in their first attempt.
   */
  'overdue': (number);
  /**
   * A lower bound for the FIFO messages that wait behind a retrying or overdue message of their message group.
   */
  'blocked': (number);
  /**
   * The error that a consumer last reported on this queue, or empty if the current leader has received none.
   */
  'error': (string);
  /**
   * The remaining fields describe the message that blocks the most FIFO messages, or otherwise the oldest one, preferring a
   * message that is being retried.
   */
  'offset': (number);
  'attempt': (number);
  'clientId': (string);
  /**
   * The time since the message was last delivered or given back.
   */
  'ageMs': (number);
  /**
   * The time until the message may be redelivered. It is absent while a consumer holds the message.
   */
  'retryInMs'?: (number);
  '_retryInMs'?: "retryInMs";
}
