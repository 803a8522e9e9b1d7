// Original file: proto/flotilla/v1/consume.proto

import type { SettlementAction as _flotilla_v1_SettlementAction, SettlementAction__Output as _flotilla_v1_SettlementAction__Output } from '../../flotilla/v1/SettlementAction.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * What becomes of messages of one delivery. Handles are good at every broker, and for AckMessage and the other calls of
 * apache.rocketmq.v2 too: when a stream breaks, the client settles on the next one.
 */
export interface Settlement {
  /**
   * Chosen by the client, unique among its settlements that wait for an answer.
   */
  'sequence'?: (number | string | Long);
  'action'?: (_flotilla_v1_SettlementAction);
  /**
   * That of the delivery.
   */
  'receiptHandle'?: (string);
  /**
   * Number of the first message in the delivery, from 0, and how many.
   */
  'first'?: (number);
  'count'?: (number);
  /**
   * GIVE_BACK: hide them for so long, 0: not at all. EXTEND: the leases end so long from now.
   */
  'durationMs'?: (number | string | Long);
  /**
   * GIVE_BACK: no handler has seen the messages, so the delivery does not count as an attempt. See `can_release`.
   */
  'untouched'?: (boolean);
  /**
   * GIVE_BACK: hide them for the delay of the consumer group's retry policy. Older servers use duration_ms.
   */
  'byPolicy'?: (boolean);
  /**
   * GIVE_BACK after the last attempt, or REJECT: becomes the property DLQ_ERROR of the dead letter, cut to 500 characters.
   */
  'error'?: (string);
}

/**
 * What becomes of messages of one delivery. Handles are good at every broker, and for AckMessage and the other calls of
 * apache.rocketmq.v2 too: when a stream breaks, the client settles on the next one.
 */
export interface Settlement__Output {
  /**
   * Chosen by the client, unique among its settlements that wait for an answer.
   */
  'sequence': (number);
  'action': (_flotilla_v1_SettlementAction__Output);
  /**
   * That of the delivery.
   */
  'receiptHandle': (string);
  /**
   * Number of the first message in the delivery, from 0, and how many.
   */
  'first': (number);
  'count': (number);
  /**
   * GIVE_BACK: hide them for so long, 0: not at all. EXTEND: the leases end so long from now.
   */
  'durationMs': (number);
  /**
   * GIVE_BACK: no handler has seen the messages, so the delivery does not count as an attempt. See `can_release`.
   */
  'untouched': (boolean);
  /**
   * GIVE_BACK: hide them for the delay of the consumer group's retry policy. Older servers use duration_ms.
   */
  'byPolicy': (boolean);
  /**
   * GIVE_BACK after the last attempt, or REJECT: becomes the property DLQ_ERROR of the dead letter, cut to 500 characters.
   */
  'error': (string);
}
