// Original file: proto/flotilla/v1/produce.proto

import type { Message as _apache_rocketmq_v2_Message, Message__Output as _apache_rocketmq_v2_Message__Output } from '../../apache/rocketmq/v2/Message.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * One frame of messages for one topic, which are stored atomically unless `apart` is set. `messages` has the same field number
 * as in apache.rocketmq.v2.SendMessageRequest, so that one scanner handles both.
 */
export interface ProduceRequest {
  'messages'?: (_apache_rocketmq_v2_Message)[];
  /**
   * Chosen by the client, and unique among its frames in flight.
   */
  'sequence'?: (number | string | Long);
  /**
   * How long the cluster may try; 0 means 10 s.
   */
  'timeoutMs'?: (number);
  /**
   * Instead of messages: a pack, as src/model/message/pack/layout.ts describes it. Only servers that advertise support in the
   * response header flotilla-formats accept it. The response has the position of its first message, and the others follow
   * consecutively.
   */
  'pack'?: (Buffer | Uint8Array | string);
  /**
   * Guarantees that no earlier attempt can have stored these messages: no attempt ended with UNKNOWN or without a response, and
   * the application did not choose their ids. If a broker group has no leader, other groups accept such messages sooner.
   */
  'firstAttempt'?: (boolean);
  /**
   * The messages need not be stored atomically. It is required if the messages of a FIFO topic belong to several broker groups.
   * If the outcome is UNKNOWN, some of them may be stored.
   */
  'apart'?: (boolean);
  /**
   * When the client sent the frame, in ms on any monotonic clock; 0 means unknown. If a frame took timeout_ms longer to arrive than
   * the fastest frame of its stream, the server discards it without a response, because the client has stopped waiting for one.
   */
  'sentMs'?: (number | string | Long);
  /**
   * How long the client keeps retrying the frame; 0 means timeout_ms. A slow leader may store the frame until then, so that a
   * retry finds it stored, and drops it afterwards.
   */
  'retryMs'?: (number);
}

/**
 * One frame of messages for one topic, which are stored atomically unless `apart` is set. `messages` has the same field number
 * as in apache.rocketmq.v2.SendMessageRequest, so that one scanner handles both.
 */
export interface ProduceRequest__Output {
  'messages': (_apache_rocketmq_v2_Message__Output)[];
  /**
   * Chosen by the client, and unique among its frames in flight.
   */
  'sequence': (number);
  /**
   * How long the cluster may try; 0 means 10 s.
   */
  'timeoutMs': (number);
  /**
   * Instead of messages: a pack, as src/model/message/pack/layout.ts describes it. Only servers that advertise support in the
   * response header flotilla-formats accept it. The response has the position of its first message, and the others follow
   * consecutively.
   */
  'pack': (Buffer);
  /**
   * Guarantees that no earlier attempt can have stored these messages: no attempt ended with UNKNOWN or without a response, and
   * the application did not choose their ids. If a broker group has no leader, other groups accept such messages sooner.
   */
  'firstAttempt': (boolean);
  /**
   * The messages need not be stored atomically. It is required if the messages of a FIFO topic belong to several broker groups.
   * If the outcome is UNKNOWN, some of them may be stored.
   */
  'apart': (boolean);
  /**
   * When the client sent the frame, in ms on any monotonic clock; 0 means unknown. If a frame took timeout_ms longer to arrive than
   * the fastest frame of its stream, the server discards it without a response, because the client has stopped waiting for one.
   */
  'sentMs': (number);
  /**
   * How long the client keeps retrying the frame; 0 means timeout_ms. A slow leader may store the frame until then, so that a
   * retry finds it stored, and drops it afterwards.
   */
  'retryMs': (number);
}
