// Original file: proto/flotilla/v1/consume.proto

import type { Message as _apache_rocketmq_v2_Message, Message__Output as _apache_rocketmq_v2_Message__Output } from '../../apache/rocketmq/v2/Message.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * Messages of one queue with consecutive queue offsets: single ones or a pack.
 */
export interface Delivery {
  /**
   * Of the first message. Message n has the same with n added to the fourth of its parts, the queue offset in base 36.
   */
  'receiptHandle'?: (string);
  /**
   * 1: the first.
   */
  'attempt'?: (number);
  /**
   * For how long the consumer group hides a message that failed at this attempt.
   */
  'retryDelayMs'?: (number | string | Long);
  'queueId'?: (number);
  /**
   * Of the first message.
   */
  'queueOffset'?: (number | string | Long);
  /**
   * As they were sent.
   */
  'messages'?: (_apache_rocketmq_v2_Message)[];
  /**
   * When each of them was stored, ms since 1970.
   */
  'storedMs'?: (number | string | Long)[];
  /**
   * MD5 of the body of each, 16 bytes each.
   */
  'bodyMd5s'?: (Buffer | Uint8Array | string);
  /**
   * Instead of single messages: a pack, as src/proto/pack/layout.ts describes it. All of its messages are delivered.
   */
  'pack'?: (Buffer | Uint8Array | string);
  /**
   * After this many attempts the consumer group gives a message up.
   */
  'maxAttempts'?: (number);
  /**
   * The broker group uses data format 6 or later, so it supports `untouched` and `checks`.
   */
  'canRelease'?: (boolean);
}

/**
 * Messages of one queue with consecutive queue offsets: single ones or a pack.
 */
export interface Delivery__Output {
  /**
   * Of the first message. Message n has the same with n added to the fourth of its parts, the queue offset in base 36.
   */
  'receiptHandle': (string);
  /**
   * 1: the first.
   */
  'attempt': (number);
  /**
   * For how long the consumer group hides a message that failed at this attempt.
   */
  'retryDelayMs': (number);
  'queueId': (number);
  /**
   * Of the first message.
   */
  'queueOffset': (number);
  /**
   * As they were sent.
   */
  'messages': (_apache_rocketmq_v2_Message__Output)[];
  /**
   * When each of them was stored, ms since 1970.
   */
  'storedMs': (number)[];
  /**
   * MD5 of the body of each, 16 bytes each.
   */
  'bodyMd5s': (Buffer);
  /**
   * Instead of single messages: a pack, as src/proto/pack/layout.ts describes it. All of its messages are delivered.
   */
  'pack': (Buffer);
  /**
   * After this many attempts the consumer group gives a message up.
   */
  'maxAttempts': (number);
  /**
   * The broker group uses data format 6 or later, so it supports `untouched` and `checks`.
   */
  'canRelease': (boolean);
}
