// Original file: proto/flotilla/v1/produce.proto

import type { Message as _apache_rocketmq_v2_Message, Message__Output as _apache_rocketmq_v2_Message__Output } from '../../apache/rocketmq/v2/Message.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * One frame: messages of one topic that are stored together or not at all, unless it says otherwise. `messages` has the number that it has in
 * apache.rocketmq.v2.SendMessageRequest, so that both are scanned alike.
 */
export interface ProduceRequest {
  'messages'?: (_apache_rocketmq_v2_Message)[];
  /**
   * Chosen by the client, unique among its frames that wait for an answer.
   */
  'sequence'?: (number | string | Long);
  /**
   * How long the cluster may try; 0 means 10 s.
   */
  'timeoutMs'?: (number);
  /**
   * Instead of messages: a pack, as src/proto/pack/layout.ts describes it. Only servers take one that have said so in
   * their first headers (flotilla-formats). The answer names the place of its first message; the others follow it.
   */
  'pack'?: (Buffer | Uint8Array | string);
  /**
   * No earlier attempt can have stored these messages: neither was one answered as unknown or not at all, nor did a user choose their
   * ids. While a broker group has no leader, others take such messages sooner.
   */
  'firstAttempt'?: (boolean);
  /**
   * The messages need not be stored together. Those of a FIFO topic may belong to several broker groups: they are stored only if
   * this is set. If the outcome is unknown, some of them may be stored.
   */
  'apart'?: (boolean);
  /**
   * When the client sent the frame, in ms on any monotonic clock; 0 means unknown. If a frame took timeout_ms longer to arrive than
   * the fastest frame of its stream, the server discards it without a response, because the client has stopped waiting for one.
   */
  'sentMs'?: (number | string | Long);
}

/**
 * One frame: messages of one topic that are stored together or not at all, unless it says otherwise. `messages` has the number that it has in
 * apache.rocketmq.v2.SendMessageRequest, so that both are scanned alike.
 */
export interface ProduceRequest__Output {
  'messages': (_apache_rocketmq_v2_Message__Output)[];
  /**
   * Chosen by the client, unique among its frames that wait for an answer.
   */
  'sequence': (number);
  /**
   * How long the cluster may try; 0 means 10 s.
   */
  'timeoutMs': (number);
  /**
   * Instead of messages: a pack, as src/proto/pack/layout.ts describes it. Only servers take one that have said so in
   * their first headers (flotilla-formats). The answer names the place of its first message; the others follow it.
   */
  'pack': (Buffer);
  /**
   * No earlier attempt can have stored these messages: neither was one answered as unknown or not at all, nor did a user choose their
   * ids. While a broker group has no leader, others take such messages sooner.
   */
  'firstAttempt': (boolean);
  /**
   * The messages need not be stored together. Those of a FIFO topic may belong to several broker groups: they are stored only if
   * this is set. If the outcome is unknown, some of them may be stored.
   */
  'apart': (boolean);
  /**
   * When the client sent the frame, in ms on any monotonic clock; 0 means unknown. If a frame took timeout_ms longer to arrive than
   * the fastest frame of its stream, the server discards it without a response, because the client has stopped waiting for one.
   */
  'sentMs': (number);
}
